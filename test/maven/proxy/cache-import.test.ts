import { hash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { CacheImport } from '../../../src/maven/proxy/cache-import.ts'
import { proxySettings, Repositories } from '../../../src/maven/repositories/repository.ts'
import { serverActor } from '../../../src/maven/write/entry-points.ts'
import { metadataOf, openProxy } from './proxy-fixture.ts'

const POM = 'org/lib/lib/1.0/lib-1.0.pom'
const METADATA = 'org/lib/lib/maven-metadata.xml'

let proxy: Awaited<ReturnType<typeof openProxy>>
let cacheImport: CacheImport

beforeEach(async () => {
  proxy = await openProxy()
  const repositories = new Repositories({
    r: proxy.repository,
    central: proxySettings({ url: 'https://upstream.example/maven2' }),
  })
  cacheImport = new CacheImport({ ...proxy, repositories, uploadBytesMax: 1_000_000 })
})
afterEach(() => proxy.close())

async function importCopy(path: string, body: string, sums = {}, repository = 'central') {
  let isRead = false
  async function* bytes(): AsyncGenerator<Uint8Array, undefined> {
    isRead = true
    yield Buffer.from(body)
  }
  const stored = await cacheImport.take(
    { actor: serverActor('copy'), repository, path, sums },
    bytes,
  )
  return { is: stored.ok ? stored.value.outcome : stored.error.kind, isRead }
}

test('deny also hides an imported copy, which a repeated import leaves unchanged', async () => {
  expect((await importCopy(POM, '<project></project>')).is).toBe('created')
  const central = proxySettings({ url: 'https://upstream.example/maven2', deny: ['org.lib'] })
  proxy.restart({ central })
  expect(await proxy.get(POM)).toBe('not-found')
  cacheImport = new CacheImport({ ...proxy, ...proxy.core, uploadBytesMax: 1_000_000 })
  expect((await importCopy(POM, '<project></project>')).is).toBe('unchanged')
})

test('a file that somebody else fetched is served without asking its server', async () => {
  const sums = { sha1: hash('sha1', '<project/>') }
  expect(await importCopy(POM, '<project/>', sums)).toEqual({ is: 'created', isRead: true })
  expect(await proxy.get(POM)).toBe('<project/>')
  expect(proxy.asked()).toEqual([])
  expect(await importCopy(POM, '<project/>', sums)).toEqual({ is: 'unchanged', isRead: false })
  expect((await importCopy(POM, '<project/>')).is).toBe('unchanged')
  expect((await importCopy(POM, '<project></project>')).is).toBe('exists')
})

test('metadata is refreshed at its first use', async () => {
  expect((await importCopy(METADATA, String(metadataOf('1.0').body))).is).toBe('created')
  proxy.remotes.answer(METADATA, metadataOf('1.0', '2.0'))
  expect(await proxy.get(METADATA)).toContain('2.0')
  expect((await importCopy(METADATA, String(metadataOf('1.0').body))).is).toBe('unchanged')
})

test.each([
  ['a wrong checksum', POM, '<project/>', { sha1: hash('sha1', 'other') }],
  ['a web page instead of the file', POM, '<!DOCTYPE html><html></html>', {}],
  ['half a jar', POM.replace('.pom', '.jar'), 'PK\u0003\u0004', {}],
  ['a checksum, which the server makes itself', `${POM}.sha1`, hash('sha1', 'x'), {}],
  ['metadata that cannot be read', METADATA, '<metadata>', {}],
])('refuses %s', async (_, path, body, sums) => {
  expect((await importCopy(path, body, sums)).is).toBe('invalid')
  expect(await proxy.get(path)).not.toBe(body)
})

test('refuses files for a repository that has no server elsewhere', async () => {
  expect((await importCopy(POM, '<project/>', {}, 'r')).is).toBe('policy')
})
