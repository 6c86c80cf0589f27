import { hash } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeEach, describe, expect, test } from 'vitest'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { file, metadataOf, openProxy } from './proxy-fixture.ts'

const LIB = 'org/lib/lib'
const POM = `${LIB}/1.0/lib-1.0.pom`
const JAR = `${LIB}/1.0/lib-1.0.jar`
const METADATA = `${LIB}/maven-metadata.xml`
const APP = 'com/acme/app'

let proxy: Awaited<ReturnType<typeof openProxy>>
const opened: (typeof proxy)[] = []

async function open(settings?: Parameters<typeof openProxy>[0]): Promise<void> {
  proxy = await openProxy(settings)
  opened.push(proxy)
}

beforeEach(() => open())
afterAll(async () => {
  for (const { close } of opened) await close()
})

describe('a release', () => {
  test('is fetched once for all who want it, and then served without the remote', async () => {
    proxy.remotes.answer(POM, file('<project/>'))
    const got = await Promise.all(Array.from({ length: 64 }, () => proxy.get(POM)))
    expect(new Set(got)).toEqual(new Set(['<project/>']))
    expect(proxy.asked()).toEqual([POM])
    proxy.remotes.answer(POM, { fault: 'no-answer' })
    proxy.restart()
    expect(await proxy.get(POM)).toBe('<project/>')
    expect(await proxy.get(`${POM}.sha1`)).toMatch(/^[0-9a-f]{40}$/)
    expect(await proxy.get(POM, 'central')).toBe('<project/>')
    expect(proxy.asked()).toEqual([])
  })

  test('has a record that says where it came from', async () => {
    proxy.remotes.answer(POM, file('<project/>', { ETag: '"e"' }))
    await proxy.get(POM)
    const stored = await proxy.store.file({ partitionKey: `central/${LIB}`, path: POM })
    expect(stored.ok && stored.value?.record).toMatchObject({
      verified: ['sha1'],
      origin: { url: 'https://upstream.example/maven2', etag: '"e"' },
    })
  })

  test('larger than a record is a blob', async () => {
    const jar = 'a'.repeat(200_000)
    proxy.remotes.answer(JAR, file(jar))
    expect((await proxy.get(JAR)) === jar).toBe(true)
    await proxy.get(`${JAR}.sha1`)
    expect(await proxy.get(JAR)).toBe('a blob')
  })

  test('is checked by the .sha1 beside it when its answer has no checksum', async () => {
    const { headers } = file('<project/>')
    proxy.remotes.answer(POM, { body: '<project/>' })
    proxy.remotes.answer(`${POM}.sha1`, { body: headers?.['X-Checksum-SHA1'] ?? '' })
    expect(await proxy.get(POM)).toBe('<project/>')
    expect(proxy.asked()).toEqual([POM, `${POM}.sha1`])
  })
})

const PAGE = '<!DOCTYPE html><html>Not found</html>'
const GZIP = { 'Content-Encoding': 'gzip' }

test.each([
  ['500', { status: 500 }, 'unavailable'],
  ['408', { status: 408 }, 'unavailable'],
  ['502', { status: 502, body: PAGE }, 'unavailable'],
  ['429', { status: 429 }, 'unavailable'],
  ['403 though no password is set', { status: 403 }, 'unavailable'],
  ['401', { status: 401 }, 'withheld'],
  ['451', { status: 451 }, 'withheld'],
  ['304 that nobody asked for', { status: 304 }, 'unavailable'],
  ['no answer', { fault: 'no-answer' }, 'unavailable'],
  ['a body that is cut', { ...file('PK...'), fault: 'cut' }, 'unavailable'],
  ['a body that is too short', file('PK', { 'Content-Length': '3' }), 'unavailable'],
  ['a wrong checksum', { ...file('a'), body: 'b' }, 'unavailable'],
  ['a page instead of the file', { body: PAGE }, 'unavailable'],
  ['half a zip', { body: 'PK\u0003\u0004' }, 'unavailable'],
  [
    'half a compressed file',
    { body: gzipSync('PK').subarray(0, 12), headers: GZIP },
    'unavailable',
  ],
] as const)('%s never becomes "not found", and nothing is kept', async (_, reply, refusal) => {
  proxy.remotes.answer(JAR, reply)
  expect(await proxy.get(JAR)).toBe(refusal)
  const stored = await proxy.store.file({ partitionKey: `central/${LIB}`, path: JAR })
  expect(stored).toEqual({ ok: true, value: undefined })
  proxy.remotes.answer(JAR, file('jar'))
  proxy.pass(2)
  expect(await proxy.get(JAR)).toBe('jar')
})

test('a full disk lets files pass, though none is stored', async () => {
  const jar = 'a'.repeat(900_000)
  proxy.remotes.answer(JAR, file(jar))
  proxy.remotes.answer(POM, file('<project/>'))
  proxy.remotes.answer(METADATA, metadataOf('1.0'))
  const { capacityBytes } = proxy.disk
  proxy.disk.capacityBytes = 0
  expect((await proxy.get(JAR)) === jar).toBe(true)
  expect(await proxy.get(`${JAR}.sha1`)).toBe(hash('sha1', jar))
  expect(await proxy.get(POM)).toBe('<project/>')
  expect(await proxy.get(METADATA)).toContain('<version>1.0</version>')
  expect(proxy.asked()).toEqual([JAR, POM, METADATA])
  proxy.remotes.answer(JAR, { ...file(jar), body: `${jar.slice(1)}b` })
  expect(await proxy.get(JAR)).toBe('cut')
  proxy.disk.capacityBytes = capacityBytes
  expect(await proxy.get(POM)).toBe('<project/>')
  proxy.restart()
  proxy.remotes.answer(POM, { fault: 'no-answer' })
  expect(await proxy.get(POM)).toBe('<project/>')
})

test.each([404, 410])(
  '%i is "not found", believed for a minute and then for two',
  async (status) => {
    proxy.remotes.answer(JAR, { status })
    expect(await proxy.get(JAR)).toBe('not-found')
    expect(await proxy.get(JAR)).toBe('not-found')
    expect(proxy.asked()).toEqual([JAR])
    proxy.pass(1)
    expect(await proxy.get(JAR)).toBe('not-found')
    proxy.pass(1)
    expect(await proxy.get(JAR)).toBe('not-found')
    expect(proxy.asked()).toEqual([JAR])
    proxy.pass(1)
    proxy.remotes.answer(JAR, file('jar'))
    expect(await proxy.get(JAR)).toBe('jar')
  },
)

test('a jar that appears after its POM is found a minute later', async () => {
  proxy.remotes.answer(POM, file('<project/>'))
  expect(await proxy.get(POM)).toBe('<project/>')
  expect(await proxy.get(JAR)).toBe('not-found')
  proxy.remotes.answer(JAR, file('jar'))
  proxy.pass(1)
  expect(await proxy.get(JAR)).toBe('jar')
})

test('asks again when the clock was set back', async () => {
  proxy.remotes.answer(METADATA, metadataOf('1.0'))
  await proxy.get(METADATA)
  expect(await proxy.get(JAR)).toBe('not-found')
  proxy.pass(-600)
  proxy.remotes.answer(METADATA, metadataOf('1.0', '1.1'))
  proxy.remotes.answer(JAR, file('jar'))
  expect(await proxy.get(METADATA)).toContain('<version>1.1</version>')
  expect(await proxy.get(JAR)).toBe('jar')
})

test('a version that new metadata name is looked for again at once', async () => {
  proxy.remotes.answer(METADATA, metadataOf('0.9'))
  await proxy.get(METADATA)
  // Each time it is believed for twice as long, in the end for more than an hour.
  for (const minutes of [0, 1, 2, 4, 8, 16, 32]) {
    proxy.pass(minutes)
    expect(await proxy.get(POM)).toBe('not-found')
  }
  proxy.remotes.answer(POM, file('<project/>'))
  expect(await proxy.get(POM)).toBe('not-found')
  proxy.remotes.answer(METADATA, metadataOf('0.9', '1.0'))
  expect(await proxy.get(METADATA)).toContain('<version>1.0</version>')
  expect(await proxy.get(POM)).toBe('<project/>')
})

test('asks a remote that fails only now and then', async () => {
  proxy.remotes.answer(POM, { status: 500 })
  proxy.remotes.answer(METADATA, { status: 500 })
  proxy.remotes.answer(JAR, file('jar'))
  expect(await proxy.get(METADATA)).toBe('unavailable')
  for (let i = 0; i < 5; i++) expect(await proxy.get(POM)).toBe('unavailable')
  // Three attempts for each file, and one trial.
  expect(proxy.asked()).toEqual([METADATA, METADATA, METADATA, POM, POM, POM, POM])
  expect(await proxy.get(JAR)).toBe('unavailable')
  proxy.pass(0.3)
  expect(await proxy.get(JAR)).toBe('jar')
  expect(proxy.asked()).toEqual([JAR])
})

test('waits as long as the remote asks for, if a client would', async () => {
  proxy.remotes.answer(POM, { status: 429, headers: { 'Retry-After': '7' } })
  expect(await proxy.get(POM)).toBe('unavailable')
  expect(proxy.sleptMs).toEqual([7_000])
  proxy.pass(1)
  proxy.asked()
  proxy.remotes.answer(POM, { status: 429, headers: { 'Retry-After': '600' } })
  expect(await proxy.get(POM)).toBe('unavailable')
  expect(await proxy.get(JAR)).toBe('unavailable')
  expect(proxy.asked()).toEqual([POM])
})

describe('metadata', () => {
  test('is refreshed after an hour, by its validators', async () => {
    proxy.remotes.answer(METADATA, metadataOf('1.0'))
    expect(await proxy.get(METADATA)).toContain('<version>1.0</version>')
    proxy.pass(50)
    await proxy.get(METADATA)
    expect(proxy.asked()).toEqual([METADATA])
    proxy.pass(11)
    proxy.remotes.answer(METADATA, { status: 304 })
    expect(await proxy.get(METADATA)).toContain('<version>1.0</version>')
    expect(proxy.remotes.requests.at(-1)?.headers).toMatchObject({ 'if-none-match': '"1.0"' })
    proxy.asked()
    await proxy.get(METADATA)
    expect(proxy.asked()).toEqual([])
    proxy.pass(61)
    proxy.remotes.answer(METADATA, metadataOf('1.0', '1.1'))
    expect(await proxy.get(METADATA)).toContain('<version>1.1</version>')
  })

  test('is served as it was while the remote fails', async () => {
    proxy.remotes.answer(METADATA, { status: 500 })
    expect(await proxy.get(METADATA)).toBe('unavailable')
    proxy.pass(1)
    proxy.remotes.answer(METADATA, metadataOf('1.0'))
    await proxy.get(METADATA)
    proxy.pass(61)
    for (const reply of [{ status: 500 }, { body: PAGE }, { fault: 'no-answer' }] as const) {
      proxy.remotes.answer(METADATA, reply)
      expect(await proxy.get(METADATA)).toContain('<version>1.0</version>')
      expect(proxy.outcomes.at(-1)).toBe('outdated')
    }
  })

  test('is gone when a second look a minute later says so too', async () => {
    proxy.remotes.answer(METADATA, metadataOf('1.0'))
    await proxy.get(METADATA)
    proxy.pass(61)
    proxy.remotes.answer(METADATA, { status: 404 })
    expect(await proxy.get(METADATA)).toContain('<version>1.0</version>')
    proxy.pass(1)
    expect(await proxy.get(METADATA)).toBe('not-found')
    expect(await proxy.get(METADATA)).toBe('not-found')
  })
})

describe('an artifact that is deployed here', () => {
  beforeEach(async () => {
    await proxy.put(`${APP}/1.0/app-1.0.pom`, '<project><packaging>pom</packaging></project>')
    proxy.remotes.answer(`${APP}/9.0/app-9.0.pom`, file('<project/>'))
    proxy.remotes.answer(`${APP}/maven-metadata.xml`, metadataOf('9.0'))
  })

  test('is looked for nowhere else, nor is a higher version listed', async () => {
    expect(await proxy.get(`${APP}/9.0/app-9.0.pom`)).toBe('not-found')
    expect(await proxy.get(`${APP}/9.0/app-9.0.pom`, 'central')).toBe('withheld')
    const metadata = await proxy.get(`${APP}/maven-metadata.xml`)
    expect(metadata).toContain('<version>1.0</version>')
    expect(metadata).not.toContain('9.0')
    expect(await proxy.get(`${APP}/maven-metadata.xml`, 'central')).toBe('not-found')
    expect(proxy.asked()).toEqual([])
  })
})

test('asks nobody for a private group, and groups that only begin alike are others', async () => {
  const paths = ['com/own/a/1/a-1.pom', 'com/own/deep/a/1/a-1.pom', 'com/owner/a/1/a-1.pom']
  for (const path of paths) proxy.remotes.answer(path, file('<project/>'))
  proxy.remotes.answer('com/own/a/maven-metadata.xml', metadataOf('1'))
  expect(await proxy.get('com/own/a/maven-metadata.xml')).toBe('not-found')
  expect(await Promise.all(paths.map((path) => proxy.get(path)))).toEqual([
    'not-found',
    'not-found',
    '<project/>',
  ])
  expect(proxy.asked()).toEqual(['com/owner/a/1/a-1.pom'])
})

test('asks nobody for SNAPSHOTs and for files that are no release', async () => {
  const paths = [
    `${LIB}/1-SNAPSHOT/lib-1-SNAPSHOT.jar`,
    `${LIB}/1-SNAPSHOT/lib-1-20240102.030405-6.jar`,
    `${LIB}/1-SNAPSHOT/maven-metadata.xml`,
    '.index/nexus-maven-repository-index.gz',
  ]
  for (const path of paths) expect(await proxy.get(path)).toBe('not-found')
  expect(proxy.asked()).toEqual([])
})

test('merges the plugins of a group, where ours keep their prefixes', async () => {
  const plugins = ['run', 'theirs'].map(
    (prefix) => `<plugin><prefix>${prefix}</prefix><artifactId>z-${prefix}</artifactId></plugin>`,
  )
  const body = `<metadata><plugins>${plugins.join('')}</plugins></metadata>`
  proxy.remotes.answer('com/acme/maven-metadata.xml', { body })
  await proxy.tree.addPlugin('r', 'com/acme', { prefix: 'run', artifactId: 'ours' })
  const metadata = await proxy.get('com/acme/maven-metadata.xml')
  expect(metadata).toContain('<artifactId>ours</artifactId>')
  expect(metadata).toContain('<artifactId>z-theirs</artifactId>')
  expect(metadata).not.toContain('z-run')
})

describe('with several remotes', () => {
  const other = proxySettings({ url: 'https://other.example' })
  beforeEach(() => open({ other, public: { type: 'group', members: ['r', 'central', 'other'] } }))

  test('takes a file from the first that has it', async () => {
    proxy.remotes.answer(`${other.url}/${POM}`, file('<project/>'))
    expect(await proxy.get(POM)).toBe('<project/>')
    expect(proxy.asked()).toEqual([POM, POM])
    expect(await proxy.get(POM, 'central')).toBe('not-found')
  })

  test('takes none of a later one while an earlier one denies the request', async () => {
    proxy.remotes.answer(`${other.url}/${POM}`, file('<project/>'))
    proxy.remotes.answer(POM, { status: 401 })
    expect(await proxy.get(POM)).toBe('withheld')
    expect(await proxy.get(POM, 'other')).toBe('<project/>')
    expect(await proxy.get(POM)).toBe('<project/>')
  })

  test('merges their versions', async () => {
    proxy.remotes.answer(METADATA, metadataOf('1.0'))
    proxy.remotes.answer(`${other.url}/${METADATA}`, metadataOf('1.1'))
    expect(await proxy.get(METADATA)).toMatch(/1\.0<\/version>\s*<version>1\.1/)
  })
})

test('asks nobody when it is offline, and tells a missing file from a missing version', async () => {
  proxy.remotes.answer(POM, file('<project/>'))
  proxy.remotes.answer(METADATA, metadataOf('1.0'))
  await proxy.get(POM)
  await proxy.get(METADATA)
  proxy.asked()
  proxy.pass(600)
  proxy.restart({ central: proxySettings({ url: 'https://upstream.example', offline: true }) })
  expect(await proxy.get(POM)).toBe('<project/>')
  expect(await proxy.get(METADATA)).toContain('<version>1.0</version>')
  expect(await proxy.get(`${LIB}/1.0/lib-1.0-sources.jar`)).toBe('not-found')
  expect(await proxy.get(`${LIB}/2.0/lib-2.0.pom`)).toBe('withheld')
  expect(proxy.asked()).toEqual([])
})
