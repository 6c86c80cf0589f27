import { expect, test } from 'vitest'
import { Memory, MemoryCache } from '../../../src/cache/memory/index.ts'
import { cacheEngineConformance, span } from '../../support/conformance/cache-engine.ts'

function memoryOf(bytesMax: number): Memory {
  return new Memory({ bytesMax, nowMs: 1_000, seed: [1, 2] })
}

cacheEngineConformance((bounds, bytesMax = 64 * 1_024 ** 2) => {
  const memory = memoryOf(bytesMax)
  return { engine: new MemoryCache(memory, bounds), advance: (nowMs) => memory.advance(nowMs) }
})

test('half a million entries of 512 bytes take at most a quarter more than their bytes', () => {
  const memory = memoryOf(500_000 * 512 * 1.25)
  const cache = new MemoryCache(memory, { eviction: 'lfu' })
  const value = span('x'.repeat(500))
  for (let at = 0; at < 500_000; at++) cache.put(span(`${1e11 + at}`), value, 0, 0)
  expect(cache.count).toBe(500_000)
  expect(cache.counts.evictions).toBe(0)
})

test('when memory is full, the largest cache gives up entries for the others', () => {
  const memory = memoryOf(4 * 1_024 ** 2)
  const large = new MemoryCache(memory, { eviction: 'lru' })
  const small = new MemoryCache(memory, { eviction: 'lru' })
  for (let at = 0; at < 10_000; at++) large.put(span(`${at}`), span('x'.repeat(1_000)), 0, 0)
  for (let at = 0; at < 1_000; at++) small.put(span(`${at}`), span('x'.repeat(1_000)), 0, 0)
  expect(small.count).toBe(1_000)
  expect(small.peek(span('1'))).not.toBe(large.peek(span('1')))
  expect(large.count).toBeGreaterThan(2_000)
})

test('what expires is freed without being asked for', () => {
  const memory = memoryOf(64 * 1_024 ** 2)
  const cache = new MemoryCache(memory, { eviction: 'lru' })
  for (let at = 0; at < 50_000; at++) cache.put(span(`${at}`), span('1'), 0, 1_001 + at * 100)
  cache.put(span('last'), span('1'), 0, 0)
  for (let nowMs = 1_000; nowMs < 6_000_000; nowMs += 50_000) {
    while (memory.advance(nowMs));
    expect(cache.count).toBe(1 + 50_000 - Math.min(50_000, Math.floor((nowMs - 1_001) / 100) + 1))
  }
  expect(cache.count).toBe(1)
})
