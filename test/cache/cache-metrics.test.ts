import { expect, test } from 'vitest'
import { CacheMetrics } from '../../src/cache/cache-metrics.ts'

const settings = { eviction: 'lru' }
const report = (name: string, hits: number, entries: number) => {
  return { name, hits, entries, misses: 0, evictions: 0, expirations: 0, sizeBytes: 0, settings }
}

function shown() {
  const values = new Map<string, number>()
  const metrics = new CacheMetrics({
    counter: (name) => {
      return ({ cache }, by) =>
        values.set(`${name} ${cache}`, (values.get(`${name} ${cache}`) ?? 0) + by)
    },
    gauge: (name) => (value, labels) => values.set(`${name} ${labels.cache}`, value),
  })
  return { metrics, values }
}

test('hits only grow, and a cache that moves away has no entries here', () => {
  const { metrics, values } = shown()
  metrics.update([report('shop/prices', 5, 10)])
  metrics.update([report('shop/prices', 7, 12)])
  // With other settings it has begun anew.
  metrics.update([report('shop/prices', 2, 3)])
  expect(values.get('cache_hits_total shop/prices')).toBe(9)
  expect(values.get('cache_entries shop/prices')).toBe(3)
  metrics.update([])
  expect(values.get('cache_hits_total shop/prices')).toBe(9)
  expect(values.get('cache_entries shop/prices')).toBe(0)
})

test('a thousand caches take no more values than the node accepts, and none is left out', () => {
  const { metrics, values } = shown()
  const reports = Array.from({ length: 1_000 }, (_, at) => report(`shop/c${at}`, 1, 1))
  metrics.update(reports)
  metrics.update(reports)
  expect(values.size).toBe(996)
  const entries = [...values].flatMap(([name, value]) => (/^cache_entries/.test(name) ? value : []))
  expect(entries.reduce((sum, value) => sum + value, 0)).toBe(1_000)
  expect(values.get('cache_hits_total others')).toBe(835)
})

test('a partitioned cache is as full as its fullest partition', () => {
  const { metrics, values } = shown()
  const ratios = [0.2, 0.9, 0.5]
  metrics.update(ratios.map((fillRatio, at) => ({ ...report(`shop/jobs.${at}`, 0, 1), fillRatio })))
  expect(values.get('cache_fill_ratio shop/jobs')).toBe(0.9)
})
