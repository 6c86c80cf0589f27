import { expect, test } from 'vitest'
import { EntryCache } from '../../../src/cluster/map/entry-cache.ts'

const CAPACITY_BYTES = 1_024 ** 2

const entryOf = (sizeBytes) => ({ entry: { value: new Uint8Array(sizeBytes) } })

function fill(cache, count, sizeBytes) {
  const names = Array.from({ length: count }, (_, index) => `${sizeBytes}/${index}`)
  for (const name of names) cache.set(name, entryOf(sizeBytes))
  return names
}

test('file bodies do not evict records', () => {
  const cache = new EntryCache(CAPACITY_BYTES)
  const records = fill(cache, 500, 400)
  const bodies = fill(cache, 500, 60_000)
  expect(records.filter((name) => cache.get(name) === undefined)).toEqual([])
  expect(cache.get(bodies.at(-1))).toBeDefined()
})

test('entries that are read once evict few others from a full cache', () => {
  const cache = new EntryCache(CAPACITY_BYTES)
  const kept = fill(cache, 5_000, 400).filter((name) => cache.get(name) !== undefined)
  for (const name of kept) cache.offer(`once/${name}`, entryOf(400))
  const evicted = kept.filter((name) => cache.get(name) === undefined)
  expect(evicted.length).toBeGreaterThan(0)
  expect(evicted.length).toBeLessThan(kept.length / 5)
})

test('records and bodies together stay within the capacity', () => {
  const cache = new EntryCache(CAPACITY_BYTES)
  const names = [...fill(cache, 5_000, 1_000), ...fill(cache, 500, 10_000)]
  const sizes = names.map((name) => cache.get(name)?.entry.value.length ?? 0)
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThanOrEqual(CAPACITY_BYTES)
})

test.each([
  [10, 5_000],
  [5_000, 10],
])('a value of %d bytes is replaced by a value of %d bytes', (oldBytes, newBytes) => {
  const cache = new EntryCache(CAPACITY_BYTES)
  cache.set('name', entryOf(oldBytes))
  cache.set('name', entryOf(newBytes))
  expect(cache.get('name').entry.value).toHaveLength(newBytes)
  cache.delete('name')
  expect(cache.get('name')).toBeUndefined()
})

test.each([
  ['it is cached', (cache) => cache.set('a', entryOf(1))],
  ['a write invalidates it', (cache) => cache.delete('a')],
  [
    'many others are missing',
    (cache) => {
      for (let index = 0; index < 2_000; index++) cache.setMissing(`${index}`)
    },
  ],
])('an entry is known to be missing until %s', (_, change) => {
  const cache = new EntryCache(CAPACITY_BYTES)
  cache.setMissing('a')
  expect(cache.isMissing('a')).toBe(true)
  change(cache)
  expect(cache.isMissing('a')).toBe(false)
})
