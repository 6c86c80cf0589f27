import { expect, test } from 'vitest'
import { SCAN_LIMIT_MAX } from '../../../src/base/port.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { listDirectory } from '../../../src/maven/read/listing.ts'
import { openRepository } from '../fixture.ts'

const READER = { name: 'ci', isAnonymous: false, may: () => true }

test('looks into a thousand directories at most, some at a time, and lists the others as they are', async () => {
  const { repository, store, facts, tree, reader, policy, close } = await openRepository('release')
  const names = Array.from({ length: 1_100 }, (_, i) => `${10_000 + i}`)
  await Promise.all(names.map((name) => tree.add(repository.name, `group/${name}`)))
  const scan = store.artifacts.scan.bind(store.artifacts)
  let scans = 0
  let underWay = 0
  let most = 0
  store.artifacts.scan = async (...range) => {
    scans++
    most = Math.max(most, ++underWay)
    const page = await scan(...range)
    underWay--
    return page
  }
  const children = await listDirectory(
    { store, facts, tree, reader, policy },
    repository,
    'group',
    READER,
  )
  const others = names.slice(1_000).map((name) => ({ name, isDirectory: true }))
  expect(children).toEqual({ ok: true, value: others })
  expect(scans).toBeLessThan(1_010)
  expect(most).toBe(16)
  await close()
})

test('lists a directory of several pages while files come into it', async () => {
  const { repository, store, facts, tree, reader, policy, put, close } =
    await openRepository('release')
  const names = Array.from({ length: SCAN_LIMIT_MAX + 1 }, (_, i) => `${10_000 + i}.txt`)
  await Promise.all(names.map((name) => put(`notes/${name}`, name)))
  const scan = store.artifacts.scan.bind(store.artifacts)
  store.artifacts.scan = async (...range) => {
    const page = await scan(...range)
    const operation = { kind: 'put', sortKey: 'body:new', value: new Uint8Array() } as const
    await store.write(store.artifacts, 'r/notes', [operation])
    return page
  }
  const children = await listDirectory(
    { store, facts, tree, reader, policy },
    repository,
    'notes',
    READER,
  )
  const listed = children.ok ? (children.value ?? []).map(({ name }) => name) : []
  expect(listed).toEqual(expect.arrayContaining(names))
  await close()
})

test('reads little of the builds of a SNAPSHOT, and dates it by its last', async () => {
  const parts = await openRepository('snapshot')
  const { repository, store, put, pass, close } = parts
  const deploy = (version: number, build: number) =>
    put(`g/app/${version}-SNAPSHOT/app-${version}-20240102.030405-${build}.jar`, 'jar')
  await Promise.all(Array.from({ length: 600 }, (_, build) => deploy(1, build + 1)))
  await deploy(2, 1)
  pass(24 * 60)
  await deploy(1, 601)
  const list = async () => (await listDirectory(parts, repository, 'g/app', READER)).value
  // Fill the caches that builds fill, but not that of the listing.
  await parts.reader.metadata(repository, parseLayout('g/app/maven-metadata.xml'))
  await parts.facts.recent(repository.name, 'g/app', '1-SNAPSHOT')
  const scan = store.artifacts.scan.bind(store.artifacts)
  let entries = 0
  store.artifacts.scan = async (...range) => {
    const page = await scan(...range)
    entries += page.value.entries.length
    return page
  }
  const days = (await list())
    .filter(({ isDirectory }) => isDirectory)
    .map(({ name, timeMs }) => [name, new Date(timeMs).getUTCDate()])
  expect(days).toEqual([
    ['1-SNAPSHOT', 3],
    ['2-SNAPSHOT', 2],
  ])
  expect(entries).toBeLessThan(150)
  await close()
})
