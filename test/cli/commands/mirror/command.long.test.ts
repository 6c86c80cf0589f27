/** @module-tag ci */
import { hash, randomBytes } from 'node:crypto'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import {
  centralDirectory,
  frameHead,
  localHeader,
  type Manifest,
} from '../../../../src/bundle-format/index.ts'
import { Client } from '../../../maven/protocol/client.ts'
import { type Server, startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { aether, pomOf } from '../../fixture.ts'

const POM = 'org/lib/lib/1.0/lib-1.0.pom'
const JAR = 'org/lib/lib/1.0/lib-1.0.jar'
const OWN = 'com/acme/app/1.0/app-1.0.jar'
const PLUGINS = 'org/tool/maven-metadata.xml'
const PARENT = pomOf('org.lib', 'parent', '7').replace(
  '<modelVersion>',
  '<packaging>pom</packaging><licenses><license><name>Some Licence</name></license></licenses><modelVersion>',
)

const directory = temporaryDirectory()
const jar = randomBytes(300_000)
let upstream: Upstream
let open: Server
let closed: Server
let from: Client
let to: Client

beforeAll(async () => {
  upstream = await Upstream.start()
  const parent =
    '<parent><groupId>org.lib</groupId><artifactId>parent</artifactId><version>7</version></parent>'
  const files: Record<string, string | Buffer> = {
    [POM]: pomOf('org.lib', 'lib', '1.0').replace('<groupId>', `${parent}<groupId>`),
    [JAR]: jar,
    'org/lib/parent/7/parent-7.pom': PARENT,
    'org/lib/late/1.0/late-1.0.pom': pomOf('org.lib', 'late', '1.0'),
    'org/lib/late/1.0/late-1.0.jar': 'late',
    'org/tool/tool-maven-plugin/1/tool-maven-plugin-1.pom': pomOf(
      'org.tool',
      'tool-maven-plugin',
      '1',
    ),
    'org/tool/tool-maven-plugin/1/tool-maven-plugin-1.jar': 'tool',
    [PLUGINS]:
      '<metadata><plugins><plugin><prefix>tool</prefix><artifactId>tool-maven-plugin</artifactId></plugin><plugin><prefix>other</prefix><artifactId>other-maven-plugin</artifactId></plugin></plugins></metadata>',
  }
  for (const [path, body] of Object.entries(files)) {
    upstream.answer(path, { body, headers: { 'X-Checksum-SHA1': hash('sha1', body) } })
  }
  const key = await aether(['mirror', 'key', join(directory, 'mirror.key')])
  open = await serverWith(`[repositories.central]
    type = "proxy"
    url = "${upstream.url}"
    [repositories.public]
    type = "group"
    members = ["releases", "snapshots", "central"]
    [mirror]
    signing_key = "${join(directory, 'mirror.key')}"`)
  closed = await serverWith(`[mirror]\ntrusted_keys = ["${key.stdout.trim()}"]`)
  from = new Client(open)
  to = new Client(closed)
  for (const [path, body] of [
    [OWN, 'own'],
    [OWN.replace('.jar', '.pom'), pomOf('com.acme', 'app', '1.0')],
  ] as const) {
    expect((await from.put(`releases/${path}`, body)).status).toBe(201)
  }
})

afterAll(async () => {
  from.close()
  to.close()
  await Promise.all([open.stop(), closed.stop(), upstream.close()])
})

function serverWith(settings: string): Promise<Server> {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'aether.toml'), settings)
  return startServer({ cwd })
}

async function mirror(server: Server, ...args: readonly string[]) {
  const env = { AETHER_TOKEN: `${server.token}` }
  const ran = await aether(['mirror', '--json', '--server', server.url, ...args], { env })
  return { ...ran, data: JSON.parse(ran.stdout || '{}') }
}

/** Notes these artifacts for the site and gives the parts that it lacks. */
async function bundle(site: string, ...artifacts: readonly string[]): Promise<readonly string[]> {
  const list = join(directory, 'list.txt')
  writeFileSync(list, artifacts.join('\r\n'))
  const fetched = await mirror(open, 'fetch', site, list)
  expect(fetched, fetched.stderr).toMatchObject({ exitCode: 0 })
  return exported(site)
}

async function exported(site: string, ...flags: readonly string[]): Promise<readonly string[]> {
  const ran = await mirror(open, 'export', '--for', site, '-o', join(directory, site), ...flags)
  expect(ran, ran.stderr).toMatchObject({ exitCode: 0 })
  return ran.data.parts.map(({ path }: { path: string }) => path)
}

let siteCount = 0

/** A new part with the jar, its POM and the parent. */
async function wholePart(): Promise<string> {
  const [part = ''] = await bundle(`whole-${siteCount++}`, 'org.lib:lib:1.0')
  return part
}

test('files resolve in a closed network from the moment they are imported', async () => {
  // Of its own, so that all files are new.
  const closed = await serverWith(`[mirror]\ntrusted_keys = ["${await publicKey('mirror.key')}"]`)
  const to = new Client(closed)
  onTestFinished(async () => {
    to.close()
    await closed.stop()
  })
  const parts = await bundle('site-a', 'org.lib:lib:1.0', 'com.acme:app:1.0')
  expect(parts).toHaveLength(1)
  const verified = await mirror(closed, 'verify', ...parts)
  expect(verified.data.parts).toMatchObject([{ files: 5, signers: [expect.any(String)] }])
  const imported = await mirror(closed, 'import', ...parts)
  expect(imported, imported.stderr).toMatchObject({ exitCode: 0 })
  expect(imported.data.parts).toMatchObject([{ files: 5, taken: 5, refused: [] }])

  expect((await to.get(`public/${JAR}`)).body.equals(jar)).toBe(true)
  expect((await to.get(`releases/${OWN}`)).body.toString()).toBe('own')
  expect((await to.get('public/org/lib/lib/maven-metadata.xml')).body.toString()).toContain(
    '<release>1.0</release>',
  )
  // Its licence is that of the parent.
  const sbom = JSON.parse(documentIn(parts[0] ?? '', 'sbom.cdx.json'))
  expect(sbom.components).toContainEqual(
    expect.objectContaining({
      purl: 'pkg:maven/org.lib/lib@1.0',
      licenses: [{ license: { name: 'Some Licence' } }],
    }),
  )
  expect((await mirror(closed, 'missing')).data.sites).toMatchObject([{ files: 5, missing: [] }])

  expect(await exported('site-a')).toEqual([])
  expect(await exported('site-a', '--again')).toHaveLength(1)
  expect((await mirror(closed, 'import', ...parts)).data.parts).toMatchObject([{ taken: 0 }])
})

test('parts arrive in any order, and what is not there yet is listed', async () => {
  const first = await bundle('site-b', 'org.lib:lib:1.0')
  const second = await bundle('site-b', 'org.lib:late:1.0')
  await mirror(closed, 'import', await wholePart(), ...second)
  // The files of the first part are there already, since another site had them.
  expect((await mirror(closed, 'missing')).data.sites).toContainEqual(
    expect.objectContaining({ site: 'site-b', files: 5, missing: [] }),
  )
  const other = await serverWith('')
  const untrusted = ['import', '--allow-untrusted']
  const taken = await mirror(other, ...untrusted, ...second)
  expect(taken, taken.stderr).toMatchObject({ exitCode: 0 })
  const [lacking] = (await mirror(other, 'missing')).data.sites
  expect(lacking.missing.map(({ path }: { path: string }) => path)).toContain(JAR)
  await mirror(other, ...untrusted, ...first)
  expect((await mirror(other, 'missing')).data.sites).toMatchObject([{ missing: [] }])
  await other.stop()
})

test('Maven finds plugins by the prefixes that a recorded build has asked for', async () => {
  const token = await recordingFor('site-c')
  const client = new Client(open, { Authorization: `Bearer ${token}` })
  expect((await client.get(`public/${PLUGINS}`)).status).toBe(200)
  client.close()
  await mirror(closed, 'import', ...(await bundle('site-c', 'org.tool:tool-maven-plugin:1')))
  const metadata = (await to.get(`public/${PLUGINS}`)).body.toString()
  expect(metadata).toContain('<prefix>tool</prefix>')
  expect(metadata).not.toContain('other')
})

test('a release that was deleted disappears, and an older part does not bring it back', async () => {
  const path = 'com/acme/bad/1.0/bad-1.0.jar'
  await from.put(`releases/${path}`, 'bad')
  await from.put(`releases/${path.replace('.jar', '.pom')}`, pomOf('com.acme', 'bad', '1.0'))
  // With another artifact of the group inside, no upstream is responsible for the missing one.
  const old = await bundle('site-d', 'com.acme:bad:1.0', 'com.acme:app:1.0')
  await mirror(closed, 'import', ...old)
  expect((await to.get(`public/${path}`)).status).toBe(200)
  expect((await from.delete('releases/com/acme/bad/1.0')).status).toBe(204)
  const [withdrawal = ''] = await exported('site-d')
  await mirror(closed, 'import', withdrawal)
  expect((await to.get(`public/${path}`)).status).toBe(404)
  const again = await mirror(closed, 'import', ...old)
  expect(again.data.parts[0].withdrawn).toContain(`releases/${path}`)
  expect((await to.get(`public/${path}`)).status).toBe(404)
})

test('a release with other bytes is refused and listed, and the rest is taken in', async () => {
  const path = 'com/acme/two/1.0/two-1.0.jar'
  for (const [client, text] of [
    [from, 'theirs'],
    [to, 'ours'],
  ] as const) {
    await client.put(`releases/${path}`, text)
  }
  await from.put(`releases/${path.replace('.jar', '.pom')}`, pomOf('com.acme', 'two', '1.0'))
  const ran = await mirror(closed, 'import', ...(await bundle('site-e', 'com.acme:two:1.0')))
  expect(ran.exitCode).toBe(1)
  expect(ran.stderr).toContain(`aether delete ${path} --repository releases`)
  expect((await to.get(`releases/${path}`)).body.toString()).toBe('ours')
  expect((await to.get(`releases/${path.replace('.jar', '.pom')}`)).status).toBe(200)
})

test('an import that was interrupted goes on where it was', async () => {
  const other = await serverWith('')
  const [part = ''] = await bundle('site-f', 'org.lib:lib:1.0')
  const manifest = documentIn(part, 'manifest.json')
  const files = (JSON.parse(manifest) as Manifest).files
  await new Client(other).send('POST', '/api/v1/repositories', {
    headers: { Authorization: `Bearer ${other.token}` },
    body: JSON.stringify({ name: 'central', url: upstream.url, offline: true }),
  })
  const head = frameHead({ manifest, allowUntrusted: true, files: files.map((_, at) => at) })
  const url = `${other.url}/api/v1/mirror/parts`
  const headers = { Authorization: `Bearer ${other.token}`, 'Content-Length': 10_000_000 }
  const cut = request(url, { method: 'PUT', headers }).on('error', () => {})
  cut.write(head)
  // The jar is the first file; a part of the next one follows.
  cut.write(jar)
  cut.write('<proj')
  const client = new Client(other)
  await expect.poll(async () => (await client.get(`central/${JAR}`)).status).toBe(200)
  cut.destroy()
  const again = await mirror(other, 'import', '--allow-untrusted', part)
  expect(again.data.parts).toMatchObject([{ files: files.length, taken: files.length - 1 }])
  client.close()
  await other.stop()
})

test.each([
  ['is cut off', (part: Buffer) => part.subarray(0, part.length - 1_000), 'damaged'],
  ['has one other bit', flipped, 'has changed'],
  ['names a file outside', (part: Buffer) => withEntry(part, '../evil.jar'), 'invalid relative'],
  ['has two files of one name', (part: Buffer) => withEntry(part, `central/${JAR}`), 'two files'],
  [
    'has a file that nobody vouches for',
    (part: Buffer) => withEntry(part, 'x.jar'),
    'does not list',
  ],
  ['would unpack to more than it is', (part: Buffer) => bomb(part), 'compressed'],
])('a part that %s is refused', async (_, change, why) => {
  const part = await wholePart()
  const changed = join(directory, 'changed.zip')
  writeFileSync(changed, change(readFileSync(part)))
  const verified = await mirror(closed, 'verify', changed)
  expect(verified.exitCode).toBe(1)
  expect(verified.stderr).toContain(why)
})

test('damage that only the server can see is refused by it', async () => {
  const other = await serverWith('')
  const part = await wholePart()
  const changed = join(directory, 'changed.zip')
  writeFileSync(changed, flipped(readFileSync(part)))
  const ran = await mirror(other, 'import', '--allow-untrusted', changed)
  expect(ran.exitCode).toBe(1)
  expect(ran.stderr).toContain(`central/${JAR}`)
  const client = new Client(other)
  expect((await client.get(`central/${JAR}`)).status).toBe(403)
  expect((await client.get(`central/${POM}`)).status).toBe(200)
  client.close()
  await other.stop()
})

test('only parts with the signature of a trusted key are taken in', async () => {
  const [part = ''] = await bundle('site-g', 'org.lib:lib:1.0')
  const stranger = await serverWith(
    `[mirror]\ntrusted_keys = ["${(await aether(['mirror', 'key', join(directory, 'other.key')])).stdout.trim()}"]`,
  )
  const refused = await mirror(stranger, 'import', part)
  expect(refused.exitCode).toBe(1)
  expect(refused.stderr).toMatch(/signed by MCow.*--allow-untrusted/s)
  expect(
    (await mirror(stranger, 'verify', '--trusted', await publicKey('other.key'), part)).exitCode,
  ).toBe(1)

  // Whoever checks parts adds a signature, and the server trusts that one alone.
  const approved = join(directory, 'approved.zip')
  copyFileSync(part, approved)
  const signed = await mirror(stranger, 'approve', approved, '--key', join(directory, 'other.key'))
  expect(signed.data.parts[0].signers).toHaveLength(2)
  const taken = await mirror(stranger, 'import', approved)
  expect(taken, taken.stderr).toMatchObject({ exitCode: 0 })
  await stranger.stop()
})

test.each([
  [['export', '--for', 'nowhere', '-o', 'x'], 'there is no site nowhere'],
  [['record', 'Site A', '--', 'true'], 'not a valid site name'],
  [['import', '/dev/null'], 'not a bundle part'],
  [['import', '/no/such.zip'], 'no such file'],
])('%j says what is wrong', async (args, why) => {
  const ran = await mirror(open, ...args)
  expect(ran.exitCode).toBeGreaterThan(0)
  expect(ran.stderr).toContain(why)
})

async function publicKey(name: string): Promise<string> {
  return (await aether(['mirror', 'key', join(directory, name)])).stdout.trim()
}

async function recordingFor(site: string): Promise<string> {
  const answer = await from.send('POST', '/api/v1/mirror/recordings', {
    headers: { Authorization: `Bearer ${open.token}` },
    body: JSON.stringify({ site }),
  })
  return JSON.parse(answer.body.toString()).token
}

/** A file of a part, found by its name as in a stored zip. */
function documentIn(path: string, name: string): string {
  const part = readFileSync(path)
  const at = part.indexOf(name)
  return part.toString('utf8', at + name.length, at + name.length + part.readUInt32LE(at - 12))
}

/** Another bit in the middle of the jar. */
function flipped(part: Buffer): Buffer {
  const at = part.indexOf(jar.subarray(0, 32)) + 150_000
  part.writeUInt8(part.readUInt8(at) ^ 1, at)
  return part
}

/** The same part with one more file, or with one whose name it has already. */
function withEntry(part: Buffer, name: string, isCompressed = false): Buffer {
  const end = part.length - 22
  const [count, offset] = [part.readUInt16LE(end + 10), part.readUInt32LE(end + 16)]
  const entry = { name, sizeBytes: 4, crc32: crc32('evil'), offset }
  const added = Buffer.concat([localHeader(entry), Buffer.from('evil')])
  const own = Buffer.from(centralDirectory([entry], 0))
  const header = own.subarray(0, own.length - 22)
  if (isCompressed) {
    header.writeUInt16LE(8, 10)
    header.writeUInt32LE(4_000_000_000, 24)
  }
  const tail = Buffer.from(part.subarray(end))
  tail.writeUInt16LE(count + 1, 8)
  tail.writeUInt16LE(count + 1, 10)
  tail.writeUInt32LE(end - offset + header.length, 12)
  tail.writeUInt32LE(offset + added.length, 16)
  return Buffer.concat([part.subarray(0, offset), added, part.subarray(offset, end), header, tail])
}

function bomb(part: Buffer): Buffer {
  return withEntry(part, 'bomb.jar', true)
}
