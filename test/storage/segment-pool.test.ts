import { expect, test } from 'vitest'
import { SEGMENT_BYTES, SegmentPool } from '../../src/storage/segment-pool.ts'

test('keeps 16 MiB for reuse, and frees further buffers at once', () => {
  const pool = new SegmentPool(4)
  const buffers = Array.from({ length: 20 }, () => pool.acquire())
  for (const buffer of buffers) pool.release(buffer)
  expect(buffers.filter(({ buffer }) => buffer.detached)).toHaveLength(4)
  const lengths = buffers.map(() => pool.acquire().length)
  expect(new Set(lengths)).toEqual(new Set([4 * SEGMENT_BYTES]))
})
