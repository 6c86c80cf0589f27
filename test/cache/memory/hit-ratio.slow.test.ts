import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { Memory, MemoryCache } from '../../../src/cache/memory/index.ts'
import { span } from '../../support/conformance/cache-engine.ts'

const TRACES = join(import.meta.dirname, '../../support/fixture/cache-traces')

const CASES = readFileSync(join(TRACES, 'hit-ratios.tsv'), 'utf8')
  .trim()
  .split('\n')
  .slice(1)
  .map((line) => {
    const [trace = '', , capacity = '', lru = '', , caffeine = ''] = line.split('\t')
    return { trace, entriesMax: Number(capacity), lru: Number(lru), caffeine: Number(caffeine) }
  })

const keys = new Map<string, ReturnType<typeof span>[]>()

/** In percent. A miss inserts the key. */
function hitRatio(trace: string, eviction: 'lru' | 'lfu', entriesMax: number): number {
  const read = () => gunzipSync(readFileSync(join(TRACES, `${trace}.txt.gz`)))
  const requests = keys.get(trace) ?? `${read()}`.trim().split('\n').map(span)
  keys.set(trace, requests)
  const memory = new Memory({ bytesMax: 4 * 1_024 ** 2, nowMs: 0, seed: [11, 22] })
  const cache = new MemoryCache(memory, { eviction, entriesMax })
  let hits = 0
  for (const key of requests) {
    if (cache.find(key) !== 0) hits++
    else cache.put(key, key, 0, 0)
  }
  return (100 * hits) / requests.length
}

test.each(CASES)('lru hits as often as an exact one: $trace, $entriesMax', (given) => {
  expect(hitRatio(given.trace, 'lru', given.entriesMax)).toBeCloseTo(given.lru, 1)
})

test('lfu hits at least as often as Caffeine, and on no trace a point less', () => {
  const differences = CASES.map(
    ({ trace, entriesMax, caffeine }) => hitRatio(trace, 'lfu', entriesMax) - caffeine,
  )
  expect(differences.reduce((sum, difference) => sum + difference)).toBeGreaterThan(0)
  expect(Math.min(...differences)).toBeGreaterThan(-1)
})
