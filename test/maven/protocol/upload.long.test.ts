import { hash } from 'node:crypto'
import { readdirSync, statSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { type Server, startServer } from '../../support/fixture/server.ts'
import { Client, detailOf, head, hex, metadataNaming, noise, Wire } from './client.ts'

const UPLOAD_BYTES_MAX = 8 * 1_024 * 1_024
const CHUNK_BYTES = 4 * 1_024 * 1_024
const DIRECTORY = 'releases/org/upload/app/1.0'

const SIZES = [
  { kind: 'empty', size: 0 },
  { kind: 'small', size: 1_000 },
  { kind: 'at the inline limit', size: 65_536 },
  { kind: 'above it', size: 65_537 },
  { kind: 'of several chunks', size: 5 * 1_024 * 1_024 },
]

let server: Server
let client: Client

beforeAll(async () => {
  server = await startServer({ env: { AETHER_UPLOAD_BYTES_MAX: String(UPLOAD_BYTES_MAX) } })
  client = new Client(server)
  expect((await client.put(`${DIRECTORY}/app-1.0.jar`, noise(1_000, 'jar'))).status).toBe(201)
  await client.put('releases/org/upload/app/maven-metadata.xml', metadataNaming('1.0'))
})

afterAll(async () => {
  client.close()
  await server.stop()
})

it('a large file that is purged gives back its space', async () => {
  const bytes = noise(5_000_000, 'space')
  // By their digests, since the node stores its own services meanwhile.
  const chunks = [bytes.subarray(0, CHUNK_BYTES), bytes.subarray(CHUNK_BYTES)]
  const names = chunks.map((chunk) => hash('sha256', chunk))
  const usedBytes = () =>
    readdirSync(`${server.data}/chunks`, { recursive: true, withFileTypes: true })
      .filter(({ name }) => names.includes(name))
      .reduce((sum, { parentPath, name }) => sum + statSync(`${parentPath}/${name}`).size, 0)
  expect((await client.put('releases/space/a.bin', bytes)).status).toBe(201)
  expect(usedBytes()).toBe(5_000_000)
  expect((await client.delete('releases/space')).status).toBe(204)
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: `${server.token}` }
  expect(await aether(['trash', 'purge', '--all'], { env })).toMatchObject({ exitCode: 0 })
  await expect.poll(usedBytes, { timeout: 20_000 }).toBe(0)
})

describe.each(SIZES)('a file ($kind)', ({ size }) => {
  const path = `${DIRECTORY}/app-1.0-${size}.jar`
  const bytes = noise(size, 'file')
  const others = Buffer.from(bytes.map((byte) => byte ^ 1))

  it('is created once, accepted again with the same bytes, and never changed', async () => {
    expect((await client.put(path, bytes)).status).toBe(201)
    expect((await client.put(path, bytes)).status).toBe(200)
    if (size > 0) {
      const refused = await client.put(path, others)
      expect([refused.status, JSON.parse(refused.body).kind]).toEqual([409, 'exists'])
      // Maven 3.8 prints only the reason phrase.
      expect(refused.reason).toBe(JSON.parse(refused.body).title)
      expect(refused.headers['content-type']).toBe('application/problem+json')
      expect(detailOf(refused)).toContain('immutable')
    }
    expect((await client.put(path, Buffer.concat([bytes, Buffer.of(1)]))).status).toBe(409)
    const stored = await client.get(path)
    expect(stored.body.equals(bytes)).toBe(true)
    expect(stored.headers['x-checksum-sha256']).toBe(hex('sha256', bytes))
  })

  it('can come in chunks of unknown number', async () => {
    const chunked = path.replace('.jar', '-chunked.jar')
    const send = (body: Buffer) =>
      client.send('PUT', `/repository/${chunked}`, { body, chunked: true })
    expect((await send(bytes)).status).toBe(201)
    expect((await send(bytes)).status).toBe(200)
    if (size > 0) expect((await send(others)).status).toBe(409)
    expect((await client.get(chunked)).body.equals(bytes)).toBe(true)
  })
})

describe('an upload with Expect: 100-continue', () => {
  it('gets 100 when the body is wanted, then the answer', async () => {
    const wire = await Wire.connect(server.port)
    const target = `/repository/${DIRECTORY}/app-1.0-expected.jar`
    await wire.write(head(`PUT ${target}`, 'Content-Length: 5', 'Expect: 100-continue'))
    expect((await wire.answer())?.status).toBe(100)
    await wire.write('12345')
    expect((await wire.answer())?.status).toBe(201)
    await wire.write(head(`GET ${target}`))
    expect((await wire.answer())?.body.toString()).toBe('12345')
    wire.destroy()
  })

  const jar = `${DIRECTORY}/app-1.0.jar`
  it.each([
    ['other bytes by their length', 409, jar, 'Content-Length: 1001'],
    ['other bytes by their SHA-256', 409, jar, `X-Checksum-SHA256: ${'0'.repeat(64)}`],
    ['a snapshot in releases', 400, 'releases/g/a/1-SNAPSHOT/a-1-SNAPSHOT.jar'],
    ['a release in snapshots', 400, 'snapshots/g/a/1/a-1.jar'],
    ['a group repository', 405, 'public/g/a/1/a-1.jar'],
    ['an unknown repository', 404, 'none/g/a/1/a-1.jar'],
    ['a forbidden path', 400, 'releases/g/%2e%2e/a-1.jar'],
    ['a directory', 400, 'releases/g/a/'],
    ['too many bytes', 413, `${DIRECTORY}/app-1.0-huge.jar`, 'Content-Length: 8388609'],
    ['a part of a file', 400, `${DIRECTORY}/app-1.0-part.jar`, 'Content-Range: bytes 0-9/10'],
    ['an encoded file', 400, `${DIRECTORY}/app-1.0-gz.jar`, 'Content-Encoding: gzip'],
    ['a malformed SHA-256', 400, `${DIRECTORY}/app-1.0-sum.jar`, 'X-Checksum-SHA256: abc'],
    ['wrong credentials', 401, `${DIRECTORY}/app-1.0-who.jar`, 'Authorization: Bearer wrong'],
    ['an admin repository', 401, 'infra/g/a/1/a-1.jar'],
    ['a foreign origin', 403, `${DIRECTORY}/app-1.0-web.jar`, 'Origin: https://evil.example'],
  ])(
    'is refused without a byte of the body: %s',
    async (_what, status, path, line = 'Accept: */*') => {
      const wire = await Wire.connect(server.port)
      const length = line.startsWith('Content-Length') ? [] : ['Content-Length: 1000']
      await wire.write(head(`PUT /repository/${path}`, ...length, line, 'Expect: 100-continue'))
      const answer = await wire.answer()
      expect(answer?.status).toBe(status)
      expect(answer?.headers['content-type']).toBe('application/problem+json')
      // Only the command that takes a release back repeats anything of the request.
      const reason = answer?.reason.replace(/: aether delete org\.upload:app:1\.0 [\w -]+$/, '')
      expect(reason).toMatch(/^[A-Z][\w -]+(: [A-Za-z ,]+)?$/)
      // What would follow on this connection could be the body or a request; so there must be no next one.
      expect(answer?.headers.connection).toBe('close')
      expect(await wire.rest()).toBe('')
    },
  )
})

describe('an upload', () => {
  it.each([
    ['with its length', 'Content-Length: 33554432'],
    ['in chunks', 'Transfer-Encoding: chunked'],
  ])(
    'that is refused while its body is on the way can read the answer: %s',
    async (_what, line) => {
      const wire = await Wire.connect(server.port)
      await wire.write(head(`PUT /repository/snapshots/g/a/1/a-1.jar`, line))
      const isChunked = line.startsWith('Transfer')
      const piece = isChunked ? `10000\r\n${'x'.repeat(0x10000)}\r\n` : 'x'.repeat(0x10000)
      for (let sent = 0; sent < 512; sent++) expect(await wire.write(piece)).toBe(true)
      if (isChunked) await wire.write('0\r\n\r\n')
      const answer = await wire.answer()
      expect(answer?.status).toBe(400)
      expect(await wire.rest()).toBe('')
    },
  )

  it('in chunks that grows too large is refused and leaves nothing', async () => {
    const target = `/repository/${DIRECTORY}/app-1.0-grows.jar`
    const body = Buffer.alloc(UPLOAD_BYTES_MAX + 1)
    expect((await client.send('PUT', target, { body, chunked: true })).status).toBe(413)
    expect((await client.send('GET', target)).status).toBe(404)
  })

  it.each<[string, (bytes: Uint8Array) => string]>([
    ['X-Checksum-SHA256', (bytes) => hex('sha256', bytes)],
    ['X-Checksum-Sha1', (bytes) => hex('sha1', bytes).toUpperCase()],
    ['X-Checksum-Md5', (bytes) => hex('md5', bytes)],
    ['X-Checksum-Sha512', (bytes) => hex('sha512', bytes)],
    ['Content-MD5', (bytes) => base64('md5', bytes)],
    ['Content-Digest', (bytes) => `sha-256=:${base64('sha256', bytes)}:`],
    ['Repr-Digest', (bytes) => `crc32c=:AA==:, x="a,b", sha-512=:${base64('sha512', bytes)}:;p=1`],
    ['Digest', (bytes) => `UNIXsum=30637,SHA=${base64('sha1', bytes)}`],
  ])('must be what it announces in %s', async (header, valueFor) => {
    for (const size of [100, 100_000]) {
      const path = `${DIRECTORY}/app-1.0-${header}-${size}.jar`
      const bytes = noise(size, 'announced')
      const wrong = { [header]: valueFor(Buffer.from('else')) }
      const refused = await client.put(path, bytes, wrong)
      expect([refused.status, detailOf(refused)]).toEqual([
        400,
        expect.stringMatching(/request header/),
      ])
      expect((await client.get(path)).status).toBe(404)
      const right = { [header]: valueFor(bytes) }
      expect((await client.put(path, bytes, right)).status).toBe(201)
      expect((await client.put(path, bytes, right)).status).toBe(200)
      // Of a release that is there, another SHA-256 is known to be other bytes.
      expect((await client.put(path, bytes, wrong)).status).toBeGreaterThanOrEqual(400)
    }
  })

  it('of a checksum or of metadata is held to its headers too', async () => {
    const wrong = { 'Content-MD5': base64('md5', 'else') }
    const sum = hex('sha1', noise(1_000, 'jar'))
    expect((await client.put(`${DIRECTORY}/app-1.0.jar.sha1`, sum, wrong)).status).toBe(400)
    const metadata = 'releases/org/upload/app/maven-metadata.xml'
    expect((await client.put(metadata, '<metadata/>', wrong)).status).toBe(400)
  })

  it.each([
    { 'X-Checksum-Sha1': 'abc' },
    { 'Content-MD5': 'd41d8cd98f00b204e9800998ecf8427e' },
    { 'Content-Digest': 'sha-256=abc' },
    { 'Content-MD5': base64('md5', '1'), 'Content-Digest': `md5=:${base64('md5', '2')}:` },
  ])('is refused with headers that say nothing or two things: %j', async (headers) => {
    expect((await client.put(`${DIRECTORY}/app-1.0-odd.jar`, '1', headers)).status).toBe(400)
  })

  it.each([100, 200_000])('that is cut after half of %d bytes leaves nothing', async (size) => {
    const path = `${DIRECTORY}/app-1.0-cut-${size}.jar`
    const bytes = noise(size, 'cut')
    const wire = await Wire.connect(server.port)
    await wire.write(head(`PUT /repository/${path}`, `Content-Length: ${size}`))
    await wire.write(bytes.subarray(0, size / 2))
    wire.destroy()
    expect((await client.get(path)).status).toBe(404)
    expect((await client.get(`${DIRECTORY}/`)).body.toString()).not.toContain(`cut-${size}`)
    expect((await client.put(path, bytes)).status).toBe(201)
  })

  it('wins alone among many of one path with other bytes', async () => {
    for (const size of [500, 100_000]) {
      const path = `${DIRECTORY}/app-1.0-race-${size}.jar`
      const bodies = Array.from({ length: 16 }, (_, index) => noise(size, `racer ${index}`))
      const answers = await Promise.all(bodies.map((body) => client.put(path, body)))
      const statuses = answers.map((answer) => answer.status).sort()
      expect(statuses).toEqual([201, ...Array(15).fill(409)])
      const winner = answers.findIndex((answer) => answer.status === 201)
      expect((await client.get(path)).body.equals(bodies[winner] as Buffer)).toBe(true)
    }
  })

  it('succeeds for all of many with the same bytes', async () => {
    const body = noise(100_000, 'same')
    const answers = await Promise.all(
      Array.from({ length: 16 }, () => client.put(`${DIRECTORY}/app-1.0-same.jar`, body)),
    )
    const statuses = answers.map((answer) => answer.status).sort()
    expect(statuses).toEqual([...Array(15).fill(200), 201])
  })
})

function base64(algorithm: string, bytes: string | Uint8Array): string {
  return Buffer.from(hex(algorithm, bytes), 'hex').toString('base64')
}

it('a large file that is known is deployed by its checksum alone', async () => {
  const jar = noise(200_000, 'known bytes')
  const sums = { 'X-Checksum-Deploy': 'true', 'X-Checksum-SHA256': hex('sha256', jar) }
  const path = (version: string) => `releases/com/known/app/${version}/app-${version}.jar`
  expect((await client.put(path('1.0'), '', sums)).status).toBe(404)
  expect((await client.put(path('1.0'), jar)).status).toBe(201)
  expect((await client.put(path('1.1'), '', sums)).status).toBe(201)
  expect((await client.get(path('1.1'))).body.equals(jar)).toBe(true)
  expect((await client.put(path('1.1'), '', sums)).status).toBe(200)
})

it('a deploy by the checksum of a damaged file asks for the file, which repairs it', async () => {
  const jar = noise(200_001, 'damaged bytes')
  const sums = { 'X-Checksum-Deploy': 'true', 'X-Checksum-SHA256': hex('sha256', jar) }
  const path = (version: string) => `releases/com/damaged/app/${version}/app-${version}.jar`
  expect((await client.put(path('1.0'), jar)).status).toBe(201)
  const chunks = readdirSync(`${server.data}/chunks`, { recursive: true })
    .map((name) => `${server.data}/chunks/${name}`)
    .filter((file) => statSync(file, { throwIfNoEntry: false })?.size === jar.length)
  expect(chunks).toHaveLength(1)
  writeFileSync(chunks[0], Buffer.alloc(jar.length))
  expect((await client.put(path('1.1'), '', sums)).status).toBe(404)
  expect((await client.put(path('1.1'), jar)).status).toBe(201)
  expect((await client.get(path('1.0'))).body.equals(jar)).toBe(true)
})
