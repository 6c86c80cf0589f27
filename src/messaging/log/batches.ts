/** Functions for concatenated record batches, as stored in a chunk or block. */
import { type BatchHeader, batchHeader } from '../records/index.ts'

/** Yields a view of each batch with its header. */
export function* batchesOf(bytes: Uint8Array): Generator<[batch: Uint8Array, header: BatchHeader]> {
  for (let at = 0; at < bytes.length; ) {
    const header = batchHeader(bytes, at)
    yield [bytes.subarray(at, at + header.sizeBytes), header]
    at += header.sizeBytes
  }
}

/** Returns the batches from `offset` on: at most `maxBytes`, but always the first batch. */
export function batchesFrom(bytes: Uint8Array, offset: number, maxBytes: number): Uint8Array {
  let start: number | undefined
  for (let at = 0; at < bytes.length; ) {
    const { sizeBytes, lastOffset } = batchHeader(bytes, at)
    if (start !== undefined && at + sizeBytes - start > maxBytes) return bytes.subarray(start, at)
    if (start === undefined && lastOffset >= offset) {
      if (bytes.length - at <= maxBytes) return bytes.subarray(at)
      start = at
    }
    at += sizeBytes
  }
  return bytes.subarray(start ?? bytes.length)
}
