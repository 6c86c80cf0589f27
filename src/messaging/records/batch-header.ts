/** Header of a record batch in Kafka's format 2, in which all messages are stored. */
import { COMPRESSIONS, type Compression } from './compression.ts'

export type BatchHeader = {
  readonly baseOffset: number
  /**
   * Last offset of the batch. Compaction preserves it, so there may be fewer records than offsets.
   */
  readonly lastOffset: number
  readonly recordCount: number
  /** Size of the whole batch, including the header. */
  readonly sizeBytes: number
  readonly maxTimestampMs: number
  /** Producer id, or -1 if the producer is not idempotent. */
  readonly producerId: number
  readonly producerEpoch: number
  readonly baseSequence: number
  readonly compression: Compression
}

export const BATCH_HEADER_BYTES = 61

/**
 * Byte offset of each header field. The `length` field counts the bytes from `leaderEpoch` on, and
 * the CRC covers the bytes from `attributes` on.
 */
export const FIELD_OFFSET = {
  baseOffset: 0,
  length: 8,
  leaderEpoch: 12,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  recordCount: 57,
} as const

/** Bit masks for the `attributes` field. */
export const ATTRIBUTE = { compression: 7, appendTime: 8, transactional: 16, control: 32 } as const

export const MAGIC = 2

/**
 * Parses the header of the batch that starts at `at`. The batch must have been validated, or built
 * by this service.
 */
export function batchHeader(bytes: Uint8Array, at = 0): BatchHeader {
  const view = headerView(bytes, at)
  const baseOffset = getInt64(view, FIELD_OFFSET.baseOffset)
  const compressionId = view.getInt16(FIELD_OFFSET.attributes) & ATTRIBUTE.compression
  return {
    baseOffset,
    lastOffset: baseOffset + view.getInt32(FIELD_OFFSET.lastOffsetDelta),
    recordCount: view.getInt32(FIELD_OFFSET.recordCount),
    sizeBytes: batchSizeBytes(view),
    maxTimestampMs: getInt64(view, FIELD_OFFSET.maxTimestamp),
    producerId: getInt64(view, FIELD_OFFSET.producerId),
    producerEpoch: view.getInt16(FIELD_OFFSET.producerEpoch),
    baseSequence: view.getInt32(FIELD_OFFSET.baseSequence),
    compression: COMPRESSIONS[compressionId] ?? 'none',
  }
}

function batchSizeBytes(header: DataView): number {
  return FIELD_OFFSET.leaderEpoch + header.getInt32(FIELD_OFFSET.length)
}

/** Splits `bytes` into consecutive batches, without copying. Omits a truncated last batch. */
export function splitBatches(bytes: Uint8Array): Uint8Array[] {
  const batches: Uint8Array[] = []
  for (let at = 0; at + BATCH_HEADER_BYTES <= bytes.length;) {
    const sizeBytes = batchSizeBytes(headerView(bytes, at))
    const end = at + sizeBytes
    if (sizeBytes < BATCH_HEADER_BYTES || end > bytes.length) break
    batches.push(bytes.subarray(at, end))
    at = end
  }
  return batches
}

/** Sets the base offset in place. The CRC does not cover this field, so it stays valid. */
export function setBaseOffset(batch: Uint8Array, offset: number): void {
  setInt64(headerView(batch), FIELD_OFFSET.baseOffset, offset)
}

export function headerView(bytes: Uint8Array, at = 0): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset + at, BATCH_HEADER_BYTES)
}

export function getInt64(view: DataView, at: number): number {
  return view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4)
}

export function setInt64(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / 2 ** 32))
  view.setInt32(at + 4, value % 2 ** 32)
}
