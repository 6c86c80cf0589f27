/** Which options a cache has while a revision is on trial. */
import { expect, test } from 'vitest'
import { sha256Hex } from '../../src/base/hash.ts'
import { Caches } from '../../src/cache/caches.ts'
import { SettingsRegistry } from '../../src/cache/settings-registry.ts'

const revision = (jars, caches = {}) => ({ digests: jars.map((jar) => sha256Hex(jar)), caches })

function shop() {
  const registry = new SettingsRegistry()
  return {
    run: (stable, trial) => registry.declare({ shop: {} }, { shop: { stable, trial } }),
    limitOf: (cache) => registry.settingsOf(`shop/${cache}`).entriesMax,
    /** Opens a cache from a jar such as `web:1`. Returns the error, if any. */
    open(cache, jar, settings) {
      const use = { slice: jar.split(':')[0], digest: sha256Hex(jar), settings }
      const opened = registry.withUse(`shop/${cache}`, use, 1)
      if (typeof opened !== 'object') return opened
      registry.learn(`shop/${cache}`, opened)
    },
  }
}

test('[caches] of a revision on trial applies to new caches only', () => {
  const { run, open, limitOf } = shop()
  run(revision(['web:1']))
  open('old', 'web:1', {})
  const limit = { entriesMax: 5 }
  const next = revision(['web:2'], { '*': limit, old: limit, added: limit })
  run(revision(['web:1']), next)
  for (const cache of ['old', 'added']) open(cache, 'web:2', {})
  expect(['0', 'old', 'added'].map(limitOf)).toEqual([undefined, undefined, 5])
  run(next)
  expect(['0', 'old', 'added'].map(limitOf)).toEqual([5, 5, 5])
})

test('an instance that opens a cache after its rollback changes nothing', () => {
  const { run, open, limitOf } = shop()
  run(revision(['web:1']))
  open('prices', 'web:1', { entriesMax: 9 })
  open('prices', 'web:2', { entriesMax: 1 })
  expect(limitOf('prices')).toBe(9)
})

test('slices that share a cache can change its options together, but not alone', () => {
  const { run, open } = shop()
  const stable = revision(['web:1', 'job:1'])
  run(stable, revision(['web:2', 'job:1']))
  for (const jar of ['web:1', 'job:1']) open('prices', jar, { entriesMax: 9 })
  expect(open('prices', 'web:2', { entriesMax: 5 })).toContain('job uses it with maxEntries 9')
  run(stable, revision(['web:2', 'job:2']))
  expect(open('prices', 'web:2', { entriesMax: 5 })).toBeUndefined()
  expect(open('prices', 'job:2', { entriesMax: 5 })).toBeUndefined()
})

test('a cache that was filled without being opened keeps its options during a trial', () => {
  const caches = new Caches({ bytesMax: 2 ** 24, nowMs: 1, seed: [1, 2] })
  const stable = revision(['web:1'])
  caches.declare({ shop: {} }, { shop: { stable } })
  const key = { bytes: Buffer.from('book'), start: 0, end: 4 }
  caches.open('shop/prices').put(key, key, 0, 0)
  const trial = revision(['web:2'], { prices: { entriesMax: 1 } })
  caches.declare({ shop: {} }, { shop: { stable, trial } })
  expect(caches.registry.settingsOf('shop/prices')).toEqual({ eviction: 'lru' })
})

const LRU = { eviction: 'lru' }
const PERSISTENT = { engine: 'persistent' }

test.each([
  ['none', PERSISTENT, undefined],
  ['none', {}, { settings: { ...LRU, ...PERSISTENT } }],
  ['none', PERSISTENT, { settings: LRU }],
  ['lru', { ...PERSISTENT, ...LRU }, undefined],
  ['lru', LRU, { settings: { ...LRU, ...PERSISTENT } }],
  ['lru', PERSISTENT, { settings: LRU, choosesLru: true }],
  ['lfu', PERSISTENT, { settings: { eviction: 'lfu' } }],
  ['lru', {}, { settings: LRU }],
])('the eviction is %s with [caches] %j and the options %j', (eviction, jobs, use) => {
  const registry = new SettingsRegistry()
  registry.declare({ shop: { jobs } })
  if (use) registry.learn('shop/jobs', registry.withUse('shop/jobs', { digest: '1', ...use }, 1))
  expect(registry.settingsOf('shop/jobs').eviction).toBe(eviction)
})

test('a slice whose use 0.11.0 has recorded gets the lru that it asks for', () => {
  const registry = new SettingsRegistry()
  const old = { slice: 'web', digest: '1', settings: { ...LRU, ...PERSISTENT } }
  const use = { ...old, choosesLru: true }
  for (const each of [old, use]) registry.learn('shop/jobs', registry.withUse('shop/jobs', each, 1))
  expect(registry.settingsOf('shop/jobs').eviction).toBe('lru')
  expect(registry.withUse('shop/jobs', use, 1)).toBeUndefined()
})
