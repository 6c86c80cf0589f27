import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Client } from '../../../maven/protocol/client.ts'
import { type Server, startServer } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { aether, temporaryDirectory } from '../../fixture.ts'

let server: Server
let client: Client
let central: Upstream

beforeAll(async () => {
  server = await startServer()
  client = new Client(server)
  // It has nothing: what builds get was imported.
  central = await Upstream.start()
  await run('repo', 'add', 'central', '--url', central.url)
})

afterAll(async () => {
  client.close()
  await Promise.all([server.stop(), central.close()])
})

function run(...args: readonly string[]) {
  return aether(args, { env: { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' } })
}

type Files = Readonly<Record<string, string | Uint8Array>>

/** A directory with these files. */
function treeOf(files: Files): string {
  const root = temporaryDirectory()
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content)
  }
  return root
}

function pomOf(groupId: string, artifactId: string, version: string): string {
  return `<project><groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version></project>`
}

/** What a build gets from `public`, or the status when that is no 200. */
async function got(path: string, from = 'public'): Promise<string | number> {
  const { status, body } = await client.get(`${from}/${path}`)
  return status === 200 ? body.toString() : status
}

test('a folder without artifacts is refused, unless it is imported as plain files', async () => {
  const project = treeOf({ 'pom.xml': pomOf('com.p', 'app', '1'), 'notes/secret.txt': 'x' })
  for (const folder of [treeOf({}), project]) {
    const refusal = expect.stringContaining('is not a Maven repository')
    expect(await run('import', folder)).toMatchObject({ exitCode: 1, stderr: refusal })
  }
  expect(await got('notes/secret.txt')).toBe(404)
  expect((await run('import', project, '--raw')).exitCode).toBe(0)
  expect(await got('notes/secret.txt')).toBe('x')
  const withoutPom = treeOf({ 'com/p/bare/1/bare-1.txt': 'x' })
  expect((await run('import', withoutPom)).exitCode).toBe(0)
})

test('brings a repository over, and repeats nothing', async () => {
  const pom = pomOf('com.a', 'lib', '1.0')
  const root = treeOf({
    'com/a/lib/1.0/lib-1.0.pom': pom,
    'com/a/lib/1.0/lib-1.0.pom.sha1': hash('sha1', pom),
    'com/a/lib/1.0/lib-1.0.jar': 'x'.repeat(300_000),
    'com/a/lib/1.1-SNAPSHOT/lib-1.1-20240102.030405-6.jar': 'a build',
    'com/a/maven-metadata.xml':
      '<metadata><plugins><plugin><prefix>lib</prefix><artifactId>lib</artifactId></plugin></plugins></metadata>',
    'com/a/lib/maven-metadata.xml':
      '<metadata><versioning><versions><version>1.0</version><version>1.1-SNAPSHOT</version></versions></versioning></metadata>',
  })
  const first = await run('import', root, '--json')
  expect(first).toMatchObject({ exitCode: 0, stderr: '' })
  expect(JSON.parse(first.stdout).repositories).toEqual({
    releases: { files: 4, newFiles: 2, bytes: expect.any(Number) },
    snapshots: { files: 1, newFiles: 1, bytes: 7 },
  })
  expect(await got('com/a/lib/1.0/lib-1.0.pom')).toBe(pom)
  expect(await got('com/a/lib/1.1-SNAPSHOT/lib-1.1-SNAPSHOT.jar')).toBe('a build')
  expect(await got('com/a/maven-metadata.xml', 'releases')).toContain('<prefix>lib</prefix>')
  const again = await run('import', root)
  expect(again).toMatchObject({ exitCode: 0, stderr: '' })
  expect(again.stdout).toMatch(/releases +4 files +0 are new/)
})

test('finds the repository root even if the first POM has a property in its coordinates', async () => {
  const pom = pomOf('com.rooted', 'second', '1.0')
  const root = treeOf({
    'com/rooted/first/1.0/first-1.0.pom': pomOf('${group}', 'first', '1.0'),
    'com/rooted/second/1.0/second-1.0.pom': pom,
  })
  const imported = await run('import', root, '--json')
  expect(imported).toMatchObject({ exitCode: 0 })
  expect(JSON.parse(imported.stdout).repositories.releases).toMatchObject({ newFiles: 2 })
  expect(await got('com/rooted/second/1.0/second-1.0.pom')).toBe(pom)
})

test('lists each file that cannot be taken, and takes the others', async () => {
  const root = treeOf({
    'com/b/lib/1.0/lib-1.0.pom': pomOf('com.b', 'lib', '1.0'),
    'com/b/lib/1.0/lib-1.0.jar': 'damaged',
    'com/b/lib/1.0/lib-1.0.jar.sha1': hash('sha1', 'sound'),
    'com/b/lib/1.0/lib-1.0-a.jar': 'its checksum file is no checksum',
    'com/b/lib/1.0/lib-1.0-a.jar.sha1': '<html>',
    'com/b/lib/1.0/lib-1.0-b.jar': 'checked by PowerShell',
    'com/b/lib/1.0/lib-1.0-b.jar.sha1': Buffer.from(
      `\uFEFF${hash('sha1', 'checked by PowerShell').toUpperCase()}\r\n`,
      'utf16le',
    ),
    'com/b/lib/1.0/lib-1.0-empty.jar': '',
    'com/b/lib/1.0/lib-1.0-lost.jar.md5': hash('md5', 'lost'),
    'com/b/lib/1.0/a;b.txt': 'a name that no URL may have',
    'com/b/lib/1.0/.DS_Store': 'noise',
  })
  const version = join(root, 'com/b/lib/1.0')
  writeFileSync(Buffer.from(`${version}/lib-1.0-\xfcber.txt`, 'latin1'), 'a name in Latin-1')
  writeFileSync(join(version, 'lib-1.0-u\u0308ber.jar'), 'a name of macOS')
  symlinkSync(join(version, 'lib-1.0.pom'), join(version, 'lib-1.0-linked.pom'))
  symlinkSync(root, join(version, 'endless'))
  symlinkSync('nowhere', join(version, 'broken'))
  const { exitCode, stdout, stderr } = await run('import', root, '--json')
  expect(exitCode).toBe(1)
  const { missing, error } = JSON.parse(stdout)
  const reasons = missing.map(({ file, why }: Record<string, string>) => [
    file?.slice(version.length + 1),
    why,
  ])
  expect(Object.fromEntries(reasons)).toEqual({
    'a;b.txt': expect.stringContaining("contains ';'"),
    broken: 'there is no such file or directory',
    endless: expect.stringContaining('links back'),
    'lib-1.0-empty.jar': 'it is empty',
    'lib-1.0-lost.jar.md5': 'it is a checksum for lib-1.0-lost.jar, which is missing',
    'lib-1.0.jar': expect.stringContaining(`header says ${hash('sha1', 'sound')}`),
  })
  expect(error.message).toMatch(/^6 of \d+ files are missing/)
  expect(stderr).toContain('lib-1.0-empty.jar: it is empty\n')
  expect(await got('com/b/lib/1.0/lib-1.0-linked.pom')).toContain('com.b')
  expect(await got('com/b/lib/1.0/lib-1.0-a.jar')).toContain('no checksum')
  expect(await got('com/b/lib/1.0/lib-1.0-b.jar')).toContain('PowerShell')
  expect(await got(`com/b/lib/1.0/${encodeURIComponent('lib-1.0-\u00fcber.txt')}`)).toContain(
    'Latin',
  )
  expect(await got(`com/b/lib/1.0/${encodeURIComponent('lib-1.0-\u00fcber.jar')}`)).toContain(
    'macOS',
  )
})

test('finds the repositories that a server keeps side by side', async () => {
  const files = {
    'repositories/releases/com/c/lib/1.0/lib-1.0.pom': pomOf('com.c', 'lib', '1.0'),
    'repositories/snapshots/com/c/lib/2-SNAPSHOT/lib-2-20240102.030405-6.pom': pomOf(
      'com.c',
      'lib',
      '2-SNAPSHOT',
    ),
    'repositories/unheard/com/c/other/1.0/other-1.0.pom': pomOf('com.c', 'other', '1.0'),
    'configuration.json': '{}',
  }
  const root = treeOf(files)
  const { exitCode, stderr } = await run('import', root)
  expect(exitCode).toBe(1)
  expect(stderr).toContain('the repositories releases, snapshots, unheard')
  expect(stderr).toContain('configuration.json')
  expect(stderr).toContain('1 file cannot be imported: the server has no repository unheard')
  expect(await got('com/c/lib/1.0/lib-1.0.pom')).toBe(pomOf('com.c', 'lib', '1.0'))
  expect(await got('com/c/lib/2-SNAPSHOT/lib-2-SNAPSHOT.pom')).toContain('2-SNAPSHOT')
  expect((await run('import', root, '--repository', 'releases')).exitCode).toBe(0)
  expect(await got('com/c/other/1.0/other-1.0.pom')).toContain('other')
})

test('takes a directory out of the middle of a repository', async () => {
  const root = treeOf({ 'lib/1.0/lib-1.0.pom': pomOf('com.d.e', 'lib', '1.0') })
  expect((await run('import', root)).exitCode).toBe(0)
  expect(await got('com/d/e/lib/1.0/lib-1.0.pom')).toContain('com.d.e')
})

test('keeps what Maven has fetched apart from what it has installed', async () => {
  const [lib, app] = [pomOf('org.lib', 'lib', '1.0'), pomOf('com.f', 'app', '1-SNAPSHOT')]
  const root = treeOf({
    'org/lib/lib/1.0/lib-1.0.pom': lib,
    'org/lib/lib/1.0/lib-1.0.pom.sha1': hash('sha1', lib),
    'org/lib/lib/1.0/_remote.repositories': `#NOTE\nlib-1.0.pom>central=\nlib-1.0.txt>central-${hash('sha1', 'its URL')}=\n`,
    'org/lib/lib/1.0/lib-1.0.txt': 'notes',
    'org/lib/lib/1.1/lib-1.1.pom.lastUpdated': '#NOTE',
    'org/lib/lib/maven-metadata-central.xml':
      '<metadata><groupId>org.lib</groupId><artifactId>lib</artifactId><versioning><versions><version>1.0</version></versions></versioning></metadata>',
    'org/lib/lib/resolver-status.properties': '#NOTE',
    'com/f/app/1-SNAPSHOT/app-1-SNAPSHOT.pom': app,
    'com/f/app/1-SNAPSHOT/_remote.repositories': 'app-1-SNAPSHOT.pom>=\n',
    'com/f/app/1-SNAPSHOT/maven-metadata-local.xml':
      '<metadata><groupId>com.f</groupId><artifactId>app</artifactId><version>1-SNAPSHOT</version></metadata>',
  })
  expect(await run('import', root)).toMatchObject({ exitCode: 0, stderr: '' })
  expect(await got('org/lib/lib/1.0/lib-1.0.pom', 'central')).toBe(lib)
  expect(await got('org/lib/lib/1.0/lib-1.0.txt', 'central')).toBe('notes')
  expect(await got('org/lib/lib/1.0/lib-1.0.pom', 'releases')).toBe(404)
  expect(await got('org/lib/lib/maven-metadata.xml', 'central')).toContain('<version>1.0<')
  expect(await got('com/f/app/1-SNAPSHOT/app-1-SNAPSHOT.pom', 'snapshots')).toBe(app)
  const builds = async () => (await client.get('snapshots/com/f/app/1-SNAPSHOT/')).body.toString()
  const before = await builds()
  expect((await run('import', root)).exitCode).toBe(0)
  expect(await builds()).toBe(before)
})

/** A blob as Nexus 3 writes it. */
function blob(
  at: string,
  name: string,
  body: string,
  more = '',
  repository = 'maven-releases',
): Files {
  const sha1 = hash('sha1', body)
  const properties = `#2024-02-04 13:45:00,000+0000
#Sun Feb 04 13:45:00 UTC 2024
@BlobStore.created-by=admin
size=${body.length}
@Bucket.repo-name=${repository}
creationTime=1707054300000
@BlobStore.created-by-ip=127.0.0.1
@BlobStore.content-type=application/octet-stream
@BlobStore.blob-name=${name}
sha1=${sha1}
${more}`
  return { [`${at}.properties`]: properties, [`${at}.bytes`]: body }
}

/** Lists and serves files as Nexus does: the listing is at another address than the files, and one of its links leads elsewhere. */
async function startNexus(files: Files): Promise<string> {
  const nexus = createServer(({ url = '', headers }, response) => {
    if (headers.authorization !== `Basic ${btoa('me:secret')}`) {
      response.writeHead(401).end()
      return
    }
    const [, browsed] = /^\/service\/rest\/repository\/browse\/old\/(.*)$/.exec(url) ?? []
    const file = files[decodeURIComponent(url.replace('/repository/old/', ''))]
    if (browsed !== undefined) {
      const below = Object.keys(files).filter((path) => path.startsWith(browsed))
      const names = new Set(below.map((path) => /^[^/]+\/?/.exec(path.slice(browsed.length))?.[0]))
      const links = [...names].map((name = '') =>
        name.endsWith('/')
          ? name
          : `http://${headers.host}/repository/old/${browsed}${encodeURIComponent(name)}`,
      )
      const all = ['../', '?C=N;O=D', 'http://127.0.0.1:9/', ...links]
      response.end(all.map((link) => `<a href="${link}">${link}</a>`).join('\n'))
    } else if (url === '/service/rest/v1/repositories') {
      const names = [
        { name: 'old', format: 'maven2', type: 'hosted' },
        { name: 'all', format: 'maven2', type: 'group' },
        { name: 'pictures', format: 'raw', type: 'hosted' },
      ]
      response.end(JSON.stringify(names))
    } else if (url === '/') response.end('<a href="/#browse">Welcome</a>')
    else if (url === '/repository/old/') {
      response.end(
        '<a href="/#browse/browse:old">browse</a> <a href="../../service/rest/repository/browse/old/">HTML index</a>',
      )
    } else if (file === undefined) response.writeHead(404).end()
    else {
      const sum = hash('sha1', url.includes('damaged') ? 'sound' : file)
      response.writeHead(200, { 'Content-Length': file.length, ETag: `"{SHA1{${sum}}}"` }).end(file)
    }
  })
  nexus.listen(0, '127.0.0.1')
  await once(nexus, 'listening')
  onTestFinished(() => {
    nexus.close()
    nexus.closeAllConnections()
  })
  return `http://127.0.0.1:${(nexus.address() as AddressInfo).port}/repository/old`
}

test('follows the listings of another server', async () => {
  const jar = Buffer.alloc(400_000, 'jar')
  const url = await startNexus({
    'com/k/lib/1.0/lib-1.0.pom': pomOf('com.k', 'lib', '1.0'),
    'com/k/lib/1.0/lib-1.0.pom.sha1': 'not needed',
    'com/k/lib/1.0/lib-1.0.jar': jar,
    'com/k/lib/1.0/lib-1.0-\u00fcber.txt': 'encoded',
    'com/k/lib/1.0/lib-1.0-damaged.jar': 'damaged',
  })
  const NETRC = join(treeOf({ netrc: 'machine 127.0.0.1 login me\n password secret\n' }), 'netrc')
  const refused = await run('import', url)
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('~/.netrc') })
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '', NETRC }
  const { exitCode, stdout } = await aether(['import', url, '--json'], { env })
  expect(exitCode).toBe(1)
  const { missing, repositories } = JSON.parse(stdout)
  expect(missing).toEqual([
    { file: `${url}/com/k/lib/1.0/lib-1.0-damaged.jar`, why: expect.any(String) },
  ])
  expect(repositories.releases).toMatchObject({ files: 3, newFiles: 3 })
  expect((await client.get('releases/com/k/lib/1.0/lib-1.0.jar')).body.equals(jar)).toBe(true)
  expect(await got(`com/k/lib/1.0/${encodeURIComponent('lib-1.0-\u00fcber.txt')}`)).toBe('encoded')
  const whole = await aether(['import', new URL(url).origin, '--json'], { env })
  expect(JSON.parse(whole.stdout)).toMatchObject({
    kind: 'the repositories old',
    repositories: { releases: { files: 3, newFiles: 0 } },
    missingFiles: 1,
  })
})

test('copies a repository of another Aether', async () => {
  await client.put('releases/com/l/lib/1.0/lib-1.0.pom', pomOf('com.l', 'lib', '1.0'))
  await run('repo', 'add', 'copy', '--type', 'hosted')
  const from = `${server.url}/repository/releases/com/l`
  const copied = await run('import', from, '--repository', 'copy')
  expect(copied).toMatchObject({ exitCode: 0, stderr: '' })
  expect(await got('com/l/lib/1.0/lib-1.0.pom', 'copy')).toContain('com.l')
})

test('reads a blob store of Nexus in both layouts, without deleted blobs', async () => {
  const content = 'blobs/default/content'
  const root = treeOf({
    'blobs/default/metadata.properties': 'type=file/1',
    ...blob(
      `${content}/vol-01/chap-02/a`,
      'com/g/lib/1.0/lib-1.0.pom',
      pomOf('com.g', 'lib', '1.0'),
    ),
    ...blob(`${content}/vol-01/chap-02/b`, 'com/g/lib/1.0/lib-1.0.pom.sha1', 'whatever'),
    ...blob(`${content}/vol-43/chap-47/c`, 'com/g/lib/1.1/lib-1.1.pom', 'x', 'deleted=true\n'),
    ...blob(
      `${content}/2025/02/04/13/45/d`,
      '/com/g/lib/1.0/lib-1.0-\\u00fc\\ b.txt',
      'new layout',
    ),
    ...blob(
      `${content}/2025/02/04/13/45/e`,
      '/org/h/h/1/h-1.pom',
      pomOf('org.h', 'h', '1'),
      '',
      'maven-central',
    ),
    [`${content}/tmp/f.bytes`]: 'an upload',
  })
  const { exitCode, stdout } = await run('import', root, '--json')
  expect(exitCode).toBe(0)
  expect(JSON.parse(stdout).repositories).toMatchObject({
    releases: { files: 2, newFiles: 2 },
    central: { files: 1, newFiles: 1 },
  })
  expect(await got('com/g/lib/1.0/lib-1.0.pom')).toContain('com.g')
  expect(await got(`com/g/lib/1.0/${encodeURIComponent('lib-1.0-\u00fc b.txt')}`)).toBe(
    'new layout',
  )
  expect(await got('com/g/lib/1.1/lib-1.1.pom', 'releases')).toBe(404)
  expect(await got('org/h/h/1/h-1.pom', 'central')).toContain('org.h')
})

test('reads the system export of Artifactory', async () => {
  const described = (body: string) =>
    `<artifactory-file><size>${body.length}</size><additionalInfo><checksumsInfo><checksums><checksum><type>sha1</type><original>NO_ORIG</original><actual>${hash('sha1', body)}</actual></checksum></checksums></checksumsInfo></additionalInfo></artifactory-file>`
  const [pom, cached] = [pomOf('com.i', 'lib', '1.0'), pomOf('org.j', 'j', '1')]
  const [local, cache] = [
    '20240102/repositories/libs-release-local',
    '20240102/repositories/central-cache',
  ]
  const root = treeOf({
    '20240102/etc/artifactory.config.xml': '<config/>',
    [`${local}/com/i/lib/1.0/lib-1.0.pom`]: pom,
    [`${local}/com/i/lib/1.0/lib-1.0.pom.artifactory-metadata/artifactory-file.xml`]:
      described(pom),
    [`${local}/com/i/lib/1.0/lib-1.0.jar`]: 'damaged',
    [`${local}/com/i/lib/1.0/lib-1.0.jar.artifactory-metadata/artifactory-file.xml`]:
      described('sound'),
    [`${cache}/org/j/j/1/j-1.pom`]: cached,
    [`${cache}/.artifactory-metadata/artifactory-folder.xml`]: '<artifactory-folder/>',
  })
  const { exitCode, stdout } = await run('import', root, '--json')
  expect(exitCode).toBe(1)
  const { missing, missingFiles } = JSON.parse(stdout)
  expect(missingFiles).toBe(1)
  expect(missing[0].file).toMatch(/lib-1.0.jar$/)
  expect(await got('com/i/lib/1.0/lib-1.0.pom', 'releases')).toBe(pom)
  expect(await got('org/j/j/1/j-1.pom', 'central')).toBe(cached)
})
