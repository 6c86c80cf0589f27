import { firstWhere } from '../../base/binary-search.ts'
import { decodeJson } from '../../base/json.ts'
import { ok } from '../../base/result.ts'
import type { BrokerResult } from '../broker.ts'
import { ProducerTable } from '../records/index.ts'
import { batchesOf } from './batches.ts'
import { type Chunk, decodeChunks, SLOT_PREFIX } from './chunk.ts'
import { numberedKey } from './entry.ts'
import type { FencedKey } from './fenced-key.ts'
import { SEGMENT_PREFIX, type Segment } from './segment.ts'

/** A log's `head` entry. Appends do not change it. */
export type Head = {
  readonly startOffset: number
  /** The first slot of the tail. */
  readonly firstSlot: number
  /** The log's end offset when the head was written. `producers` covers all batches before it. */
  readonly endOffset: number
  /** A `ProducerTable` in base64. */
  readonly producers: string
}

const EMPTY_HEAD: Head = { startOffset: 0, firstSlot: 0, endOffset: 0, producers: '' }

/** The committed state of a log. */
export class LogState {
  endOffset: number
  tailBytes = 0
  sealedBytes = 0
  /** Idempotent producer state, including the batches of the write in progress. */
  producers = new ProducerTable()
  #head: Head
  #segments: readonly Segment[] = []
  #tail: Chunk[] = []

  private constructor(head: Head) {
    this.#head = head
    this.endOffset = head.endOffset
  }

  /** Fences off the previous owner, and loads the log's stored state. */
  static async claim(key: FencedKey): Promise<BrokerResult<LogState>> {
    const head = await key.claim(EMPTY_HEAD)
    if (!head.ok) return head
    const { firstSlot } = head.value
    const slotKeyBeforeTail = firstSlot === 0 ? undefined : numberedKey(SLOT_PREFIX, firstSlot - 1)
    const [segments, slots] = await Promise.all([
      key.scan(SEGMENT_PREFIX),
      key.scan(SLOT_PREFIX, slotKeyBeforeTail),
    ])
    if (!segments.ok) return segments
    if (!slots.ok) return slots
    const state = new LogState(head.value)
    state.segments = segments.value.map(({ value }) => decodeJson<Segment>(value))
    const values = slots.value.map(({ value }) => value)
    for (const chunk of decodeChunks(values, firstSlot)) state.add(chunk)
    state.restoreProducers()
    return ok(state)
  }

  get startOffset(): number {
    return this.#head.startOffset
  }

  get firstSlot(): number {
    return this.#head.firstSlot
  }

  get tail(): readonly Chunk[] {
    return this.#tail
  }

  get nextSlot(): number {
    return this.#tail.at(-1)?.endSlot ?? this.firstSlot
  }

  get segments(): readonly Segment[] {
    return this.#segments
  }

  set segments(segments: readonly Segment[]) {
    this.#segments = segments
    this.sealedBytes = sizeOf(segments)
  }

  /** Rebuilds `producers` from the committed batches only. */
  restoreProducers(): void {
    this.producers = ProducerTable.decode(Uint8Array.fromBase64(this.#head.producers))
    for (const { batches } of this.#tail) {
      for (const [, header] of batchesOf(batches)) {
        if (header.baseOffset >= this.#head.endOffset) this.producers.record(header)
      }
    }
  }

  add(chunk: Chunk): void {
    this.#tail.push(chunk)
    this.tailBytes += chunk.sizeBytes
    this.endOffset = Math.max(this.endOffset, chunk.endOffset)
  }

  /** Returns a head that starts at `startOffset` and drops the tail chunks before `tailOffset`. */
  truncatedHead(startOffset: number, tailOffset: number): Head {
    const lastDropped = this.#tail[indexAfter(this.#tail, tailOffset) - 1]
    const firstSlot = lastDropped?.endSlot ?? this.firstSlot
    const producers = this.producers.encode().toBase64()
    return { startOffset, firstSlot, endOffset: this.endOffset, producers }
  }

  applyHead(head: Head): void {
    this.#head = head
    this.#tail = this.#tail.filter(({ endSlot }) => endSlot > head.firstSlot)
    this.tailBytes = sizeOf(this.#tail)
  }
}

/**
 * Returns the index of the first part that ends after `offset`, or `parts.length`. The parts must
 * be sorted.
 */
export function indexAfter(parts: readonly { readonly endOffset: number }[], offset: number) {
  return firstWhere(parts, ({ endOffset }) => endOffset > offset)
}

export function sizeOf(parts: readonly { readonly sizeBytes: number }[]): number {
  return parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
}
