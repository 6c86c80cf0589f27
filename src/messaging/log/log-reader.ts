import { ok } from '../../base/result.ts'
import type { BrokerResult, TimedOffset } from '../broker.ts'
import { decodeRecords } from '../records/index.ts'
import { refuse } from '../refusal.ts'
import { batchesFrom, batchesOf } from './batches.ts'
import type { BlockCache } from './block-cache.ts'
import { indexAfter, type LogState } from './log-state.ts'

/** Finds batches in the segments and the tail of a log. */
export class LogReader {
  readonly #state: LogState
  readonly #blocks: BlockCache

  constructor(state: LogState, blocks: BlockCache) {
    this.#state = state
    this.#blocks = blocks
  }

  /** Implements `Partition.read`. It returns at most one block from a segment. */
  async read(offset: number, maxBytes: number): Promise<BrokerResult<readonly Uint8Array[]>> {
    const { segments, startOffset, endOffset } = this.#state
    if (offset < startOffset || offset > endOffset) return outOfRange(offset, this.#state)
    const segment = segments[indexAfter(segments, offset)]
    if (segment === undefined) return ok(this.#readTail(offset, maxBytes))
    const block = segment.blocks[indexAfter(segment.blocks, offset)]
    // No block is left if compaction has removed the rest of the segment.
    if (block === undefined) return this.read(segment.endOffset, maxBytes)
    const pendingRead = this.#blocks.get(segment.digest, block)
    if (maxBytes >= block.end - block.start) this.#readAhead(block.endOffset)
    const bytes = await pendingRead
    if (bytes.ok) return ok([batchesFrom(bytes.value, offset, maxBytes)])
    const isReplaced = !this.#state.segments.includes(segment)
    return isReplaced ? this.read(offset, maxBytes) : bytes
  }

  /** Implements `Partition.offsetAt`. It decodes only the batch that contains the record. */
  async offsetAt(timestampMs: number): Promise<BrokerResult<TimedOffset | undefined>> {
    const { segments, tail, startOffset } = this.#state
    const mayContain = (part: { endOffset: number; maxTimestampMs: number }) =>
      part.endOffset > startOffset && part.maxTimestampMs >= timestampMs
    for (const { digest, blocks } of segments) {
      for (const block of blocks.filter(mayContain)) {
        const bytes = await this.#blocks.get(digest, block)
        if (!bytes.ok) {
          const haveSegmentsChanged = this.#state.segments !== segments
          return haveSegmentsChanged ? this.offsetAt(timestampMs) : bytes
        }
        const found = findByTimestamp(bytes.value, timestampMs, startOffset)
        if (found !== undefined) return ok(found)
      }
    }
    for (const { batches } of tail.filter(mayContain)) {
      const found = findByTimestamp(batches, timestampMs, startOffset)
      if (found !== undefined) return ok(found)
    }
    return ok(undefined)
  }

  #readTail(offset: number, maxBytes: number): Uint8Array[] {
    const { tail } = this.#state
    const pieces: Uint8Array[] = []
    let remainingBytes = maxBytes
    for (let index = indexAfter(tail, offset); index < tail.length; index++) {
      const chunk = tail[index]
      if (chunk === undefined) break
      const piece = batchesFrom(chunk.batches, offset, remainingBytes)
      if (piece.length > remainingBytes && pieces.length > 0) break
      pieces.push(piece)
      remainingBytes -= piece.length
      const isTruncated = endOf(piece) < endOf(chunk.batches)
      if (isTruncated || remainingBytes <= 0) break
    }
    return pieces
  }

  #readAhead(offset: number): void {
    const { segments } = this.#state
    const segment = segments[indexAfter(segments, offset)]
    const block = segment?.blocks[indexAfter(segment.blocks, offset)]
    if (segment && block) void this.#blocks.get(segment.digest, block)
  }
}

function findByTimestamp(bytes: Uint8Array, timestampMs: number, startOffset: number) {
  for (const [batch, header] of batchesOf(bytes)) {
    if (header.maxTimestampMs < timestampMs) continue
    const found = decodeRecords(batch).find(
      (record) => record.offset >= startOffset && record.timestampMs >= timestampMs,
    )
    if (found !== undefined) return { offset: found.offset, timestampMs: found.timestampMs }
  }
  return undefined
}

function endOf(bytes: Uint8Array): number {
  return bytes.byteOffset + bytes.length
}

export function outOfRange(
  offset: number,
  { startOffset, endOffset }: { readonly startOffset: number; readonly endOffset: number },
): BrokerResult<never> {
  const range = `from ${startOffset} to ${endOffset}`
  return refuse(
    'offset-out-of-range',
    `The offset ${offset} is out of range: the log spans offsets ${range}.`,
  )
}
