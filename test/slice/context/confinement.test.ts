import { afterEach, beforeEach, expect, test } from 'vitest'
import { isBackedUp } from '../../../src/node/backup/control-keys.ts'
import { contextOf } from '../../../src/platform/launch/slice-context.driver.ts'
import { blobOf, inPieces, readAll } from '../../support/conformance/blob-store.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { ContextNode, newWrite, putValue } from './fixture.ts'

const MISSING = { ok: false, error: { kind: 'missing' } }

let node: ContextNode
beforeEach(async () => {
  node = await ContextNode.open()
})
afterEach(() => node.close())

test("a service's spaces are apart from the node's and from those of other services", async () => {
  const spaces = [
    node.inside.map.space('artifacts'),
    node.client('flags').map.space('artifacts'),
    node.client('a-b').map.space('c'),
    node.client('a').map.space('b-c'),
  ]
  for (const [index, space] of spaces.entries()) await putValue(space, 'k', `${index}`)
  const found = await Promise.all(spaces.map((space) => space.get('p', 'k')))
  expect(found.map(({ value }) => `${Buffer.from(value.value)}`)).toEqual(['0', '1', '2', '3'])
})

test('a service sees only its own keys of the control state', async () => {
  const { control } = node.client('flags')
  const watch = control.watch('')[Symbol.asyncIterator]()
  const put = (store, value) => store.write([{ kind: 'put', key: 'tokens/a', value }], newWrite())
  await put(node.inside.control, 'of the node')
  await put(node.client('flags-2').control, 'of another')
  expect(await control.list('')).toEqual({ ok: true, value: [] })
  await put(control, 'own')
  expect((await watch.next()).value).toEqual({ key: 'tokens/a', value: 'own', revision: 3 })
  const all = (await node.inside.control.list('')).value
  expect(Object.fromEntries(all.map(({ key, value }) => [key, value]))).toEqual({
    'service/flags-2/tokens/a': 'of another',
    'service/flags/tokens/a': 'own',
    'tokens/a': 'of the node',
  })
})

test("backups have a service's control keys, but for those that name nodes", () => {
  expect(['service/flags/a', 'service/flags/nodes/a'].map(isBackedUp)).toEqual([true, false])
})

test('a service cannot fill the control state, and can always delete', async () => {
  const { control } = node.client()
  const value = 'v'.repeat(60_000)
  const put = (index) => control.write([{ kind: 'put', key: `${index}`, value }], newWrite())
  const written = await Promise.all(Array.from({ length: 30 }, (_, index) => put(index)))
  expect(written.filter(({ ok }) => ok)).toHaveLength(17)
  expect(await put(99)).toMatchObject({ error: { reason: expect.stringContaining('delete keys') } })
  expect(await put(0)).toMatchObject({ ok: true })
  await control.write([{ kind: 'delete', key: '0' }], newWrite())
  expect(await put(99)).toMatchObject({ ok: true })
})

test('the blobs of others are missing, until the service has put the same bytes', async () => {
  const { bytes, digest } = blobOf(1, 100_000)
  const { blobs } = node.client('flags')
  const artifact = (await node.inside.blobs.put(inPieces(bytes, 50_000))).value
  await node.client('other').blobs.put(inPieces(bytes, 50_000))
  for (const method of ['get', 'stat', 'retain'])
    expect(await blobs[method](digest)).toEqual(MISSING)
  await blobs.release(digest, artifact.reference)
  expect((await node.inside.blobs.references(digest)).value).toContain(artifact.reference)

  const own = (await blobs.put(inPieces(bytes, 50_000))).value
  expect((await readAll(blobs, digest)).equals(bytes)).toBe(true)
  await blobs.release(digest, own.reference)
  expect(await blobs.get(digest)).toEqual(MISSING)
  expect((await readAll(node.inside.blobs, digest)).equals(bytes)).toBe(true)
})

test('the node gives a connection only to a service', async () => {
  const statusFor = async (headers) =>
    (await sendRequest(`${node.url}/context/`, { headers })).status
  const upgrade = { Connection: 'Upgrade', Upgrade: 'aether-context/1' }
  expect(await statusFor(upgrade)).toBe(401)
  expect(await statusFor({ ...upgrade, Authorization: 'Bearer shop' })).toBe(403)
  expect(await statusFor({ Authorization: 'Bearer service.flags' })).toBe(426)
})

test('an application is told what is only for services, and can copy its context', () => {
  const context = contextOf({ identity: { name: 'shop' }, configuration: {} }, undefined)
  expect(() => context.blobs).toThrow('context.blobs is only available to services')
  expect(() => context.map.space('a')).toThrow('context.map.space is only available to services')
  expect({ ...context }.identity).toEqual({ name: 'shop' })
})
