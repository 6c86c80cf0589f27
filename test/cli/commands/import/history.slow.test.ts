import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { TimeLeft } from '../../../../src/cli/commands/import/progress.ts'
import { Spool } from '../../../../src/migration/import/spool.ts'
import { type Actor, pomPath, startCompany } from '../../../node/access/fixture.ts'
import type { Server } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { temporaryDirectory } from '../../fixture.ts'

const DAY_MS = 86_400_000
const THEN_MS = Date.UTC(2019, 2, 1)
const THEN = new Date(THEN_MS).toUTCString()

let server: Server
let admin: Actor

beforeAll(async () => {
  ;({ server, admin } = await startCompany())
})

afterAll(() => server.stop())

/** A directory with these files, all of one date. */
function treeOf(files: Record<string, string>, modifiedMs = THEN_MS): string {
  const root = temporaryDirectory()
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content)
    utimesSync(join(root, path), modifiedMs / 1_000, modifiedMs / 1_000)
  }
  return root
}

function pomOf(coordinates: string): string {
  const [groupId, artifactId, version] = coordinates.split(':')
  return `<project><groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version><packaging>pom</packaging></project>`
}

function poms(...all: string[]): Record<string, string> {
  return Object.fromEntries(all.map((each) => [pomPath(each), pomOf(each)]))
}

async function dateOf(path: string) {
  return (await admin.get(path)).headers.get('last-modified')
}

async function assetOf(repository: string, path: string) {
  const { text } = await admin.get(`/service/rest/v1/assets?repository=${repository}`)
  return JSON.parse(text).items.find((item) => item.path === `/${path}`)
}

/** A new hosted repository with the files of `from`. */
async function importInto(repository: string, from: string) {
  await admin.ok(`repo add ${repository} --type hosted`)
  return admin.json(`import ${from} --repository ${repository}`)
}

async function wouldGo(repository: string, rule: string) {
  const preview = await admin.ok(`repo set ${repository} ${rule} --dry-run`)
  const [removed] = preview.split(/^kept +reason$/m)
  return removed.match(/\bcom\.\w+:\w+:\d+/g) ?? []
}

test('files of a directory keep their dates, and count as used until the import', async () => {
  await importInto('dated', treeOf(poms('com.a:app:1', 'com.a:app:2')))
  expect(await dateOf(`dated/${pomPath('com.a:app:1')}`)).toBe(THEN)
  expect(await wouldGo('dated', '--keep-age 365d')).toEqual(['com.a:app:1'])
  expect(await wouldGo('dated', '--keep-used 30d')).toEqual([])
})

test('an import warns of clean-up rules that go by the old dates', async () => {
  await admin.ok('repo add aging --type hosted --keep-age 365d')
  const root = treeOf(poms('com.aging:app:1', 'com.aging:app:2'))
  const warningsOf = async (flags: string) => (await admin.json(`import ${root} ${flags}`)).warnings
  const warning = expect.stringMatching(/rules of aging .* aether repo cleanup aging --dry-run/)
  expect(await warningsOf('--repository aging --dry-run')).toEqual([warning])
  expect(await warningsOf('--repository aging')).toEqual([warning])
  expect(await warningsOf('--repository aging')).toEqual([])
  expect(await warningsOf('--repository releases')).toEqual([])
})

test.each([0, Date.now() + 400 * DAY_MS])('a file of the time %i counts as new', async (timeMs) => {
  const name = `com.b:app:${timeMs}`
  const beforeMs = Date.now() - 1_000
  await admin.ok(`import ${treeOf(poms(name), timeMs)}`)
  const keptMs = Date.parse(await dateOf(`releases/${pomPath(name)}`))
  expect(keptMs).toBeGreaterThanOrEqual(beforeMs)
  expect(keptMs).toBeLessThanOrEqual(Date.now())
})

test('a file with a literal SNAPSHOT name becomes one build of its date', async () => {
  const path = pomPath('com.c:app:1-SNAPSHOT')
  const root = treeOf(poms('com.c:app:1-SNAPSHOT'))
  await admin.ok(`import ${root}`)
  expect((await admin.json(`import ${root}`)).repositories.snapshots.newFiles).toBe(0)
  expect(await dateOf(`snapshots/${path.replace(/SNAPSHOT\.pom/, '20190301.000000-1.pom')}`)).toBe(
    THEN,
  )
})

test("Nexus 2's attributes tell who deployed a file and when it was last used", async () => {
  const attributes = (usedMs: number) =>
    JSON.stringify({
      'request.user': 'Jürgen',
      'storageItem-modified': String(THEN_MS),
      'storageItem-lastRequested': String(usedMs),
    })
  const usedMs = Date.now() - 3 * DAY_MS
  const files = {
    ...poms('com.d:app:1', 'com.d:app:2', 'com.d:app:3'),
    [`.nexus/attributes/${pomPath('com.d:app:1')}`]: attributes(THEN_MS),
    [`.nexus/attributes/${pomPath('com.d:app:2')}`]: attributes(usedMs),
    [`.nexus/attributes/${pomPath('com.d:app:3')}`]: 'damaged',
  }
  await importInto('two', treeOf(files, Date.now()))
  expect(await assetOf('two', pomPath('com.d:app:1'))).toMatchObject({
    uploader: 'Jürgen (imported)',
    lastModified: '2019-03-01T00:00:00.000+00:00',
  })
  expect(await wouldGo('two', '--keep-used 30d')).toEqual(['com.d:app:1'])
  expect((await admin.json('usage com.d:app:2')).entries).toMatchObject([{ lastUsedMs: usedMs }])
})

test("Artifactory's export and the blobs of Nexus 3 have histories too", async () => {
  const path = pomPath('com.e:app:1')
  const exported = {
    ...poms('com.e:app:1'),
    [`${path}.artifactory-metadata/artifactory-file.xml`]: `<artifactory-file><lastModified>${THEN_MS}</lastModified><additionalInfo><createdBy>ci</createdBy></additionalInfo></artifactory-file>`,
    [`${path}.artifactory-metadata/artifactory.stats.xml`]: `<artifactory.stats><lastDownloaded>${THEN_MS + DAY_MS}</lastDownloaded></artifactory.stats>`,
  }
  const blobs = {
    'content/vol-01/chap-01/a.bytes': pomOf('com.e:app:1'),
    'content/vol-01/chap-01/a.properties': `@BlobStore.blob-name=/${path}\n@Bucket.repo-name=blobs\n@BlobStore.created-by=ci\ncreationTime=${THEN_MS}\n`,
  }
  await importInto('exported', treeOf(exported, Date.now()))
  await importInto('blobs', treeOf(blobs, Date.now()))
  const history = { uploader: 'ci (imported)', lastModified: '2019-03-01T00:00:00.000+00:00' }
  const lastDownloaded = '2019-03-02T00:00:00.000+00:00'
  expect(await assetOf('exported', path)).toMatchObject({ ...history, lastDownloaded })
  expect(await assetOf('blobs', path)).toMatchObject(history)
})

test('copies keep their dates, and finding out what is new asks no upstream', async () => {
  const upstream = await Upstream.start()
  await admin.ok(`repo add far --url ${upstream.url}`)
  const command = `import ${treeOf(poms('org.f:lib:1'))} --repository far`
  await admin.ok(command)
  expect((await admin.json(command)).repositories.far).toMatchObject({ files: 1, newFiles: 0 })
  expect(await dateOf(`far/${pomPath('org.f:lib:1')}`)).toBe(THEN)
  expect(upstream.requests.filter((each) => JSON.stringify(each).includes('lib-1'))).toEqual([])
  await admin.ok('repo remove far')
  await upstream.close()
})

test('a server is compared after the copy, and gives its dates', async () => {
  await importInto('old', treeOf(poms('com.g:app:1')))
  writeFileSync(join(admin.home, '.netrc'), `default login any password ${admin.token}`)
  const { comparison } = await importInto('new', `${server.url}/repository/old/com`)
  expect(comparison).toMatchObject({ files: 1, differentFiles: 0 })
  expect(await dateOf(`new/${pomPath('com.g:app:1')}`)).toBe(THEN)
})

test('only administrators can set a date', async () => {
  const deployer = await admin.createToken('deployer --role deploy')
  const put = async (actor: Actor, headers: object) =>
    (await actor.send('PUT', `releases/${pomPath('com.h:app:1')}`, 'x', headers)).status
  const deployed = { 'Aether-Deployed': '2019-03-01T00:00:00Z' }
  expect(await put(deployer, deployed)).toBe(403)
  expect(await put(deployer, { 'Aether-Deployed-By': 'admin' })).toBe(403)
  expect(await put(admin, { 'Aether-Deployed': '2019' })).toBe(400)
  expect(await put(admin, { ...deployed, 'Aether-Deployed-By': '%0A' })).toBe(400)
  expect(await put(admin, { ...deployed, 'Aether-Last-Download': 'soon' })).toBe(400)
  const said = await deployer.ok(`import ${treeOf(poms('com.h:app:2'))}`)
  expect(said).toContain('Only an administrator can preserve file timestamps')
  expect(await dateOf(`releases/${pomPath('com.h:app:2')}`)).not.toBe(THEN)
})

test('the time left goes by the recent rate', () => {
  const left = new TimeLeft(0)
  expect(left.estimateMs(100, 5, 100_000)).toBeUndefined()
  // What an interrupted run has copied is passed quickly.
  expect(left.estimateMs(20_000, 80_000, 100_000)).toBe(5_000)
  expect(left.estimateMs(40_000, 82_000, 100_000)).toBe(180_000)
})

test('a spool returns long lists whole and in order', async () => {
  const spool = new Spool()
  const values = Array.from({ length: 5_000 }, (_, index) => ({ path: `größe/€€€€€€€/${index}` }))
  for (const value of values) spool.add(value)
  expect(await Array.fromAsync(spool.values())).toEqual(values)
  spool.close()
})

test('one release in two members is imported, unless a build has received the other', async () => {
  for (const name of ['archive', 'patched']) await admin.ok(`repo add ${name} --type hosted`)
  await admin.ok('repo add both --members patched,archive')
  const filesOf = (version: string, ...repositories: string[]) => {
    const name = `com.twice:lib:${version}`
    const bodyIn = (repository: string) => `${pomOf(name)}<!--${repository}-->`
    return Object.fromEntries(repositories.map((it) => [`${it}/${pomPath(name)}`, bodyIn(it)]))
  }
  const served = async (version: string) =>
    (await admin.get(`both/${pomPath(`com.twice:lib:${version}`)}`)).text
  // A download from the source server does not count.
  const attributes = `archive/.nexus/attributes/${pomPath('com.twice:lib:1')}`
  const used = JSON.stringify({ 'storageItem-lastRequested': String(THEN_MS) })
  await admin.ok(`import ${treeOf({ ...filesOf('1', 'archive'), [attributes]: used })}`)
  await admin.ok(`import ${treeOf(filesOf('1', 'patched'))}`)
  expect(await served('1')).toContain('patched')

  await admin.ok(`import ${treeOf(filesOf('2', 'archive'))}`)
  expect(await served('2')).toContain('archive')
  const { exitCode, stdout, stderr } = await admin.run(`import ${treeOf(filesOf('2', 'patched'))}`)
  expect(exitCode).toBe(1)
  expect(stdout + stderr).toContain("'both' already serves com/twice/lib/2/lib-2.pom")
  expect(await served('2')).toContain('archive')
})
