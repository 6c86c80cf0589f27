import fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { UNPACKERS } from '../../../../src/maven/advisories/archive/unpackers.driver.ts'
import {
  ContentsStore,
  contentsKey,
  HOLDS,
  summaryKey,
} from '../../../../src/maven/advisories/contents/contents-store.ts'
import { updateContents } from '../../../../src/maven/advisories/contents/contents-update.ts'
import { Inventories } from '../../../../src/maven/advisories/contents/inventories.ts'
import { StoredLibraries } from '../../../../src/maven/advisories/contents/stored-libraries.ts'
import { bucketOf } from '../../../../src/maven/search/index-store.ts'
import { rounds } from '../../../support/fixture/seed.ts'
import { openRepository } from '../../fixture.ts'
import { pomOf, stemOf } from '../../search/on-nodes/fixture.ts'

const KEY = { repository: 'r', artifactDirectory: 'com/acme/app' }

async function openIndex() {
  const opened = await openRepository('any')
  const { store, map, put } = opened

  const pause = async () => {}
  const update = (name: string, request) => {
    const space = map.space(name)
    const parts = {
      store,
      space,
      tree: opened.tree,
      serverId: 'a',
      index: new ContentsStore(space),
      inventories: new Inventories(store, { ...UNPACKERS, pause }),
      libraries: () => new StoredLibraries({ ...opened, space }),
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
    const property = fc.asyncProperty(fc.array(step, { maxLength: 8 }), check)
    await fc.assert(property, { numRuns: rounds(15, 300) })
  },
  rounds(60_000, 900_000),
)

test('tells which of many libraries have a posting', async () => {
  const { deploy, update, map, close } = await openIndex()
  onTestFinished(close)
  await deploy('com.acme:app:1', ['x:lib:1', 'x:lib-more:1', 'z:last:1'])
  await update('kept', KEY)
  const asked = ['z:last', 'x:li', 'x:lib', 'x:lib-less', 'x:lib-more', 'a:first', 'zz:beyond']
  const found = await new ContentsStore(map.space('kept')).namesWithPostings(HOLDS, asked)
  expect(found.sort()).toEqual(['x:lib', 'x:lib-more', 'z:last'])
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
