import { expect, test } from 'vitest'
import { OutgoingMemory } from '../../../src/cluster/blob/replication/outgoing-memory.ts'
import { CHUNK_BYTES } from '../../../src/storage/chunk-store.ts'
import { SEGMENT_BYTES, SegmentPool } from '../../../src/storage/segment-pool.ts'

test('gives back what it was given, segment by segment', () => {
  const pool = new SegmentPool(2)
  const kept = new OutgoingMemory(pool).reserve()
  for (const byte of [1, 2]) {
    const memory = pool.acquire()
    memory.fill(byte, 0, SEGMENT_BYTES)
    memory.fill(byte + 10, SEGMENT_BYTES)
    kept?.add(memory)
  }
  const bytes = [0, 1, 2, 3].map((segment) => {
    const into = new Uint8Array(100)
    kept?.copy(into, segment * SEGMENT_BYTES)
    return into[99]
  })
  expect(bytes).toEqual([1, 11, 2, 12])
})

test('has room for so much at a time, and again for what was released', () => {
  const memory = new OutgoingMemory(new SegmentPool())
  const kept = Array.from({ length: 16 }, () => memory.reserve())
  expect(kept.every((chunk) => chunk !== undefined)).toBe(true)
  expect(memory.reserve(1)).toBeUndefined()
  kept[0]?.release()
  // A file is larger than its chunks.
  expect(memory.reserve(10 * CHUNK_BYTES)).toBeDefined()
  expect(memory.reserve(1)).toBeUndefined()
})
