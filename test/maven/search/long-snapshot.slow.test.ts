import { setTimeout as sleep } from 'node:timers/promises'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { decodeJson, encodeJson } from '../../../src/base/json.ts'
import { UNPACKERS } from '../../../src/maven/advisories/archive/unpackers.driver.ts'
import { ContentsStore } from '../../../src/maven/advisories/contents/contents-store.ts'
import { updateContents } from '../../../src/maven/advisories/contents/contents-update.ts'
import { Inventories } from '../../../src/maven/advisories/contents/inventories.ts'
import { StoredLibraries } from '../../../src/maven/advisories/contents/stored-libraries.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { JarReader } from '../../../src/maven/read/jar/stored-jar.ts'
import { readVersion } from '../../../src/maven/read/stored-versions.ts'
import { ChecksumPostings } from '../../../src/maven/search/checksum-postings.ts'
import {
  bucketOf,
  checksumTerm,
  scanPostings,
  versionKey,
} from '../../../src/maven/search/index-store.ts'
import { readNewestFiles } from '../../../src/maven/search/newest-files.ts'
import { PendingChanges } from '../../../src/maven/search/pending-changes.ts'
import { SearchUpdater } from '../../../src/maven/search/search-updater.ts'
import { SHORT_FILES_MAX } from '../../../src/maven/search/version-entry.ts'
import { checksumTerms, postingChanges, totalsOf } from '../../../src/maven/search/version-terms.ts'
import { partitionKeyOf } from '../../../src/maven/store/partition-key.ts'
import { newRemovalCause } from '../../../src/maven/write/removal.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { openRepository } from '../fixture.ts'
import { pomOf } from './on-nodes/fixture.ts'

const VERSION = '1.0-SNAPSHOT'
const KEY = { repository: 'r', artifactDirectory: 'com/acme/app' }
const BUCKET = bucketOf(KEY.artifactDirectory)

/** The number of builds with a jar and a POM from which a SNAPSHOT is long. */
const LONG = SHORT_FILES_MAX / 2 + 1

const range = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at)

function stemOf(build: number, artifactId = 'app') {
  const time = new Date(Date.UTC(2023, 0, 1, build)).toISOString()
  const stamp = time.replace(/[-:]|\..*/g, '').replace('T', '.')
  return `com/acme/${artifactId}/${VERSION}/${artifactId}-1.0-${stamp}-${build}`
}

async function openIndex() {
  const opened = await openRepository('snapshot')
  const { store, map, put, remover, repository } = opened
  const space = map.space('kept')
  let pending = new PendingChanges()
  store.onChanged = (partitionKey, operations) => pending.recordWrite(partitionKey, operations)
  const pause = async () => {}

  const updateContentsIn = (target, request) => {
    const parts = { ...opened, space: target, serverId: 'a' }
    const contents = {
      ...parts,
      index: new ContentsStore(target),
      inventories: new Inventories(store, { ...UNPACKERS, pause }),
      libraries: () =>
        new StoredLibraries({ ...parts, checksums: new ChecksumPostings(parts.space) }),
      pause,
      onMissing: () => {},
    }
    return updateContents(contents, request)
  }
  const jars = new JarReader(store, sleep)
  /** Updates the search index and then the contents index, as a node does. */
  const update = (request, target = space) => {
    const onIndexed = (changed) => updateContentsIn(target, changed)
    return new SearchUpdater({ ...opened, space: target, serverId: 'a', jars, onIndexed }).update(
      request,
    )
  }
  /** Forgets the pending changes, and compares both indexes with all records. */
  const sweep = async () => {
    losePending()
    expect((await update(KEY)).ok).toBe(true)
    await updateContentsIn(space, KEY)
  }
  const catchUp = async () => {
    for (const request of pending.take(10, 'oldest')) expect((await update(request)).ok).toBe(true)
  }
  const losePending = () => {
    pending = new PendingChanges()
  }
  const deploy = async (build: number, { artifactId = 'app', name = `C${build}`, ...pom } = {}) => {
    const stem = stemOf(build, artifactId)
    const jar = await jarOf(undefined, [[`com/acme/${name}.class`, '']])
    await put(`${stem}.jar`, ReadableStream.from([jar]))
    await put(`${stem}.pom`, pomOf(`com.acme:${artifactId}:${VERSION}`, pom))
  }
  const removeBuild = (build: number) => {
    const cause = newRemovalCause(store, { entryPoint: 'delete', name: 'someone' })
    return remover.removeBuild(repository, parseLayout(`${stemOf(build)}.pom`), { cause })
  }
  const records = async () =>
    (await readVersion(store, KEY, VERSION)).value.map(({ stored }) => stored.record)

  /** Indexes the version's checksums as 0.6.0 does, which ignores file entries. */
  const indexAsReleased = async () => {
    const sortKey = versionKey(KEY, VERSION)
    const stored = (await space.get(BUCKET, sortKey)).value
    const all = await records()
    if (stored === undefined || all.length === 0) return
    const before = decodeJson(stored.value).terms
    const after = [...checksumTerms(all), ...before.filter(([term]) => !term.startsWith('sum:'))]
    const entry = { kind: 'put', sortKey, value: encodeJson({ ...totalsOf(all), terms: after }) }
    for (const operation of [...postingChanges(KEY, VERSION, { before, after }, false), entry]) {
      await store.write(space, BUCKET, [operation])
    }
  }

  /** Omits empty catalog shards, which are never deleted. */
  const entriesOf = async (target) => {
    const entries = await new ContentsStore(target).scanAllBuckets('', (entry) => entry)
    return entries
      .map(({ rest, value }) => `${rest}=${Buffer.from(value).toString('latin1')}`)
      .filter((entry) => !/^catalog:\d+=$/.test(entry))
  }
  let rebuilds = 0
  const expectSameAsRebuilt = async () => {
    const fresh = map.space(`fresh-${++rebuilds}`)
    await update(KEY, fresh)
    expect(await entriesOf(space)).toEqual(await entriesOf(fresh))
  }

  /** Indexes the pending changes on a node that dies after `writes` writes, and then sweeps. */
  const crashAfter = async (writes: number) => {
    let remaining = writes
    const dying = {
      get: (...key) => space.get(...key),
      peek: (...key) => space.peek(...key),
      scan: (...scan) => space.scan(...scan),
      write: async (...write) =>
        remaining-- > 0
          ? space.write(...write)
          : { ok: false, error: { kind: 'unavailable', reason: 'dead' } },
    }
    const updater = new SearchUpdater({ ...opened, space: dying, serverId: 'dying', jars })
    for (const request of pending.take(10, 'oldest')) await updater.update(request)
    opened.pass(1)
    await sweep()
  }
  return {
    ...opened,
    space,
    sweep,
    catchUp,
    losePending,
    deploy,
    removeBuild,
    records,
    indexAsReleased,
    expectSameAsRebuilt,
    crashAfter,
  }
}

test(
  'after any changes to a long SNAPSHOT both indexes equal a rebuild',
  async () => {
    const step = fc.record({
      change: fc.constantFrom(
        ...['deploy', 'deploy', 'deploy', 'deploy many', 'attach', 'literal'],
        ...['delete', 'delete', 'prune', 'delete all', 'quarantine', 'restore'],
      ),
      age: fc.oneof(fc.nat(1), fc.nat(LONG)),
      name: fc.constantFrom('A', 'B', 'C'),
      needs: fc.subarray(['x:y:1', 'x:z:2']),
      indexing: fc.constantFrom('now', 'now', 'now', 'now', 'later', 'lost', 'crash'),
      writes: fc.nat(2),
    })
    const check = async (steps) => {
      const index = await openIndex()
      const { store, put, deploy, removeBuild } = index
      let last = LONG + 2
      for (const build of range(1, last)) await deploy(build)
      await index.catchUp()
      for (const { change, age, name, needs, indexing, writes } of steps) {
        const build = last - age
        if (change === 'deploy') await deploy(++last, { name, needs })
        if (change === 'deploy many') for (const _ of range(1, 12)) await deploy(++last)
        if (change === 'attach') await put(`${stemOf(build)}-notes.txt`, name)
        if (change === 'literal') await put(`com/acme/app/${VERSION}/app-${VERSION}.txt`, name)
        if (change === 'delete') await removeBuild(build)
        if (change === 'prune') for (const old of range(1, last - LONG)) await removeBuild(old)
        if (change === 'delete all') await index.remove(`com/acme/app/${VERSION}`)
        if (change === 'restore') {
          await index.trash.restore([() => true], { entryPoint: 'restore', name }, () => {})
        }
        if (change === 'quarantine') {
          const place = {
            partitionKey: partitionKeyOf('r', KEY.artifactDirectory),
            path: `${stemOf(build)}.jar`,
          }
          await store.changeFile(place, (it) => ({
            ...it,
            mismatched: it.mismatched[0] ? [] : ['sha1'],
          }))
        }
        if (indexing === 'later') continue
        if (indexing === 'now') await index.catchUp()
        if (indexing === 'crash') await index.crashAfter(writes)
        if (indexing === 'lost') await index.sweep()
        await index.expectSameAsRebuilt()
      }
      await index.close()
    }
    const steps = fc.array(step, { minLength: 8, maxLength: 12 })
    await fc.assert(fc.property(steps, check), { numRuns: rounds(8, 40) })
  },
  rounds(120_000, 1_800_000),
)

test('indexing a deploy and a deletion costs the same after 40 and after 400 builds', async () => {
  const index = await openIndex()
  onTestFinished(index.close)
  const cost = { reads: 0, writtenBytes: 0 }
  for (const space of [index.store.artifacts, index.space]) {
    const { get, scan, write } = space
    space.get = (...key) => {
      cost.reads += 1
      return get.apply(space, key)
    }
    space.scan = async (...scanned) => {
      const page = await scan.apply(space, scanned)
      cost.reads += page.value.entries.length
      return page
    }
    space.write = (partitionKey, operations, options) => {
      for (const { sortKey, value = [] } of operations) {
        cost.writtenBytes += sortKey.length + value.length
      }
      return write.call(space, partitionKey, operations, options)
    }
  }
  const deployModules = async (build: number) => {
    await index.deploy(build, { artifactId: 'parent' })
    await index.deploy(build, { artifactId: 'lib' })
    const parent = `com.acme:parent:${VERSION}`
    await index.deploy(build, { parent, needs: [`com.acme:lib:${VERSION}`] })
  }
  const costOfBuildAfter = async (first: number, last: number) => {
    for (const build of range(first, last)) await deployModules(build)
    await index.catchUp()
    await deployModules(last + 1)
    await index.removeBuild(first)
    Object.assign(cost, { reads: 0, writtenBytes: 0 })
    await index.catchUp()
    return { ...cost }
  }
  const early = await costOfBuildAfter(1, 40)
  const late = await costOfBuildAfter(42, 400)
  expect(late.reads).toBeLessThanOrEqual(early.reads)
  expect(late.writtenBytes).toBeLessThan(1.05 * early.writtenBytes)
  const [oldest] = await index.records()
  const postings = scanPostings(index.space, `${checksumTerm(oldest.sums.sha1)}:`)
  const found = (await Array.fromAsync(postings)).map(({ value }) => value)
  expect(found).toContainEqual(expect.objectContaining({ ...KEY, detail: VERSION }))
}, 120_000)

test('the newest files include builds that are not indexed yet, and no deleted build', async () => {
  const index = await openIndex()
  onTestFinished(index.close)
  const pathsOfNewest = async () =>
    (await readNewestFiles(index, KEY, VERSION)).value.map(({ place }) => place.path)
  for (const build of range(1, LONG)) await index.deploy(build)
  await index.catchUp()
  await index.deploy(LONG + 1)
  expect(await pathsOfNewest()).toHaveLength(4)
  expect(await pathsOfNewest()).toContain(`${stemOf(LONG + 1)}.pom`)
  for (const build of [LONG, LONG + 1]) await index.removeBuild(build)
  expect((await pathsOfNewest()).at(-1)).toBe(`${stemOf(LONG - 1)}.pom`)
})

test.each([
  ['the next deploy', (index) => index.deploy(LONG + 5).then(index.catchUp)],
  ['a sweep', (index) => index.sweep()],
  [
    'a sweep after its deletion',
    (index) => index.remove(`com/acme/app/${VERSION}`).then(index.catchUp).then(index.sweep),
  ],
])('%s repairs a long SNAPSHOT that a 0.6.0 node has indexed', async (_, repair) => {
  const index = await openIndex()
  onTestFinished(index.close)
  for (const build of range(1, LONG + 2)) await index.deploy(build)
  await index.catchUp()
  for (const build of [1, 2]) {
    await index.removeBuild(build)
    await index.deploy(LONG + 2 + build)
    await index.indexAsReleased()
  }
  index.losePending()
  await repair(index)
  await index.expectSameAsRebuilt()
})
