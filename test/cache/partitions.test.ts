import { expect, test } from 'vitest'
import {
  PARTITION_COUNT,
  partitionNames,
  partitionOfKey,
  wholeCacheOf,
} from '../../src/cache/partitions.ts'

test('keys keep the partitions in which persistent caches have saved them', () => {
  expect(['', 'a', 'user:1', 'Grüße 😀'].map(partitionOfKey)).toEqual([8, 13, 7, 23])
})

test.each([
  ['counters', (at: number) => `${at}`],
  ['multiples of 32', (at: number) => `user:${32 * at}:cart`],
])('%s spread evenly', (_, keyOf) => {
  const keys = Array.from({ length: 1_000 * PARTITION_COUNT }, (_, at) => keyOf(at))
  const sizes = [...Map.groupBy(keys, partitionOfKey).values()].map(({ length }) => length)
  expect(sizes).toHaveLength(PARTITION_COUNT)
  expect(Math.max(...sizes)).toBeLessThan(1_150)
})

test('keys that are sent as the same bytes have the same partition', () => {
  expect(partitionOfKey('\ud800')).toBe(partitionOfKey('\ufffd'))
})

test('only the names of partitions lead to another cache', () => {
  expect(new Set(partitionNames('shop/pages').map(wholeCacheOf))).toEqual(new Set(['shop/pages']))
  for (const name of ['shop/pages', 'shop/3', 'shop/pages.32', 'shop/pages.01']) {
    expect(wholeCacheOf(name)).toBe(name)
  }
})
