/**
 * A chunk holds the batches of one write to a log's tail. It is stored in consecutive map entries,
 * called slots, as the write time, the total batch size and the batches.
 */
import type { MapOperation } from 'aether/slice'
import { concat, viewOf } from '../../base/bytes.ts'
import { setBaseOffset } from '../records/index.ts'
import { batchesOf } from './batches.ts'
import { numberedKey } from './entry.ts'

export const SLOT_PREFIX = 't/'

/** Slot size, equal to the map's value size limit. */
const SLOT_BYTES = 256 * 1_024

/** Layout of a chunk's prefix: the write time as a float64, then the size as a uint32. */
const SIZE_OFFSET = 8
const PREFIX_BYTES = 12

export type Chunk = {
  readonly batches: Uint8Array
  readonly sizeBytes: number
  readonly endOffset: number
  readonly maxTimestampMs: number
  readonly storedMs: number
  /** The slot that follows the chunk's last slot. */
  readonly endSlot: number
}

export type ChunkPosition = {
  readonly offset: number
  readonly slot: number
  readonly nowMs: number
}

/**
 * Copies batches into a chunk and assigns their offsets. Also returns the map writes that store it.
 */
export function newChunk(parts: readonly Uint8Array[], { offset, slot, nowMs }: ChunkPosition) {
  const stored = concat([new Uint8Array(PREFIX_BYTES), ...parts])
  const view = viewOf(stored)
  view.setFloat64(0, nowMs)
  view.setUint32(SIZE_OFFSET, stored.length - PREFIX_BYTES)
  let nextOffset = offset
  for (const [batch, { baseOffset, lastOffset }] of batchesOf(stored.subarray(PREFIX_BYTES))) {
    setBaseOffset(batch, nextOffset)
    nextOffset += lastOffset - baseOffset + 1
  }
  const operations: MapOperation[] = []
  for (let position = 0; position < stored.length; position += SLOT_BYTES) {
    const sortKey = numberedKey(SLOT_PREFIX, slot + operations.length)
    const value = stored.subarray(position, position + SLOT_BYTES)
    operations.push({ kind: 'put', sortKey, value, condition: 'absent' })
  }
  return { chunk: decodeChunk(stored, slot + operations.length), operations }
}

/** Rebuilds chunks from the values of consecutive slots that start at `firstSlot`. */
export function decodeChunks(values: readonly Uint8Array[], firstSlot: number): Chunk[] {
  const chunks: Chunk[] = []
  let start = 0
  while (true) {
    const firstValue = values[start]
    if (firstValue === undefined) return chunks
    const storedBytes = PREFIX_BYTES + viewOf(firstValue).getUint32(SIZE_OFFSET)
    const end = start + Math.ceil(storedBytes / SLOT_BYTES)
    chunks.push(decodeChunk(concat(values.slice(start, end)), firstSlot + end))
    start = end
  }
}

function decodeChunk(stored: Uint8Array, endSlot: number): Chunk {
  const batches = stored.subarray(PREFIX_BYTES)
  let endOffset = 0
  let maxTimestampMs = -1
  for (const [, header] of batchesOf(batches)) {
    endOffset = header.lastOffset + 1
    maxTimestampMs = Math.max(maxTimestampMs, header.maxTimestampMs)
  }
  const storedMs = viewOf(stored).getFloat64(0)
  return { batches, sizeBytes: batches.length, endOffset, maxTimestampMs, storedMs, endSlot }
}
