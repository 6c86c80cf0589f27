/** Functions for concatenated record batches, as stored in a chunk or block. */
import { type BatchHeader, batchHeader } from '../records/index.ts'

/** Yields a view of each batch with its header. */
export function* batchesOf(bytes: Uint8Array): Generator<[batch: Uint8Array, header: BatchHeader]> {
  for (let position = 0; position < bytes.length;) {
    const header = batchHeader(bytes, position)
    yield [bytes.subarray(position, position + header.sizeBytes), header]
    position += header.sizeBytes
  }
}

/**
 * Returns whole batches, starting with the first that ends at or after `offset`. The result is
 * limited to `maxBytes`, except that its first batch may have any size.
 */
export function batchesFrom(bytes: Uint8Array, offset: number, maxBytes: number): Uint8Array {
  let start = 0
  while (start < bytes.length) {
    const { sizeBytes, lastOffset } = batchHeader(bytes, start)
    if (lastOffset >= offset) break
    start += sizeBytes
  }
  if (bytes.length - start <= maxBytes) return bytes.subarray(start)
  let end = start
  while (end < bytes.length) {
    const nextEnd = end + batchHeader(bytes, end).sizeBytes
    const isFirst = end === start
    if (!isFirst && nextEnd - start > maxBytes) break
    end = nextEnd
  }
  return bytes.subarray(start, end)
}
