import { expect, test } from 'vitest'
import { parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { normalizeBlueprint } from '../../../src/platform/blueprint/normalized-blueprint.ts'
import { isEquivalent } from '../../../src/platform/deployments/canary.ts'
import { releaseTokenViolation } from '../../../src/platform/deployments/release-token.ts'

function parse(caches: string, requires = '"caching"') {
  const head = `[blueprint]\nname = "shop"\nrequires = [${requires}]\n[slices]\n`
  return parseBlueprint(Buffer.from(head + caches))
}

test('[caches] sets all databases, and its tables one cache each', () => {
  const parsed = parse(`[caches]
replicas = 3
write_quorum = 2
default_ttl = "10m"
eviction = "LFU"
max_bytes = "64MB"
[caches.1]
writeQuorum = 3
engine = "persistent"
[caches.page-parts]
max_entries = 100
partitioned = true`)
  expect(parsed.value.blueprint.caches).toEqual({
    '*': { replicas: 3, writeQuorum: 2, defaultTtlMs: 600_000, eviction: 'lfu', bytesMax: 2 ** 26 },
    1: { writeQuorum: 3, engine: 'persistent' },
    'page-parts': { entriesMax: 100, partitioned: true },
  })
  const { caches } = normalizeBlueprint(parsed.value.blueprint)
  expect(caches).toMatchObject({ default_ttl: '600s', max_bytes: '64MB', 1: { write_quorum: 3 } })
})

test.each([
  ['[caches]\nreplicas = 6', 6, 'caches.replicas: must be a whole number from 1 to 5, not 6'],
  ['[caches]\nwrite_quorum = 3', 5, 'write_quorum is 3, but there are only 2 replicas'],
  ['[caches]\nreplica = 3', 6, 'did you mean replicas?'],
  ['[caches.1]\neviction = "fifo"', 6, 'caches.1.eviction: must be "lru", "lfu" or "none"'],
  ['[caches]\ndefault_ttl = "soon"', 6, 'must be a duration'],
  ['[caches.prices]\nmax_bytes = 0', 6, 'must be an amount of memory'],
  ['[caches]\npartitioned = true', 6, 'databases cannot be partitioned'],
  ['[caches.1]\npartitioned = true', 6, 'databases cannot be partitioned'],
  ['[caches.16]\nreplicas = 1', 5, '"16" is not a database number from 0 to 15'],
])('refuses %j', (caches, line, detail) => {
  expect(parse(caches).error).toEqual([{ line, detail: expect.stringContaining(detail) }])
})

test('[caches] needs the service', () => {
  expect(parse('[caches]\nreplicas = 3', '').error[0].detail).toContain('requires = ["caching"]')
})

test('other settings are another version, which a release token may not apply', () => {
  const [before, reordered, after] = [
    'replicas = 3\neviction = "none"',
    'eviction = "none"\nreplicas = 3',
    'replicas = 1',
  ].map((lines) => parse(`[caches]\n${lines}`).value.blueprint)
  const releaser = { by: 'ci', releases: 'shop' }
  expect([isEquivalent(before, reordered), isEquivalent(before, after)]).toEqual([true, false])
  expect(releaseTokenViolation(reordered, releaser, before)).toBeUndefined()
  expect(releaseTokenViolation(after, releaser, before)).toContain(
    'an administrator must apply this change',
  )
})
