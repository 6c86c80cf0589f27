/**
 * The log behind queues, topics and streams. Appends go to the tail, which is stored in map entries
 * and also kept in memory. A full tail is sealed into a segment, which is a blob.
 */
import type { MapOperation } from 'aether/slice'
import { Mutex } from '../../base/mutex.ts'
import { ok } from '../../base/result.ts'
import type { BrokerResult, Partition } from '../broker.ts'
import { Listeners } from '../listeners.ts'
import { type BatchHeader, batchHeader } from '../records/index.ts'
import { NOT_OWNER, refuse } from '../refusal.ts'
import { newChunk, SLOT_PREFIX } from './chunk.ts'
import { numberedKey } from './entry.ts'
import { deleteEntries, deletion, FencedKey, OPERATIONS_MAX } from './fenced-key.ts'
import { LogReader, outOfRange } from './log-reader.ts'
import { type Head, indexAfter, LogState } from './log-state.ts'
import {
  releaseSegments,
  SEGMENT_BYTES,
  type Segment,
  segmentEntry,
  segmentKey,
  storeSegment,
} from './segment.ts'
import type { Stores, Term } from './stores.ts'

/** Slot count at which the tail is sealed. A takeover reads that many slots in four scan pages. */
const TAIL_SLOTS_MAX = 4_000

/** Size limit for a group commit. Larger writes would delay the Maven repository's writes. */
const GROUP_BYTES = 1_024 ** 2

/** Multiple of a full tail at which appends wait for the seal, so that the tail stops growing. */
const THROTTLE_FULLNESS = 2

/** The interface that a log needs from its topic. */
export type LogOwner = Term & {
  readonly batchBytesMax: number
  /** Counts the bytes against the quota. */
  admit(sizeBytes: number): BrokerResult<void>
  confirm(): Promise<BrokerResult<void>>
}

type Append = {
  readonly batch: Uint8Array
  readonly header: BatchHeader
  readonly resolve: (outcome: BrokerResult<number>) => void
}

export class Log implements Partition {
  readonly state: LogState
  readonly #stores: Stores
  readonly #owner: LogOwner
  readonly #name: string
  readonly #key: FencedKey
  readonly #reader: LogReader
  readonly #writes = new Mutex()
  readonly #appendListeners = new Listeners()
  readonly #queued: Append[] = []
  /** For each idempotent producer, the sequence number of a batch that was rejected as overload. */
  readonly #rejectedSequences = new Map<number, number>()
  #unwrittenBytes = 0
  #isDraining = false
  #sealing: Promise<BrokerResult<void>> | undefined
  #isClosed = false

  private constructor(stores: Stores, owner: LogOwner, name: string, claimed: Claimed) {
    this.#stores = stores
    this.#owner = owner
    this.#name = name
    this.#key = claimed.key
    this.state = claimed.state
    this.#reader = new LogReader(this.state, stores.blocks)
    stores.tails.logs.add(this)
    stores.tails.tailBytes += this.tailBytes
  }

  /** Takes over the log stored under the partition key `name`, or creates it. */
  static async open(stores: Stores, owner: LogOwner, name: string): Promise<BrokerResult<Log>> {
    const key = new FencedKey(stores, owner, name)
    const state = await LogState.claim(key)
    if (!state.ok) return state
    if (owner.isClosed) return NOT_OWNER
    const log = new Log(stores, owner, name, { key, state: state.value })
    if (log.state.firstSlot > 0) void log.#deleteLeftoverSlots()
    return ok(log)
  }

  get startOffset(): number {
    return this.state.startOffset
  }

  get endOffset(): number {
    return this.state.endOffset
  }

  get tailBytes(): number {
    return this.state.tailBytes
  }

  get sizeBytes(): number {
    return this.state.sealedBytes + this.state.tailBytes
  }

  /** Bytes of admitted appends that have not completed yet. */
  get unwrittenBytes(): number {
    return this.#unwrittenBytes
  }

  append(batch: Uint8Array): Promise<BrokerResult<number>> {
    const header = batchHeader(batch)
    const admitted = this.#admit(header)
    if (!admitted.ok) return Promise.resolve(admitted)
    this.#stores.tails.waitingBytes += batch.length
    this.#unwrittenBytes += batch.length
    return new Promise((settle) => {
      const resolve = (outcome: BrokerResult<number>) => {
        this.#unwrittenBytes -= batch.length
        settle(outcome)
      }
      this.#queued.push({ batch, header, resolve })
      if (!this.#isDraining) void this.#drain()
    })
  }

  async read(offset: number, maxBytes: number): Promise<BrokerResult<readonly Uint8Array[]>> {
    if (offset > this.endOffset) {
      // The client may have got this offset from a process that has since taken over the log. An
      // out-of-range error would make the client start over.
      const confirmed = await this.#owner.confirm()
      if (!confirmed.ok) return confirmed
    }
    return this.#isClosed ? NOT_OWNER : this.#reader.read(offset, maxBytes)
  }

  onAppend(listener: () => void): () => void {
    return this.#appendListeners.add(listener)
  }

  async offsetAt(timestampMs: number): ReturnType<Partition['offsetAt']> {
    return this.#isClosed ? NOT_OWNER : this.#reader.offsetAt(timestampMs)
  }

  async deleteBefore(offset: number): Promise<BrokerResult<number>> {
    if (offset > this.endOffset) return outOfRange(offset, this)
    for (;;) {
      const step = await this.#writes.run(() => this.#deleteSome(offset))
      if (!step.ok) return step
      const isDone = step.value
      if (isDone) return ok(this.startOffset)
    }
  }

  /** Moves the tail into a segment, or joins the seal in progress. */
  seal(): Promise<BrokerResult<void>> {
    this.#sealing ??= this.#seal().finally(() => {
      this.#sealing = undefined
    })
    return this.#sealing
  }

  /**
   * Replaces consecutive segments with their compacted `segment`, or deletes them if it is
   * undefined.
   */
  replace(old: readonly Segment[], segment: Segment | undefined): Promise<BrokerResult<void>> {
    const added = segment === undefined ? [] : [segment]
    return this.#writes.run(async () => {
      const { segments } = this.state
      const areCurrent = old.every((oldSegment) => segments.includes(oldSegment))
      // The new segment overwrites the entry that has the same end offset.
      const removed = old.filter(({ endOffset }) => endOffset !== segment?.endOffset)
      const operations = [...removed.map(segmentKey).map(deletion), ...added.map(segmentEntry)]
      const written = areCurrent ? await this.#write(operations) : DELETED_MEANWHILE
      if (!written.ok) return this.#abandon(added, written)
      const kept = segments.filter((current) => !old.includes(current))
      this.state.segments = [...kept, ...added].sort((a, b) => a.endOffset - b.endOffset)
      await releaseSegments(this.#stores.blobs, old)
      return written
    })
  }

  /**
   * Closes the log and rejects queued appends. Resolves when the write in progress has finished.
   */
  close(): Promise<void> {
    if (!this.#isClosed) {
      this.#isClosed = true
      this.#stores.tails.logs.delete(this)
      this.#stores.tails.tailBytes -= this.tailBytes
      this.#appendListeners.notify()
    }
    return this.#writes.run(async () => {})
  }

  #admit({ sizeBytes, producerId, baseSequence }: BatchHeader): BrokerResult<void> {
    if (this.#isClosed) return NOT_OWNER
    const { batchBytesMax } = this.#owner
    if (sizeBytes > batchBytesMax) {
      const sizes = `${sizeBytes} bytes, but the limit is ${batchBytesMax}`
      return refuse('too-large', `The message batch is ${sizes} (max.message.bytes).`)
    }
    // After an overload, reject the producer's later batches too until it retries the rejected
    // batch. The log accepts any first sequence number from a new producer, so a later batch could
    // otherwise overtake it.
    const awaitedSequence = this.#rejectedSequences.get(producerId)
    if (awaitedSequence !== undefined && baseSequence > awaitedSequence) return OVERLOADED
    this.#rejectedSequences.delete(producerId)
    const { tails } = this.#stores
    if (tails.hasRoomFor(sizeBytes) && !tails.isExhausted) return this.#owner.admit(sizeBytes)
    if (producerId >= 0) this.#rejectedSequences.set(producerId, baseSequence)
    void tails.relieve()
    return OVERLOADED
  }

  /**
   * Writes the queued appends by group commit: appends that arrive during one write form the next.
   */
  async #drain(): Promise<void> {
    this.#isDraining = true
    while (this.#queued.length > 0) {
      await this.#writes.run(() => this.#commit())
      const { tailBytes, nextSlot, firstSlot } = this.state
      const fullness = Math.max(tailBytes / SEGMENT_BYTES, (nextSlot - firstSlot) / TAIL_SLOTS_MAX)
      if (fullness >= THROTTLE_FULLNESS) await this.seal()
      else if (fullness >= 1) void this.seal()
      await this.#stores.tails.relieve()
    }
    this.#isDraining = false
  }

  /**
   * Writes the next group of appends as one chunk, and resolves them. Batches that are duplicates,
   * stale or out of sequence are left out of the chunk.
   */
  async #commit(): Promise<void> {
    const group = this.#takeGroup()
    const { producers } = this.state
    const parts: Uint8Array[] = []
    let nextOffset = this.endOffset
    const outcomes = group.map(({ batch, header }): BrokerResult<number> => {
      const verdict = producers.check(header)
      if (verdict.kind === 'duplicate') return ok(verdict.baseOffset)
      if (verdict.kind === 'stale-epoch') return STALE
      if (verdict.kind !== 'new') return OUT_OF_ORDER
      const baseOffset = nextOffset
      nextOffset += header.recordCount
      producers.record({ ...header, baseOffset, lastOffset: nextOffset - 1 })
      parts.push(batch)
      return ok(baseOffset)
    })
    const written = parts.length === 0 ? ok(undefined) : await this.#writeChunk(parts)
    if (!written.ok && !this.#isClosed) this.state.restoreProducers()
    for (const [index, { batch, resolve }] of group.entries()) {
      this.#stores.tails.waitingBytes -= batch.length
      const outcome = outcomes[index] ?? NOT_OWNER
      resolve(written.ok ? outcome : written)
    }
  }

  /** Dequeues the appends for one write: up to `GROUP_BYTES`, but always the first append. */
  #takeGroup(): Append[] {
    let count = 0
    let sizeBytes = 0
    for (const { batch } of this.#queued) {
      sizeBytes += batch.length
      if (count > 0 && sizeBytes > GROUP_BYTES) break
      count++
    }
    return this.#queued.splice(0, count)
  }

  async #writeChunk(parts: readonly Uint8Array[]): Promise<BrokerResult<void>> {
    const nowMs = this.#stores.deletionClock.stampMs()
    const position = { offset: this.endOffset, slot: this.state.nextSlot, nowMs }
    const { chunk, operations } = newChunk(parts, position)
    const written = await this.#write(operations)
    if (!written.ok) return written
    this.#changeTail(() => this.state.add(chunk))
    this.#appendListeners.notify()
    return written
  }

  async #seal(): Promise<BrokerResult<void>> {
    const last = this.state.tail.at(-1)
    if (last === undefined || this.#isClosed) return ok(undefined)
    const { endOffset, storedMs } = last
    const pieces = this.state.tail.map(({ batches }) => batches)
    const metadata = { endOffset, storedMs, firstStoredMs: this.state.tail[0]?.storedMs }
    const stored = await storeSegment(this.#stores.blobs, pieces, metadata)
    if (!stored.ok) {
      this.#stores.logger.warn(
        { log: this.#name, ...stored.error },
        'could not write the newest messages to a log segment',
      )
      return stored
    }
    const segment = stored.value
    return this.#writes.run(async () => {
      if (endOffset <= this.startOffset) return this.#abandon([segment], DELETED_MEANWHILE)
      const head = this.state.truncatedHead(this.startOffset, endOffset)
      const written = await this.#write([segmentEntry(segment)], head)
      if (!written.ok) return this.#abandon([segment], written)
      this.#applyHead(head, [...this.state.segments, segment])
      return written
    })
  }

  /**
   * Moves the start of the log to `offset`, and deletes as many of the segments before it as fit
   * into one write. Reports whether all of them are now deleted.
   */
  async #deleteSome(offset: number): Promise<BrokerResult<boolean>> {
    const { segments, startOffset } = this.state
    const count = indexAfter(segments, offset)
    if (offset <= startOffset && count === 0) return ok(true)
    const deleted = segments.slice(0, Math.min(count, OPERATIONS_MAX))
    const head = this.state.truncatedHead(Math.max(offset, startOffset), offset)
    const written = await this.#write(deleted.map(segmentKey).map(deletion), head)
    if (!written.ok) return written
    this.#applyHead(head, segments.slice(deleted.length))
    void releaseSegments(this.#stores.blobs, deleted)
    return ok(deleted.length === count)
  }

  #applyHead(head: Head, segments: readonly Segment[]): void {
    const { firstSlot } = this.state
    this.state.segments = segments
    this.#changeTail(() => this.state.applyHead(head))
    void this.#deleteSlots(firstSlot, head.firstSlot)
  }

  #changeTail(change: () => void): void {
    const bytesBefore = this.tailBytes
    change()
    if (!this.#isClosed) this.#stores.tails.tailBytes += this.tailBytes - bytesBefore
  }

  async #write(operations: readonly MapOperation[], head?: Head): Promise<BrokerResult<void>> {
    return this.#isClosed ? NOT_OWNER : this.#key.write(operations, head)
  }

  /** Releases new segments after a failed write, unless the write may have succeeded. */
  async #abandon(
    segments: readonly Segment[],
    failure: BrokerResult<never>,
  ): Promise<BrokerResult<void>> {
    const mayBeWritten = !failure.ok && failure.error.kind === 'outcome-unknown'
    if (!mayBeWritten) await releaseSegments(this.#stores.blobs, segments)
    return failure
  }

  /** Deletes unused slots. If this fails, the next owner deletes them. */
  async #deleteSlots(first: number, end: number): Promise<void> {
    const slots = Array.from({ length: end - first }, (_, index) => first + index)
    const sortKeys = slots.map((slot) => numberedKey(SLOT_PREFIX, slot))
    await deleteEntries(this.#stores, this.#name, sortKeys)
  }

  /** Deletes the slots before the tail that an earlier owner left behind. */
  async #deleteLeftoverSlots(): Promise<void> {
    const { firstSlot } = this.state
    const page = await this.#stores.space.scan(this.#name, SLOT_PREFIX, { limit: 1 })
    const oldestEntry = page.ok ? page.value.entries[0] : undefined
    if (oldestEntry === undefined) return
    const oldestSlot = Number.parseInt(oldestEntry.sortKey.slice(SLOT_PREFIX.length), 16)
    if (oldestSlot < firstSlot) await this.#deleteSlots(oldestSlot, firstSlot)
  }
}

type Claimed = { readonly key: FencedKey; readonly state: LogState }

const STALE = refuse('stale-producer-epoch', 'The producer epoch is outdated.')
const OUT_OF_ORDER = refuse(
  'out-of-order-sequence',
  'The batch is out of sequence for this producer.',
)
const OVERLOADED = refuse(
  'overloaded',
  'Messages are arriving faster than they can be stored: slow down.',
)
const DELETED_MEANWHILE = refuse(
  'unavailable',
  'The records were deleted while the operation was in progress.',
)
