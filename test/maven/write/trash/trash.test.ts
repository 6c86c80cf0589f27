import { describe, expect, test } from 'vitest'
import { large, openLifecycle } from '../../lifecycle-fixture.ts'

const APP = 'com.acme:app:1.0'
const namesIn = ({ items }) => items.map(({ name }) => name)

test('a deleted version comes back with its bytes, as a final release', async () => {
  const { deploy, admin, jar, versions, put } = await openLifecycle()
  await deploy(APP, { jar: large('a'), more: ['-sources.jar'] })
  expect(await admin('delete', { target: APP })).toMatchObject({ repository: 'r', files: 3 })
  expect([await jar(APP), await versions('com.acme:app')]).toEqual(['not-found', []])
  expect((await admin('trash', {})).items).toMatchObject([{ name: APP, files: 3, by: 'alice' }])

  expect(await admin('restore', { target: APP })).toMatchObject({ items: 1, files: 3 })
  expect([await jar(APP), await versions('com.acme:app')]).toEqual([large('a'), ['1.0']])
  expect(await put('com/acme/app/1.0/app-1.0.jar', 'other')).toBe('exists')
  expect((await admin('trash', {})).total).toEqual({ items: 0, files: 0, bytes: 0 })
})

test('a search finds any part of a name, and a purge only whole names', async () => {
  const { deploy, admin } = await openLifecycle()
  for (const target of [APP, 'com.acme:app-core:2']) {
    await deploy(target)
    await admin('delete', { target })
  }
  const find = async (text) => namesIn(await admin('trash', { text })).sort()
  for (const text of ['1.0', 'ACME:app:', 'com/acme/app/']) expect(await find(text)).toEqual([APP])
  expect(await find('com.acme:ap')).toHaveLength(2)
  expect(await admin('purge', { target: 'com.acme:app' })).toMatchObject({ items: 1 })
  expect(await find('com.acme:app')).toEqual(['com.acme:app-core:2'])
})

test('a version of more files than one write holds goes and comes back whole', async () => {
  const { deploy, admin, get } = await openLifecycle()
  const more = Array.from({ length: 40 }, (_, index) => `-c${index}.jar`)
  await deploy(APP, { more })
  expect(await admin('delete', { target: APP })).toMatchObject({ files: 42 })
  expect(await admin('restore', { target: APP })).toMatchObject({ files: 42 })
  for (const ending of more) {
    expect(await get(`com/acme/app/1.0/app-1.0${ending}`)).toBe(`${ending} of ${APP}`)
  }
})

test('the path can be deployed again at once, and a restore does not overwrite that', async () => {
  const { deploy, admin, jar } = await openLifecycle()
  await deploy(APP, { jar: 'first' })
  const { deletion } = await admin('delete', { target: APP })
  await deploy(APP, { jar: 'second' })
  expect(await admin('restore', { target: APP })).toMatchObject({ kind: 'exists' })
  expect(await jar(APP)).toBe('second')
  await admin('delete', { target: APP })
  expect(await admin('restore', { deletion })).toMatchObject({ items: 1 })
  expect(await jar(APP)).toBe('first')
})

test('restoring a group undoes its last deletion, not the versions deleted before', async () => {
  const { deploy, admin, versions } = await openLifecycle()
  for (const name of [APP, 'com.acme:app:2.0', 'com.acme.sub:lib:1.0']) await deploy(name)
  await admin('delete', { target: APP })
  await admin('delete', { target: 'com.acme' })
  expect(await admin('restore', { target: 'com.acme' })).toMatchObject({
    items: 2,
    hasEarlier: true,
  })
  expect(await versions('com.acme:app')).toEqual(['2.0'])
  expect(await versions('com.acme.sub:lib')).toEqual(['1.0'])
})

test('an artifact goes with the other files of its versions, but not the groups below it', async () => {
  const { deploy, admin, put, get, jar } = await openLifecycle()
  for (const name of [APP, 'com.acme.app:lib:1.0']) await deploy(name)
  await put('com/acme/app/1.0/NOTICE.txt', 'notice')
  expect(await admin('delete', { target: 'com.acme:app:lib' })).toMatchObject({ kind: 'not-found' })
  expect(await admin('delete', { target: 'com.acme:app' })).toMatchObject({ files: 3 })
  expect(await jar('com.acme.app:lib:1.0')).toBe('jar of com.acme.app:lib:1.0')
  await admin('delete', { target: 'com.acme.app:lib' })
  expect(await admin('restore', { target: 'com.acme:app' })).toMatchObject({ files: 3 })
  expect(await get('com/acme/app/1.0/NOTICE.txt')).toBe('notice')
  expect(namesIn(await admin('trash', {}))).toEqual(['com.acme.app:lib:1.0'])
})

test('a restored plugin has its prefix again', async () => {
  const { deploy, admin, put, get } = await openLifecycle()
  await deploy('com.acme:x-plugin:1.0')
  const plugin = '<plugin><prefix>x</prefix><artifactId>x-plugin</artifactId></plugin>'
  await put('com/acme/maven-metadata.xml', `<metadata><plugins>${plugin}</plugins></metadata>`)
  await admin('delete', { target: 'com.acme:x-plugin' })
  expect(await get('com/acme/maven-metadata.xml')).toBe('not-found')
  await admin('restore', { target: 'com.acme:x-plugin' })
  expect(await get('com/acme/maven-metadata.xml')).toContain('<prefix>x</prefix>')
})

test('bytes stay while they are in the trash, and go when they are purged', async () => {
  const { deploy, admin, hasBlob } = await openLifecycle()
  await deploy(APP, { jar: large('a') })
  await deploy('com.acme:app:2.0', { jar: large('b') })
  await admin('delete', { target: APP })
  await admin('delete', { target: 'com.acme:app:2.0', purge: true })
  expect([await hasBlob(large('a')), await hasBlob(large('b'))]).toEqual([true, false])
  expect(namesIn(await admin('trash', {}))).toEqual([APP])
  expect(await admin('purge', {})).toMatchObject({ kind: 'invalid' })
  expect(await admin('purge', { all: true })).toMatchObject({ items: 1 })
  expect(await hasBlob(large('a'))).toBe(false)
})

test('of a restore and a purge at the same time one wins, and no file loses its bytes', async () => {
  const { deploy, admin, jar, hasBlob } = await openLifecycle()
  for (const order of [
    ['restore', 'purge'],
    ['purge', 'restore'],
  ]) {
    await deploy(APP, { jar: large('a') })
    await admin('delete', { target: APP })
    await Promise.all(order.map((method) => admin(method, { target: APP })))
    const isBack = (await jar(APP)) === large('a')
    expect(await hasBlob(large('a'))).toBe(isBack)
  }
})

test('of two deletes at the same time only one is in the trash, and is restored', async () => {
  const { deploy, admin, jar } = await openLifecycle()
  await deploy(APP)
  await Promise.all([admin('delete', { target: APP }), admin('delete', { target: APP })])
  expect(namesIn(await admin('trash', {}))).toEqual([APP])
  expect(await admin('restore', { target: APP })).toMatchObject({ items: 1 })
  expect(await jar(APP)).toBe(`jar of ${APP}`)
})

test('a delete refuses to choose between two repositories', async () => {
  const { deploy, admin, jar } = await openLifecycle()
  for (const to of ['r', 'staging']) await deploy(APP, { to })
  expect((await admin('delete', { target: APP })).detail).toContain('r and staging')
  await admin('delete', { target: APP, repository: 'staging' })
  expect([await jar(APP), await jar(APP, 'staging')]).toEqual([`jar of ${APP}`, 'not-found'])
})

test.each([
  '',
  '/',
  '.',
  'com..acme',
  'com/../x',
  'com.acme:',
  ':app',
  'a:b:',
  'a:b:..',
  'a:b:[1,2)',
])('a delete of "%s", as from an empty variable, takes nothing', async (target) => {
  const { admin } = await openLifecycle()
  expect(await admin('delete', { target })).toMatchObject({ kind: 'invalid' })
})

test("nobody sees, restores, purges or deletes another team's artifacts", async () => {
  const { deploy, admin } = await openLifecycle()
  for (const name of [APP, 'com.acme:app:2.0', 'com.acme.app:lib:1.0']) await deploy(name)
  await admin('delete', { target: APP })
  const team = [{ action: 'delete', groupId: 'com.acme.app' }]
  for (const target of ['com.acme:app:2.0', 'com/acme/app/2.0', 'com/acme/app', 'com.acme']) {
    const refused = await admin('delete', { target, repository: 'r' }, team)
    expect(refused, target).toMatchObject({ kind: 'forbidden' })
  }
  await admin('delete', { target: 'com.acme.app:lib:1.0' }, team)
  expect(namesIn(await admin('trash', {}, team))).toEqual(['com.acme.app:lib:1.0'])
  expect(await admin('restore', { target: APP }, team)).toMatchObject({ kind: 'not-found' })
  expect(await admin('purge', { all: true }, team)).toMatchObject({ items: 1 })
  expect(namesIn(await admin('trash', {}))).toEqual([APP])
})

test('a delete without a repository fails if its permission check cannot read the store', async () => {
  const { admin, put, store } = await openLifecycle()
  await put('com/acme/site/index.html', 'page')
  const permissions = [{ action: 'delete', groupId: 'com.acme.site' }]
  const remove = () => admin('delete', { target: 'com/acme/site' }, permissions)
  const { scan } = store.artifacts
  store.artifacts.scan = async () => ({ ok: false, error: { kind: 'unavailable', reason: 'dead' } })
  expect(await remove()).toMatchObject({ kind: 'unavailable' })
  store.artifacts.scan = scan
  expect(await remove()).toMatchObject({ repository: 'r', files: 1 })
})

describe('the group com.acme.shop and the artifact com.acme:shop', () => {
  const target = 'com.acme.shop'
  const NOTICE = 'com/acme/shop/1.0/docs/NOTICE.txt'
  const IN_GROUP = ['com.acme.shop.v2:web:1.0', 'com.acme.shop:api:1.0', 'com/acme/shop/site']

  async function openBoth() {
    const opened = await openLifecycle()
    for (const name of ['com.acme:shop:1.0', ...IN_GROUP.slice(0, 2)]) await opened.deploy(name)
    for (const path of [NOTICE, 'com/acme/shop/site/index.html']) await opened.put(path, 'text')
    const inTrash = async (filter = {}) =>
      (await opened.admin('trash', filter)).items.map(({ name }) => name).sort()
    return { ...opened, inTrash }
  }

  test('a delete of the group leaves the artifact, and needs no permission on it', async () => {
    const { admin, inTrash, get } = await openBoth()
    expect((await admin('delete', { target, dryRun: true })).preview.total).toBe(3)
    await admin('delete', { target }, [{ action: 'delete', groupId: target }])
    expect(await inTrash()).toEqual(IN_GROUP)
    expect(await get(NOTICE)).toBe('text')
    for (const input of [{ target }, { target, repository: 'r' }]) {
      expect(await admin('delete', input)).toMatchObject({ kind: 'not-found' })
    }
    expect((await admin('delete', { target })).detail).toContain('the artifact com.acme:shop')
  })

  test('a version without a number is not taken for a subgroup', async () => {
    const { admin, deploy, put } = await openLifecycle()
    await deploy('com.acme:shop:Final')
    await put('com/acme/shop/Final/NOTICE.txt', 'text')
    for (const group of [target, `${target}.Final`]) {
      const input = { target: group, repository: 'r' }
      expect(await admin('delete', input)).toMatchObject({ kind: 'not-found' })
    }
  })

  test.each(['restore', 'purge'])('%s of the group leaves the artifact', async (method) => {
    const { admin, inTrash } = await openBoth()
    await admin('delete', { target: 'com/acme/shop/' })
    expect(await inTrash({ target })).toEqual(IN_GROUP)
    await admin(method, { target })
    expect(await inTrash()).toEqual(['com.acme:shop:1.0', 'com/acme/shop/1.0/docs'])
  })
})
