/** What is stored is the file: not its compressed form, and never an error page. */
import { hash } from 'node:crypto'
import { brotliCompressSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import type { Reply } from '../../support/twin/remotes.ts'
import { noise } from '../protocol/client.ts'
import { file, openProxy } from './proxy-fixture.ts'

let proxy: Awaited<ReturnType<typeof openProxy>>
beforeAll(async () => {
  proxy = await openProxy()
})
afterAll(() => proxy.close())

let version = 0

/** Lets the upstream send a new file with this extension; resolves with what was stored. */
async function storedOf(extension: string, reply: Reply, sha1?: Reply) {
  version += 1
  const path = `org/lib/lib/${version}/lib-${version}.${extension}`
  proxy.remotes.answer(path, reply)
  if (sha1 !== undefined) proxy.remotes.answer(`${path}.sha1`, sha1)
  await proxy.why(path)
  return proxy.stored(path)
}

const POM = Buffer.from('<project></project>')
const TAR = Buffer.alloc(1_024, 'name\0\0\0\0')
const TARBALL = gzipSync(TAR)
const LARGE = gzipSync(noise(300_000, 'a large archive'))

describe.each([true, false])('a body with Content-Encoding (checksum: %s)', (hasChecksum) => {
  test.each([
    ['a labelled archive', 'tar.gz', 'gzip', TARBALL, TARBALL],
    ['a large one', 'tgz', 'x-gzip', LARGE, LARGE],
    ['an archive compressed again', 'tar.gz', 'gzip', gzipSync(TARBALL), TARBALL],
    ['a large one compressed again', 'tar.gz', 'gzip', gzipSync(LARGE), LARGE],
    ['a compressed POM', 'pom', 'GZIP', gzipSync(POM), POM],
    ['a POM in Brotli', 'pom', 'br', brotliCompressSync(POM), POM],
    ['a deflated POM', 'pom', 'deflate', deflateSync(POM), POM],
    ['a POM in Zstandard', 'pom', 'zstd', zstdCompressSync(POM), POM],
    ['a POM with two labels', 'pom', 'gzip, aws-chunked', gzipSync(POM), POM],
    ['a POM that is only labelled', 'pom', 'gzip', POM, POM],
    ['a POM labelled with its charset', 'pom', 'UTF-8', POM, POM],
  ])('is stored as the file: %s', async (_, extension, encoding, body, wanted) => {
    const sha1 = hasChecksum ? { body: hash('sha1', wanted) } : undefined
    const reply = { body, headers: { 'Content-Encoding': encoding } }
    expect((await storedOf(extension, reply, sha1))?.equals(wanted)).toBe(true)
  })
})

test('the checksum decides whether a body of any name is decompressed', async () => {
  const reply = { body: TARBALL, headers: { 'Content-Encoding': 'gzip' } }
  expect(await storedOf('crate', reply, { body: hash('sha1', TARBALL) })).toEqual(TARBALL)
  expect(await storedOf('tar.gz', reply, { body: hash('sha1', TAR) })).toEqual(TAR)
  expect(await storedOf('tar.gz', reply, { body: hash('sha1', 'other') })).toBeUndefined()
})

test('a body that is too large once it is decompressed is refused', async () => {
  const body = gzipSync(Buffer.alloc(2_000_000))
  expect(await storedOf('bin', { body, headers: { 'Content-Encoding': 'gzip' } })).toBeUndefined()
})

const PAGE = '<!DOCTYPE html><html><head><title>404 Not Found</title></head></html>'
const EXTENSIONS = 'jar pom xml module json tar.gz tar.xz exe jar.asc txt html index'.split(' ')

test.each<[string, Reply]>([
  ['HTML', { body: PAGE }],
  ['HTML after a byte order mark', { body: `\uFEFF\r\n${PAGE}` }],
  ['HTML in UTF-16', { body: Buffer.from(`\uFEFF${PAGE}`, 'utf16le') }],
  ['XHTML', { body: `<?xml version="1.0"?>\n<!-- ${'licence '.repeat(200)} -->\n${PAGE}` }],
  ['a part of a page', { body: '<h1>Not Found</h1>' }],
  ['a large login page', { body: `<html><title>Sign in</title>${' '.repeat(99_000)}</html>` }],
  ['compressed HTML', { body: gzipSync(PAGE), headers: { 'Content-Encoding': 'gzip' } }],
  ['XML of S3', { body: '<?xml version="1.0"?><Error><Code>NoSuchKey</Code></Error>' }],
  ['JSON of Artifactory', { body: '{"errors":[{"status":404,"message":"File not found."}]}' }],
  ['JSON of GitLab', { body: '{"message":"404 Package Not Found"}' }],
  ['text', { body: '404 page not found\n' }],
  ['text of Cloudflare', { body: 'error code: 1015' }],
])('an error in %s is stored under no name', async (_, reply) => {
  for (const extension of EXTENSIONS) {
    expect(await storedOf(extension, reply), extension).toBeUndefined()
  }
})

test('a text that the upstream also sends for the checksum is stored under no name', async () => {
  const reply = { body: 'This domain is for sale.' }
  for (const extension of EXTENSIONS) {
    expect(await storedOf(extension, reply, reply), extension).toBeUndefined()
  }
})

test.each<[string, string, Reply]>([
  ['a page with its own checksum', 'jar', file(PAGE)],
  ['any text for an archive', 'tar.gz', { body: 'Back soon' }],
  ['nothing for an archive', 'tar.xz', { body: '' }],
  ['any text for a signature', 'pom.asc', { body: 'Back soon' }],
  ['half of a module', 'module', { body: '{"formatVersion":"1.1",' }],
  [
    'a text that calls itself a page',
    'txt',
    { body: 'Hi', headers: { 'Content-Type': 'text/html' } },
  ],
])('%s is refused', async (_, extension, reply) => {
  expect(await storedOf(extension, reply)).toBeUndefined()
})

test.each<[string, Reply]>([
  ['html', { body: '<html><title>Error handling</title></html>' }],
  ['ftl', file('<html></html>')],
  ['xml', { body: '<table><row/></table>' }],
  ['json', { body: '{"message":"Hello","locale":"en"}' }],
  ['properties', { body: 'error=Not found' }],
  ['txt', { body: '' }],
  ['exe', { body: '#!/bin/sh\n' }],
  ['jar.asc', { body: '-----BEGIN PGP SIGNATURE-----\n\nabc\n-----END PGP SIGNATURE-----\n' }],
  ['pom', { body: POM, headers: { 'Content-Type': 'text/html' } }],
])('a real .%s is stored', async (extension, reply) => {
  expect(await storedOf(extension, reply)).toEqual(Buffer.from(reply.body ?? ''))
})

test('a download with only a .sha256 is verified by it', async () => {
  proxy.remotes.answer('tool.tar.gz', { body: TARBALL })
  proxy.remotes.answer('tool.tar.gz.sha256', { body: hash('sha256', 'other') })
  expect(await proxy.why('tool.tar.gz')).toContain('the sha256 of the received file')
  proxy.remotes.answer('tool.tar.gz.sha256', { body: `${hash('sha256', TARBALL)}  tool.tar.gz\n` })
  expect(await proxy.why('tool.tar.gz')).toBeUndefined()
})

test.each(['sha1', 'sha256'])(
  'an override by %s accepts one file with these bytes',
  async (kind) => {
    const [path, other] = ['org/old/old/1/old-1.jar', 'org/old/old/2/old-2.jar']
    const jar = 'a'.repeat(200_000)
    const checksumOverrides = [`${path}=${hash(kind, jar).toUpperCase()}`]
    const url = 'https://upstream.example'
    const own = await openProxy({ central: proxySettings({ url, checksumOverrides }) })
    onTestFinished(() => own.close())
    own.remotes.answer(path, file('changed'))
    expect(await own.get(path)).toBe('unavailable')
    own.remotes.missing = { ...file('wrong'), body: jar }
    own.remotes.answer(path, own.remotes.missing)
    expect((await own.get(path)) === jar).toBe(true)
    expect(await own.get(`${path}.sha1`)).toBe(hash('sha1', jar))
    expect(await own.why(other)).toContain(`--checksum-overrides ${other}=${hash('sha256', jar)}`)
  },
)

test.each([
  { body: PAGE },
  { body: '' },
  { ...file('jar'), body: PAGE },
  { ...file('jar'), body: '' },
])('nobody is advised to accept a page or an empty response, case %#', async (reply) => {
  const { missing } = proxy.remotes
  onTestFinished(() => {
    proxy.remotes.missing = missing
  })
  proxy.remotes.missing = reply
  const why = await proxy.why('org/lib/parked/1/parked-1.jar')
  expect(why).toMatch(/instead of the file.*aether repo test central$/)
  expect(why).not.toContain('--checksum-overrides')
})

test('the command in an error quotes the path', async () => {
  proxy.remotes.answer("$(it's).txt", { ...file('other'), body: 'text' })
  expect(await proxy.why("$(it's).txt")).toContain(`--checksum-overrides '$(it'\\''s).txt=`)
})

test.each([
  ['stall', 'slow'],
  ['cut', 'other'],
])('a checksum file with the fault %s is recorded with the cause %s', async (fault, cause) => {
  const own = await openProxy()
  onTestFinished(() => own.close())
  const path = 'org/lib/lib/1/lib-1.pom'
  own.remotes.answer(path, { body: POM })
  own.remotes.answer(`${path}.sha1`, { body: hash('sha1', POM), fault })
  await own.why(path)
  expect(await own.status()).toMatchObject([{ errors: [{ cause }] }])
})
