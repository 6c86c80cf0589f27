import { setTimeout as sleep } from 'node:timers/promises'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { StoredPoms } from '../../../src/maven/dependencies/stored-poms.ts'
import { JarReader } from '../../../src/maven/read/jar/stored-jar.ts'
import { updateArtifact } from '../../../src/maven/search/artifact-update.ts'
import { Catalog, withLines } from '../../../src/maven/search/catalog.ts'
import { bucketOf, scanPostings, shardKey } from '../../../src/maven/search/index-store.ts'
import { BUSY } from '../../../src/maven/search/index-writer.ts'
import { PendingChanges } from '../../../src/maven/search/pending-changes.ts'
import { matchClasses, rankByWords } from '../../../src/maven/search/ranking.ts'
import { streamPages } from '../../../src/maven/store/walk.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { openRepository } from '../fixture.ts'
import { pomOf } from './on-nodes/fixture.ts'

const KEY = { repository: 'r', artifactDirectory: 'com/acme/app' }

async function openIndex() {
  const opened = await openRepository('any')
  const { store, put, map } = opened
  const partsFor = (name: string, serverId = 'a') => {
    const poms = new StoredPoms(store, () => ['r'])
    const jars = new JarReader(store, sleep)
    return { store, space: map.space(name), serverId, isHosted: true, poms, jars }
  }
  const deploy = async (version: string, classes: readonly string[], needs = ['x:y:1']) => {
    const stem = `${KEY.artifactDirectory}/${version}/app-${version}`
    const jar = await jarOf(
      undefined,
      classes.map((name) => [`com/acme/${name}.class`, version]),
    )
    await put(`${stem}.jar`, ReadableStream.from([jar]))
    await put(`${stem}.pom`, pomOf(`com.acme:app:${version}`, { needs }))
  }
  /** Without the shard, which stays when it is empty. */
  const entriesOf = async (name: string) => {
    const pages = await Array.fromAsync(
      streamPages(map.space(name), bucketOf(KEY.artifactDirectory), ''),
    )
    return pages
      .flatMap((page) => page.value)
      .map(({ sortKey, value }) => `${sortKey}=${Buffer.from(value)}`)
      .filter((entry) => !/^catalog:\d+=$/.test(entry))
  }
  return { ...opened, partsFor, deploy, entriesOf }
}

test('after any deploys and deletes the index equals one that is built from nothing', async () => {
  const step = fc.record({
    version: fc.constantFrom('1.2', '1.9', '1.10', '2'),
    classes: fc.option(fc.subarray(['A', 'B', 'C'])),
    needs: fc.subarray(['x:y:1', 'x:z:2']),
    isIndexed: fc.boolean(),
  })
  const check = async (steps) => {
    const { store, partsFor, deploy, remove, entriesOf, close } = await openIndex()
    const pending = new PendingChanges()
    store.onChanged = (partitionKey, operations) => pending.recordWrite(partitionKey, operations)
    const catchUp = async () => {
      for (const request of pending.take(1, 'oldest')) {
        expect((await updateArtifact(partsFor('kept'), request)).ok).toBe(true)
      }
    }
    for (const { version, classes, needs, isIndexed } of steps) {
      await remove(`${KEY.artifactDirectory}/${version}`)
      if (classes !== null) await deploy(version, classes, needs)
      if (isIndexed) await catchUp()
    }
    await catchUp()
    await updateArtifact(partsFor('fresh'), KEY)
    expect(await entriesOf('kept')).toEqual(await entriesOf('fresh'))
    await close()
  }
  await fc.assert(fc.property(fc.array(step, { minLength: 3 }), check), { numRuns: 12 })
})

test('another node completes the index of a writer that has died halfway', async () => {
  const { partsFor, deploy, entriesOf, pass, close } = await openIndex()
  onTestFinished(close)
  const classes = Array.from({ length: 150 }, (_, index) => `Class${index}`)
  await deploy('1', classes)
  const dying = partsFor('kept', 'dying')
  let writes = 0
  const space = {
    get: (...key) => dying.space.get(...key),
    scan: (...range) => dying.space.scan(...range),
    write: async (...write) =>
      ++writes > 1
        ? { ok: false, error: { kind: 'unavailable', reason: 'dead' } }
        : dying.space.write(...write),
  }
  expect((await updateArtifact({ ...dying, space }, KEY)).ok).toBe(false)
  expect(await updateArtifact(partsFor('kept'), KEY)).toEqual({ ok: false, error: BUSY })
  pass(1)
  await updateArtifact(partsFor('kept'), KEY)
  await updateArtifact(partsFor('fresh'), KEY)
  const entries = await entriesOf('kept')
  expect(entries.filter((entry) => entry.startsWith('class:'))).toHaveLength(150)
  expect(entries).toEqual(await entriesOf('fresh'))
})

test('a lookup reads all postings in order while its pages grow', async () => {
  const { partsFor, deploy, close } = await openIndex()
  onTestFinished(close)
  const classes = Array.from({ length: 200 }, (_, index) => `Class${index + 100}`)
  await deploy('1', classes)
  const parts = partsFor('kept')
  await updateArtifact(parts, KEY)
  const postings = await Array.fromAsync(scanPostings(parts.space, 'class:'))
  expect(postings.map(({ value }) => value.detail)).toEqual(classes.map((it) => `com.acme.${it}`))
})

test('writes nothing for an artifact that has not changed', async () => {
  const { partsFor, deploy, close } = await openIndex()
  onTestFinished(close)
  await deploy('1', ['A'])
  const parts = partsFor('kept')
  await updateArtifact(parts, KEY)
  const before = await parts.space.version(bucketOf(KEY.artifactDirectory))
  expect(await updateArtifact(parts, KEY)).toEqual({ ok: true, value: true })
  expect(await parts.space.version(bucketOf(KEY.artifactDirectory))).toEqual(before)
})

test('a full shard of the catalog gives up descriptions before artifacts', () => {
  const line = { ...KEY, latest: '1', versions: 1, files: 1, bytes: 1, updatedMs: 1, name: 'n' }
  const lines = Array(2_000).fill({ ...line, description: 'long '.repeat(50) })
  const rows = Buffer.from(withLines(undefined, KEY, lines))
    .toString()
    .split('\n')
  expect([rows.length, rows[0]]).toEqual([2_000, 'com/acme/app\tr\t1\t1\t1\t1\t1'])
})

test('a catalog line without a description does not match the digits of its time', async () => {
  const { store, partsFor, close } = await openIndex()
  onTestFinished(close)
  const { space } = partsFor('bare')
  const value = Buffer.from('com/acme/app\tr\t1\t1\t1\t1\t7')
  const put = { kind: 'put', sortKey: shardKey(KEY.artifactDirectory), value }
  await store.write(space, bucketOf(KEY.artifactDirectory), [put])
  const lines = await new Catalog(space, () => new Promise(() => {})).select(() => true)
  expect(lines.value.map((line) => rankByWords(line, ['app', '7']))).toEqual([undefined])
})

test('a class search reads the exact name before names that continue with a digit', async () => {
  const { partsFor, deploy, close } = await openIndex()
  onTestFinished(close)
  await deploy('1', ['Log', 'Log4j', 'Logger'])
  const parts = partsFor('kept')
  await updateArtifact(parts, KEY)
  const namesFor = async (limit) => {
    const wanted = { name: 'log', inPackage: '' }
    const scope = { sees: () => true }
    const found = await matchClasses(parts.space, scope, wanted, { kind: 'class', limit })
    return found.value.flatMap(({ classes }) => classes.names)
  }
  expect(await namesFor(0)).toEqual(['com.acme.Log'])
  expect(await namesFor(1)).toEqual(['com.acme.Log', 'com.acme.Log4j', 'com.acme.Logger'])
})
