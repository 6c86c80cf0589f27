/** Record batches that lie one after the other, as in a chunk or a block. */
import { type BatchHeader, batchHeader } from '../records/index.ts'

/** Each batch as a view, with its header. */
export function* batchesOf(bytes: Uint8Array): Generator<[batch: Uint8Array, header: BatchHeader]> {
  for (let at = 0; at < bytes.length; ) {
    const header = batchHeader(bytes, at)
    yield [bytes.subarray(at, at + header.sizeBytes), header]
    at += header.sizeBytes
  }
}

/** The batches that have `offset` or later ones: at most `maxBytes`, but always the first. */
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
