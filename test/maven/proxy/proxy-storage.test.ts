import { hash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { file, openProxy } from './proxy-fixture.ts'

const KIB = 1_024
const url = 'https://upstream.example/maven2'
const limited = (storageBytesMax: number) => ({ central: proxySettings({ url, storageBytesMax }) })

let proxy: Awaited<ReturnType<typeof openProxy>>

beforeEach(async () => {
  proxy = await openProxy(limited(100 * KIB))
})
afterEach(() => proxy.close())

function jarOf(name: string): string {
  return `org/lib/${name}/1.0/${name}-1.0.jar`
}

async function fetchJars(...names: readonly string[]): Promise<void> {
  for (const name of names) {
    proxy.remotes.answer(jarOf(name), file(name.repeat(30 * KIB)))
    expect(await proxy.get(jarOf(name))).toHaveLength(30 * KIB * name.length)
    proxy.pass(1)
  }
  await proxy.note()
}

async function isHere(path: string): Promise<boolean> {
  proxy.asked()
  await proxy.get(path)
  return proxy.asked().length === 0
}

test('counts what each remote repository keeps, and what was of use', async () => {
  await fetchJars('a', 'b')
  await proxy.get(jarOf('a'))
  proxy.remotes.answer(jarOf('c'), { status: 500 })
  await proxy.get(jarOf('c'))
  proxy.restart()
  expect(await proxy.status()).toMatchObject([{ stored: { files: 2, bytes: 60 * KIB } }])
})

test('tells how requests to a remote fare', async () => {
  await fetchJars('a', 'b')
  await proxy.get(jarOf('a'))
  const [good] = await proxy.status()
  expect(good).toMatchObject({ name: 'central', url, state: 'ok', hits: 1, misses: 2, errors: [] })
  expect(good?.requests).toEqual({ taken: 2 })
  proxy.remotes.answer(jarOf('c'), { status: 500 })
  for (const name of 'ab') proxy.remotes.answer(jarOf(name), { status: 500 })
  for (let i = 0; i < 2; i++) await proxy.get(jarOf('c'))
  const [bad] = await proxy.status()
  expect(bad).toMatchObject({ state: 'blocked', requests: { taken: 2, failed: 4 } })
  expect(bad?.waitMs).toBeGreaterThan(0)
  expect(bad?.errors[0]?.reason).toContain(`${jarOf('c')}: it answers 500`)
  proxy.restart({ central: { ...proxySettings({ url }), offline: true } })
  expect((await proxy.status())[0]).toMatchObject({ state: 'offline' })
})

test('evicts what was not used for the longest time, and never what was deployed', async () => {
  const own = 'com/acme/app/1.0/app-1.0.jar'
  await proxy.put(own, 'x'.repeat(50 * KIB))
  await fetchJars('a', 'b', 'c')
  proxy.pass(24 * 60)
  expect(await isHere(jarOf('a'))).toBe(true)
  await proxy.note()
  await fetchJars('d')
  expect(await proxy.status()).toMatchObject([{ stored: { files: 3, bytes: 90 * KIB } }])
  expect(await isHere(jarOf('a'))).toBe(true)
  expect(await isHere(jarOf('c'))).toBe(true)
  expect(await isHere(own)).toBe(true)
  expect(await isHere(jarOf('b'))).toBe(false)
  const audited = { action: 'evict', subject: 'copies in central', detail: '1 file, 30 KB' }
  expect(proxy.events).toContainEqual(expect.objectContaining(audited))
})

test('refuses a release that has changed at its server since it was evicted', async () => {
  await fetchJars('a', 'b', 'c', 'd')
  proxy.remotes.answer(jarOf('a'), file('another'))
  expect(await proxy.get(jarOf('a'))).toBe('withheld')
  proxy.remotes.answer(jarOf('a'), { body: 'a'.repeat(30 * KIB), headers: {} })
  expect(await proxy.get(jarOf('a'))).toBe('unavailable')
  proxy.pass(60)
  proxy.remotes.answer(jarOf('a'), file('a'.repeat(30 * KIB)))
  expect(await proxy.get(jarOf('a'))).toHaveLength(30 * KIB)
})

test('evicts nothing of an offline repository, which could not get it back', async () => {
  await fetchJars('a', 'b')
  proxy.restart({ central: { ...proxySettings({ url, storageBytesMax: 1 }), offline: true } })
  await proxy.get(jarOf('a'))
  await proxy.note()
  expect(await isHere(jarOf('b'))).toBe(true)
})

test('a release that has changed since it was evicted is not served on a full disk', async () => {
  await fetchJars('a', 'b', 'c', 'd')
  const changed = 'x'.repeat(900_000)
  proxy.remotes.answer(jarOf('a'), { body: changed })
  proxy.remotes.answer(`${jarOf('a')}.sha1`, { body: hash('sha1', changed) })
  proxy.disk.capacityBytes = 0
  expect((await proxy.get(jarOf('a'))).slice(0, 10)).toBe('cut')
})

test('a mutable file has the checksum of what is served, during and after a full disk', async () => {
  const path = 'notes.txt'
  const { capacityBytes } = proxy.disk
  const expectServed = async (upstream: string, served: string) => {
    proxy.pass(48 * 60)
    proxy.remotes.answer(path, file(upstream))
    expect(await proxy.get(path)).toBe(served)
    expect(await proxy.get(`${path}.sha1`)).toBe(hash('sha1', served))
  }
  proxy.disk.capacityBytes = 0
  await expectServed('one', 'one')
  // The file reaches the client before its write fails.
  expect(await proxy.why(path)).toBeDefined()
  proxy.disk.capacityBytes = capacityBytes
  await expectServed('two', 'two')
  proxy.disk.capacityBytes = 0
  await expectServed('three', 'two')
})
