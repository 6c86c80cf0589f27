import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { UNPACKERS } from '../../../../src/maven/advisories/archive/unpackers.driver.ts'
import {
  ContentsStore,
  contentsKey,
  HOLDS,
  summaryKey,
} from '../../../../src/maven/advisories/contents/contents-store.ts'
import { updateContents } from '../../../../src/maven/advisories/contents/contents-update.ts'
import { DependentVersions } from '../../../../src/maven/advisories/contents/dependent-versions.ts'
import { Inventories } from '../../../../src/maven/advisories/contents/inventories.ts'
import { StoredLibraries } from '../../../../src/maven/advisories/contents/stored-libraries.ts'
import { ChecksumPostings } from '../../../../src/maven/search/checksum-postings.ts'
import { BUCKETS, bucketOf } from '../../../../src/maven/search/index-store.ts'
import { rounds } from '../../../support/fixture/seed.ts'
import { openRepository } from '../../fixture.ts'
import { pomOf, stemOf } from '../../search/on-nodes/fixture.ts'

const KEY = { repository: 'r', artifactDirectory: 'com/acme/app' }

async function openIndex(pause = async () => {}) {
  const opened = await openRepository('any')
  const { store, map, put } = opened

  const update = (name: string, request) => {
    const space = map.space(name)
    const parts = {
      store,
      space,
      tree: opened.tree,
      serverId: 'a',
      index: new ContentsStore(space),
      inventories: new Inventories(store, { ...UNPACKERS, pause }),
      libraries: () =>
        new StoredLibraries({ ...opened, space, checksums: new ChecksumPostings(space) }),
      pause,
      onMissing: () => {},
    }
    return updateContents(parts, request)
  }
  const deploy = (name: string, needs: string[]) =>
    put(`${stemOf(name)}.pom`, pomOf(name, { needs }))
  const entriesOf = async (name: string) => {
    const entries = await new ContentsStore(map.space(name)).scanAllBuckets('', (entry) => entry)
    return entries.map(({ rest, value }) => `${rest}=${Buffer.from(value).toString('latin1')}`)
  }
  return { ...opened, update, deploy, entriesOf }
}

test(
  'after any deploys and deletes the index equals one that is built from nothing',
  async () => {
    const step = fc.record({
      version: fc.constantFrom('1', '2', '3'),
      needs: fc.option(fc.subarray(['x:y:1', 'x:z:2', 'x:missing:7'])),
    })
    const check = async (steps) => {
      const { deploy, remove, update, entriesOf, close } = await openIndex()
      await Promise.all([deploy('x:y:1', ['x:z:1']), deploy('x:z:1', []), deploy('x:z:2', [])])
      for (const { version, needs } of steps) {
        const name = `com.acme:app:${version}`
        await remove(`${stemOf(name)}.pom`)
        if (needs !== null) await deploy(name, needs)
        await update('kept', { ...KEY, versions: [version] })
      }
      await update('fresh', KEY)
      expect(await entriesOf('kept')).toEqual(await entriesOf('fresh'))
      await close()
    }
    const property = fc.property(fc.array(step, { maxLength: 8 }), check)
    await fc.assert(property, { numRuns: rounds(15, 100) })
  },
  rounds(60_000, 900_000),
)

test('a long chain of dependencies is stored with ten steps at each end', async () => {
  const { deploy, update, map, close } = await openIndex()
  onTestFinished(close)
  const names = Array.from({ length: 40 }, (_, at) => `x:m${at}:2`)
  await Promise.all(names.map((name, at) => deploy(name, names.slice(at + 1, at + 2))))
  await deploy('com.acme:app:1', [names[0]])
  await update('chain', KEY)

  const index = new ContentsStore(map.space('chain'))
  const { lists } = (await index.versions(KEY)).get('1')
  const { components } = await index.list(KEY, lists[0])
  expect(components).toHaveLength(40)
  expect(components[21].chain).toEqual(names.slice(0, 21))
  expect(components[39].chain).toEqual([...names.slice(0, 10), '…', ...names.slice(29, 39)])
})

test('the analysis of one version with many dependencies yields to builds', async () => {
  let pauses = 0
  const { deploy, update, close } = await openIndex(async () => void pauses++)
  onTestFinished(close)
  const needs = Array.from({ length: 150 }, (_, at) => `x:m${at}:2`)
  await deploy('com.acme:app:1', needs)
  await update('many', KEY)
  expect(pauses).toBeGreaterThan(5)
})

test('the dependents of many changes are found with one read of each bucket per kind', async () => {
  const { deploy, update, map, close } = await openIndex()
  onTestFinished(close)
  await deploy('x:lib:1', [])
  await deploy('com.acme:app:1', ['x:lib:1'])
  await deploy('com.acme:app:2', ['z:missing:1'])
  await update('kept', KEY)
  const dependents = new DependentVersions({
    index: new ContentsStore(map.space('kept')),
    isHosted: () => true,
    locationsOf: async () => ['r'],
    pause: async () => {},
  })
  const affectedBy = async (...names: string[]) => {
    const changes = names.map((name) => {
      const [artifactDirectory, version] = name.split(':')
      return { repository: 'r', artifactDirectory, versions: version && [version] }
    })
    return (await dependents.of(changes)).flatMap(({ versions }) => versions)
  }
  const unrelated = ['a/first', 'x/li', 'x/lib:2', 'x/lib-more', 'z/missing:2', 'zz/beyond']
  expect(await affectedBy(...unrelated)).toEqual([])
  expect(await affectedBy('x/lib:0', 'x/lib')).toEqual(['1'])
  using scan = vi.spyOn(map.space('kept'), 'scan')
  expect(await affectedBy(...unrelated, 'x/lib:1', 'z/missing:1')).toEqual(['1', '2'])
  // One more scan lists the versions.
  expect(scan).toHaveBeenCalledTimes(2 * BUCKETS.length + 1)
})

test('ascending scans find what single scans find, with few reads', async () => {
  const { map, close } = await openIndex()
  onTestFinished(close)
  const space = map.space('postings')
  const names = Array.from({ length: 300 }, (_, at) => `${HOLDS}x:lib${at}:`).sort()
  // Two of three libraries have a posting, and one has more than a page of them.
  const keys = names.flatMap((name, at) =>
    Array.from({ length: at === 100 ? 250 : Math.min(1, at % 3) }, (_, index) => name + index),
  )
  for (const [at, sortKey] of keys.entries()) {
    const operation = { kind: 'put', sortKey, value: new Uint8Array() }
    await space.write(at % 10 === 0 ? '7' : '3', [operation], { requestId: sortKey })
  }
  const index = new ContentsStore(space)
  const findAll = async (scans, prefixes) => {
    const found = []
    for (const prefix of prefixes)
      found.push(...(await scans.scanAllBuckets(prefix, ({ rest }) => prefix + rest)))
    return found.sort()
  }
  using scan = vi.spyOn(space, 'scan')
  expect(await findAll(index.ascendingScans(HOLDS), names)).toEqual(keys.toSorted())
  expect(scan.mock.calls.length).toBeLessThan(25)
  const few = [names[1], names[99], names[101], names[299], `${HOLDS}z:beyond:`]
  expect(await findAll(index.ascendingScans(HOLDS), few)).toEqual(await findAll(index, few))
})

test.each([
  ['version', contentsKey('version', KEY, '1')],
  ['summary', summaryKey(KEY)],
])('a %s without a format, as 0.4.0 writes it, is written again', async (_, sortKey) => {
  const { deploy, update, entriesOf, store, map, close } = await openIndex()
  onTestFinished(close)
  await deploy('com.acme:app:1', [])
  await update('kept', KEY)
  const current = await entriesOf('kept')
  const [space, bucket] = [map.space('kept'), bucketOf(KEY.artifactDirectory)]
  const stored = JSON.parse(Buffer.from((await space.get(bucket, sortKey)).value.value).toString())
  const value = Buffer.from(JSON.stringify({ ...stored, format: undefined }))
  await store.write(space, bucket, [{ kind: 'put', sortKey, value }])
  expect(await entriesOf('kept')).not.toEqual(current)
  await update('kept', KEY)
  expect(await entriesOf('kept')).toEqual(current)
})

test('the changed modules of a chain share the reads that find their dependents', async () => {
  const { deploy, update, map, close } = await openIndex()
  onTestFinished(close)
  const modules = Array.from({ length: 12 }, (_, at) => ({
    repository: 'r',
    artifactDirectory: `x/m${at}`,
    versions: ['1'],
  }))
  for (const [at, module] of modules.entries()) {
    await deploy(`x:m${at}:1`, at === 0 ? [] : [`x:m${at - 1}:1`])
    await update('kept', module)
  }
  const index = new ContentsStore(map.space('kept'))
  const versions = vi.spyOn(index, 'versions')
  const dependents = new DependentVersions({
    index,
    isHosted: () => true,
    locationsOf: async () => ['r'],
    pause: async () => {},
  })

  expect(new Set(await dependents.of(modules))).toEqual(new Set(modules.slice(1)))
  expect(versions).toHaveBeenCalledTimes(modules.length - 1)
})
