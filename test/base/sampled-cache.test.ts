import { expect, test } from 'vitest'
import { SampledCache } from '../../src/base/sampled-cache.ts'

function openCache(sizeMax: number) {
  const held = new Set<string>()
  const cache = new SampledCache<string>({ sizeMax, onRemoved: (key) => held.delete(key) })
  const use = (key: string, weight = { size: 1, cost: 1 }) => {
    if (cache.get(key) !== undefined) return true
    held.add(key)
    cache.set(key, key, weight)
    return false
  }
  return { held, use }
}

test.each([
  [1_000, 1],
  [1_020, 0.85],
  [1_100, 0.6],
  [1_500, 0.15],
])('a cycle of %i keys through 1,000 places has a hit rate of at least %f', (count, rate) => {
  const { held, use } = openCache(1_000)
  const cycle = () => Array.from({ length: count }, (_, at) => use(`${at}`)).filter(Boolean).length
  for (let round = 0; round < 5; round++) cycle()
  expect(cycle() / count).toBeGreaterThanOrEqual(rate)
  expect(held.size).toBe(1_000)
})

test('expensive entries outlast a flood of cheap ones', () => {
  const { use } = openCache(1_000)
  const expensive = Array.from({ length: 30 }, (_, at) => `expensive ${at}`)
  for (const key of expensive) use(key, { size: 1, cost: 1_000 })
  for (let at = 0; at < 5_000; at++) use(`${at}`)
  expect(expensive.filter((key) => use(key)).length).toBeGreaterThanOrEqual(29)
})

test('an entry that is larger than the cache stays, alone', () => {
  const { held, use } = openCache(10)
  use('small')
  use('large', { size: 11, cost: 1 })
  expect([...held]).toEqual(['large'])
})
