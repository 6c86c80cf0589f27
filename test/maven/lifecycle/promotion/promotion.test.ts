import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { large, openLifecycle } from '../../lifecycle-fixture.ts'

const APP = 'com.acme:app:1.0'
const to = 'staging'
const promote = (artifact, more = {}) => ({ artifact, from: 'staging', to: 'r', ...more })
const namesIn = ({ artifacts }) => artifacts.map(({ artifact }) => artifact)

/** The file names of each write to `r`. */
function watchWrites(store) {
  const writes = []
  const before = store.onWritten
  store.onWritten = (partitionKey, operations, written) => {
    before(partitionKey, operations, written)
    const keys = operations.filter(({ kind }) => kind === 'put').map(({ sortKey }) => sortKey)
    const names = keys
      .filter((key) => !/^(body|event):/.test(key))
      .map((key) => key.split('/').at(-1))
    if (partitionKey.startsWith('r/')) writes.push(names)
  }
  return writes
}

test('a version appears in one write, final, and shares its bytes until both are gone', async () => {
  const { deploy, admin, jar, put, store, hasBlob, events } = await openLifecycle()
  await deploy(APP, { to, jar: large('a'), more: ['-sources.jar'] })
  const writes = watchWrites(store)
  expect((await admin('promote', promote(APP))).artifacts).toMatchObject([
    { files: 3, isNew: true },
  ])
  expect(writes).toEqual([['app-1.0.pom', 'app-1.0.jar', 'app-1.0-sources.jar', 'complete:1.0']])
  expect(await put('com/acme/app/1.0/app-1.0.jar', 'other')).toBe('exists')
  expect((await admin('promote', promote(APP))).artifacts).toMatchObject([{ isNew: false }])
  expect(events.filter(({ action }) => action === 'promote')).toHaveLength(1)
  await admin('delete', { target: APP, repository: 'staging', purge: true })
  expect(await jar(APP)).toBe(large('a'))
  await admin('delete', { target: APP, purge: true })
  expect(await hasBlob(large('a'))).toBe(false)
})

test('of a version with very many files, the POM and the main file come last', async () => {
  const { deploy, admin, put, get, store } = await openLifecycle()
  await deploy(APP, { to, more: Array.from({ length: 40 }, (_, index) => `-c${index}.jar`) })
  await put('com/acme/app/1.0/NOTICE.txt', 'notice', to)
  const writes = watchWrites(store)
  await admin('promote', promote(APP))
  expect(writes.flat()).toHaveLength(44)
  expect(writes.at(-1)).toEqual(expect.arrayContaining(['app-1.0.pom', 'app-1.0.jar']))
  expect(await get('com/acme/app/1.0/NOTICE.txt')).toBe('notice')
})

test('two promotions at the same time both succeed, and leak no reference', async () => {
  const { deploy, admin, hasBlob } = await openLifecycle()
  await deploy(APP, { to, jar: large('a') })
  const both = await Promise.all([1, 2].map(() => admin('promote', promote(APP))))
  expect(both.map(namesIn)).toEqual([[APP], [APP]])
  for (const repository of ['r', to])
    await admin('delete', { target: APP, repository, purge: true })
  expect(await hasBlob(large('a'))).toBe(false)
})

const WITHOUT_OLD_PARENT = { allowMissingDependencies: true }

async function openBuild(settings) {
  const opened = await openLifecycle(settings)
  const childOf = (artifactId, version = '1.0') =>
    `<parent><groupId>com.acme</groupId><artifactId>${artifactId}</artifactId><version>${version}</version></parent>`
  const poms = {
    'com.acme:shop-api:1.0': childOf('shop-parent'),
    'com.acme:shop-parent:1.0': '<packaging>pom</packaging>',
    'com.acme.web:front:1.0': childOf('shop-api', '${revision}'),
    'com.acme:billing:1.0': childOf('shop-parent', '0.9'),
    'com.acme:shop-api:2.0': childOf('shop-parent', '2.0'),
  }
  for (const [name, pom] of Object.entries(poms)) {
    await opened.deploy(name, { to, pom, by: name.includes('billing') ? 'billing' : 'ci' })
  }
  return opened
}

test('the modules of a build are found by their parents, or by a pattern', async () => {
  const { admin, versions } = await openBuild()
  const planned = async (...given) => namesIn(await admin('promote', promote(...given)))
  const shop = ['com.acme:shop-parent:1.0', 'com.acme:shop-api:1.0']
  expect(await planned('com.acme:shop-*:1.0', { dryRun: true })).toEqual(shop)
  expect(await planned('com.acme:*:1.0', { dryRun: true, ...WITHOUT_OLD_PARENT })).toHaveLength(4)
  expect(await versions('com.acme:shop-api')).toEqual([])
  expect(await planned(shop[0], { modules: true })).toEqual([...shop, 'com.acme.web:front:1.0'])
  expect(await versions('com.acme:shop-api')).toEqual(['1.0'])
})

async function quarantine({ put }) {
  const path = 'com/acme/billing/1.0/billing-1.0-late.jar'
  await put(`${path}.md5`, hash('md5', 'other bytes'), to)
  await put(path, 'late', to)
}

test.each([
  ['exists', ({ deploy }) => deploy('com.acme.web:front:1.0', { jar: 'other bytes' })],
  ['policy', ({ block }) => block('com.acme.web:front')],
  ['policy', ({ put }) => put('com/acme/x/1.0/x-1.0.jar', 'no POM', to)],
  ['policy', quarantine],
  ['policy', () => {}, { quota: 300 }],
  ['policy', () => {}, { versions: 'snapshot' }],
])('one module that is refused stops all of them (%s, %#)', async (kind, spoil, settings) => {
  const opened = await openBuild(settings)
  await spoil(opened)
  expect(
    await opened.admin('promote', promote('com.acme:*:1.0', WITHOUT_OLD_PARENT)),
  ).toMatchObject({ kind })
  expect(await opened.versions('com.acme:shop-parent')).toEqual([])
})

test.each([
  ['same', 'hides it because a checksum did not match'],
  ['other', 'with different content'],
])('a quarantined file with the %s bytes at the destination is named', async (bytes, reason) => {
  const { deploy, admin, put } = await openLifecycle()
  await deploy(APP, { to, jar: 'same' })
  const path = 'com/acme/app/1.0/app-1.0.jar'
  await put(`${path}.md5`, hash('md5', 'wrong'))
  await put(path, bytes)
  expect(await admin('promote', promote(APP))).toMatchObject({
    kind: 'exists',
    detail: expect.stringContaining(reason),
  })
})

test('it takes the right to read at the source and to deploy at the destination', async () => {
  const { deploy, admin } = await openLifecycle()
  await deploy(APP, { to })
  const read = { action: 'read', repository: 'staging', groupId: 'com.acme' }
  const write = { action: 'deploy', repository: 'r', groupId: 'com.acme' }
  for (const permissions of [[read], [write], [read, { ...write, groupId: 'com.acme.app' }]]) {
    expect(await admin('promote', promote(APP), permissions)).toMatchObject({ kind: 'forbidden' })
  }
  expect(namesIn(await admin('promote', promote(APP), [read, write]))).toEqual([APP])
})
