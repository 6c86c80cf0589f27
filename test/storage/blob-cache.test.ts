import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Digest } from '../../src/base/ids.ts'
import { BlobCache, CACHED_BLOB_BYTES_MAX } from '../../src/storage/blob-cache.ts'

function name(index: number): Digest {
  return index.toString(16).padStart(64, '0') as Digest
}

function put(cache: BlobCache, index: number, sizeBytes: number): void {
  const memory = cache.reserve(sizeBytes)
  if (memory !== undefined) cache.admit(name(index), memory.fill(index))
}

test('gives back what was admitted', () => {
  const cache = new BlobCache(64 * 1_024 ** 2)
  put(cache, 7, 10)
  expect(cache.get(name(7))).toEqual(new Uint8Array(10).fill(7))
  expect(cache.get(name(8))).toBeUndefined()
})

test('never exceeds its capacity, and counts what is in it', async () => {
  await fc.assert(
    fc.property(
      fc.array(
        fc.record({
          kind: fc.constantFrom('put', 'get', 'reserve', 'giveUp', 'pin', 'unpin'),
          index: fc.nat(20),
          sizeBytes: fc.nat(9_000),
        }),
        { maxLength: 200 },
      ),
      (steps) => {
        const cache = new BlobCache(20_000)
        const reserved: Uint8Array[] = []
        const unpins: (() => void)[] = []
        for (const { kind, index, sizeBytes } of steps) {
          if (kind === 'put') put(cache, index, sizeBytes)
          if (kind === 'get') cache.get(name(index))
          if (kind === 'reserve') {
            const memory = cache.reserve(sizeBytes)
            if (memory !== undefined) reserved.push(memory)
          }
          if (kind === 'giveUp') {
            const memory = reserved.pop()
            if (memory !== undefined) cache.cancelReservation(memory)
          }
          if (kind === 'pin' && cache.get(name(index)) !== undefined) {
            unpins.push(cache.pin(name(index)))
          }
          if (kind === 'unpin') unpins.pop()?.()
          expect(cache.usedBytes).toBeLessThanOrEqual(20_000)
        }
        for (const memory of reserved) cache.cancelReservation(memory)
        const indices = Array.from({ length: 21 }, (_, i) => i)
        const bytes = indices.map((index) => cache.get(name(index))?.length)
        const present = bytes.filter((length) => length !== undefined)
        const sum = present.reduce((total, length) => total + length + 256, 0)
        expect(cache.usedBytes).toBe(sum)
      },
    ),
  )
})

test('keeps what is read again and lets a scan pass by', () => {
  const cache = new BlobCache(10 * 1_256)
  for (let i = 0; i < 5; i++) put(cache, i, 1_000)
  for (let i = 100; i < 200; i++) {
    for (let hot = 0; hot < 5; hot++) expect(cache.get(name(hot))).toBeDefined()
    put(cache, i, 1_000)
  }
  expect(cache.get(name(150))).toBeUndefined()
})

test('evicts the least recently used blob', () => {
  const cache = new BlobCache(3 * 1_256)
  for (const i of [1, 2, 3]) put(cache, i, 1_000)
  for (const i of [1, 2, 3]) cache.get(name(i))
  put(cache, 4, 1_000)
  expect([1, 2, 3, 4].filter((i) => cache.get(name(i)) !== undefined)).toEqual([2, 3, 4])
})

test('keeps what is in use, whatever comes and goes beside it', () => {
  const cache = new BlobCache(3 * 1_256)
  put(cache, 1, 1_000)
  cache.pin(name(1))
  for (let i = 2; i < 10; i++) put(cache, i, 1_000)
  expect(cache.get(name(1))).toBeDefined()
})

test('has no room for others while all that it holds is in use', () => {
  const cache = new BlobCache(3 * 1_256)
  for (const i of [1, 2, 3]) put(cache, i, 1_000)
  const unpins = [1, 1, 2, 3].map((i) => cache.pin(name(i)))
  expect(cache.reserve(1_000)).toBeUndefined()
  unpins[0]?.()
  expect(cache.reserve(1_000)).toBeUndefined()
  unpins[1]?.()
  put(cache, 4, 1_000)
  expect([1, 2, 3, 4].filter((i) => cache.get(name(i)) !== undefined)).toEqual([2, 3, 4])
})

test('refuses blobs that are too large, and reservations beyond half of it', () => {
  const cache = new BlobCache(16 * 1_024 * 1_024)
  expect(cache.reserve(CACHED_BLOB_BYTES_MAX + 1)).toBeUndefined()
  expect(cache.shouldCache(name(1), CACHED_BLOB_BYTES_MAX + 1)).toBe(false)
  expect(cache.reserve(CACHED_BLOB_BYTES_MAX)).toBeDefined()
  expect(cache.reserve(CACHED_BLOB_BYTES_MAX)).toBeUndefined()
  expect(new BlobCache(0).reserve(0)).toBeUndefined()
})

test('wants a blob at its second read and forgets old first reads', () => {
  const cache = new BlobCache(64 * 1_024 ** 2)
  expect([1, 1].map((i) => cache.shouldCache(name(i), 10))).toEqual([false, true])
  cache.shouldCache(name(0), 10)
  for (let i = 1_000; i < 40_000; i++) cache.shouldCache(name(i), 10)
  expect(cache.shouldCache(name(0), 10)).toBe(false)
  expect(cache.shouldCache(name(39_999), 10)).toBe(true)
})

/** Reads as a download does. Returns how many blobs were cached, and how many were admitted. */
function download(cache: BlobCache, first: number, count: number, sizeBytes = 1_000) {
  const outcome = { hits: 0, admissions: 0 }
  for (let index = first; index < first + count; index++) {
    if (cache.get(name(index)) !== undefined) outcome.hits++
    else if (cache.shouldCache(name(index), sizeBytes)) {
      put(cache, index, sizeBytes)
      outcome.admissions++
    }
  }
  return outcome
}

test('keeps its blobs while builds read ten times as many, each in the same order', () => {
  const cache = new BlobCache(100 * 1_256)
  for (let build = 0; build < 2; build++) download(cache, 0, 1_000)
  for (let build = 0; build < 40; build++) {
    expect(download(cache, 0, 1_000)).toEqual({ hits: 100, admissions: 0 })
  }
})

test('replaces blobs that are no longer read', () => {
  const cache = new BlobCache(100 * 1_256)
  for (let build = 0; build < 20; build++) download(cache, 0, 100)
  for (let build = 0; build < 50; build++) download(cache, 500, 100)
  expect(download(cache, 500, 100).hits).toBe(100)
})

test('keeps small blobs before large ones that are read as often', () => {
  const cache = new BlobCache(2_000_000)
  const build = () => [download(cache, 0, 40, 100_000), download(cache, 100, 500, 2_000)]
  for (let count = 0; count < 20; count++) build()
  const [jars, poms] = build()
  expect([jars.admissions, poms.hits]).toEqual([0, 500])
})

test('replaces small blobs that are no longer read by large ones', () => {
  const cache = new BlobCache(1_000_000)
  for (let build = 0; build < 20; build++) download(cache, 100, 1_000)
  for (let build = 0; build < 20_000; build++) download(cache, 0, 9, 100_000)
  expect(download(cache, 0, 9, 100_000).hits).toBe(9)
})
