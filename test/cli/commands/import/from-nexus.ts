/** The cut-over from a real Nexus to one node: the copy, old URLs, scripts and staging. */
import { spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { globSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { concurrently } from '../../../../src/base/concurrently.ts'
import { repositoryNameFor } from '../../../../src/maven/index.ts'
import { noise } from '../../../maven/protocol/client.ts'
import { Actor } from '../../../node/access/fixture.ts'
import { cleanEnvironment } from '../../../support/fixture/environment.ts'
import { NEXUS_ADMIN, type Nexus } from '../../../support/fixture/nexus.ts'
import { rounds } from '../../../support/fixture/seed.ts'
import { type Server, startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { LAUNCHER } from '../../../system/bench/aether.ts'
import { dependency, Maven } from '../../../system/clients/maven.ts'
import { aether } from '../../fixture.ts'

const API = '/service/rest/v1'
const CI = { name: 'Jenkins', password: 'old secret' }
const PUBLISHED = 'Fri, 01 Mar 2019 10:00:00 GMT'

let nexus: Nexus
let server: Server
let admin: Actor

/** A hosted repository on both servers, and the command that copies it. */
async function addHosted(name: string): Promise<string> {
  await nexus.addHosted(name, { maven: { versionPolicy: 'MIXED' } })
  await admin.ok(`repo add ${repositoryNameFor(name)} --type hosted`)
  return `import ${nexus.url}/repository/${name}`
}

function jar(artifact: string, version: number): string {
  return `com/acme/${artifact}/${version}/${artifact}-${version}.jar`
}

async function listed(kind: string, repository: string) {
  return JSON.parse((await admin.get(`${API}/${kind}?repository=${repository}`)).text).items
}

/** Ids and addresses are each server's own, and only Nexus notes a copy's downloads. */
function comparable(assets) {
  const shown = assets.map((asset) => {
    const { path, repository, format, fileSize, checksum, maven2 } = asset
    const fields = Object.keys(asset).sort()
    const { baseVersion: _baseVersion, ...coordinates } = maven2
    const sums = [checksum.sha1, checksum.sha256]
    return { fields, path, repository, format, fileSize, sums, coordinates }
  })
  return shown.sort((a, b) => a.path.localeCompare(b.path))
}

/** What a script sees that lists the repository `scripts`, and deletes a release and a file. */
async function runScript(send: (path: string, init?: object) => Promise<Response>) {
  const items = async (kind: string) =>
    (await (await send(`${API}/${kind}?repository=scripts`)).json()).items
  const [assets, components] = [await items('assets'), await items('components')]
  const release = `/components/${components.find(({ version }) => version === '1').id}`
  const file = `/assets/${assets.find(({ path }) => path.includes('SNAPSHOT')).id}`
  const requests = [
    ...['/assets', '/assets?repository=no', '/assets/abc'].map((path) => ['GET', path]),
    ...[release, file].flatMap((path) =>
      ['GET', 'DELETE', 'GET', 'DELETE'].map((it) => [it, path]),
    ),
  ]
  const statuses = []
  for (const [method, path] of requests) statuses.push((await send(API + path, { method })).status)
  return {
    assets: comparable(assets),
    components: components.map((each) => ({ ...each, id: '', assets: comparable(each.assets) })),
    statuses,
    left: (await items('assets')).filter(({ path }) => path.endsWith('.jar')),
  }
}

export function testImport(emptyNexus: () => Promise<Nexus>) {
  beforeAll(async () => {
    nexus = await emptyNexus()
    await nexus.addUser(CI, ['nx-admin'])
    server = await startServer()
    admin = new Actor(server.url, server.token)
    const login = `default login ${NEXUS_ADMIN.name} password ${NEXUS_ADMIN.password}`
    writeFileSync(join(admin.home, '.netrc'), login)
  })

  afterAll(() => server?.kill())

  test('files keep their history, and the downloads of the copy are not part of it', async () => {
    const command = await addHosted('Libs.Release')
    const large = noise(700_000, 'large')
    for (const version of [1, 2, 3]) await nexus.put('Libs.Release', jar('app', version), large, CI)
    await nexus.get('Libs.Release', jar('app', 2))
    const historyOf = ({ path, blobCreated, lastDownloaded }) => [path, blobCreated, lastDownloaded]
    const there = (await nexus.list('assets', 'Libs.Release')).map(historyOf)
    await admin.ok(command)
    await nexus.put('Libs.Release', jar('app', 4), 'new', CI)
    const [first] = await nexus.list('assets', 'Libs.Release')
    await nexus.api('DELETE', `/v1/assets/${first.id}`)
    const { repositories, comparison } = await admin.json(command)
    expect(repositories['libs-release'].newFiles).toBe(1)
    const extra = [`libs-release/${jar('app', 1)}`]
    expect(comparison).toMatchObject({ files: 3, differentFiles: 0, extra })
    const here = await listed('assets', 'libs-release')
    expect(here.slice(0, 3).map(historyOf)).toEqual(there)
    expect(here[0].uploader).toBe('Jenkins (imported)')
  })

  test('a file with other bytes here fails the comparison', async () => {
    const command = await addHosted('clash')
    await nexus.put('clash', jar('app', 1), 'there')
    const rival = await admin.createToken('rival --role deploy')
    await rival.send('PUT', `clash/${jar('app', 1)}`, 'here')
    const { exitCode, stderr } = await admin.run(command)
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(hash('sha1', 'there'))])
  })

  test('a large file whose blob Nexus has lost is named, and the others are copied', async () => {
    const command = await addHosted('lossy')
    for (const version of [1, 2]) {
      await nexus.put('lossy', jar('app', version), noise(300_000 + version, 'lossy'))
    }
    const blobs = globSync(join(nexus.data, 'blobs/**/*.bytes'))
    rmSync(blobs.find((path) => statSync(path).size === 300_001))
    const { stdout } = await admin.run(`${command} --json`)
    expect(JSON.parse(stdout)).toMatchObject({
      missing: [{ file: expect.stringContaining(jar('app', 1)) }],
      comparison: { files: 2, differentFiles: 1 },
    })
  })

  test('copies come along although their upstream is gone', async () => {
    const upstream = await Upstream.start()
    const path = 'org/far/lib/1/lib-1.jar'
    upstream.answer(path, { body: 'far', headers: { 'Last-Modified': PUBLISHED } })
    await nexus.addProxy('far', upstream.url)
    await nexus.get('far', path)
    await admin.ok(`repo add far --url ${upstream.url}`)
    await upstream.close()
    await admin.ok(`import ${nexus.url}/repository/far`)
    const { text, headers } = await admin.get(`far/${path}`)
    expect([text, headers.get('last-modified')]).toEqual(['far', PUBLISHED])
  })

  test('a killed copy goes on where it ended, and shows its progress', async () => {
    const command = (await addHosted('many')).split(' ')
    const count = rounds(200, 400)
    await concurrently(Array(count).keys(), 4, (at) => nexus.put('many', jar('many', at), `${at}`))
    const env = { ...cleanEnvironment(), ...admin.env }
    const child = spawn(process.execPath, [LAUNCHER, ...command], { env, stdio: 'ignore' })
    const exited = once(child, 'exit')
    const copied = async () => (await listed('assets', 'many')).length
    await expect.poll(copied, { timeout: 120_000 }).toBeGreaterThan(0)
    child.kill('SIGKILL')
    await exited
    const { exitCode, stdout, stderr } = await aether(command, { env: admin.env, isTTY: true })
    expect(exitCode, stderr).toBe(0)
    expect(stderr).toMatch(new RegExp(`copying: \\d+ of ${count} files`))
    // The comparison would exit with 1 if one of these differed.
    expect(stdout).toMatch(new RegExp(`\\b${count} files:`))
    expect(Number(/many +\d+ files +(\d+) /.exec(stdout)[1])).toBeLessThan(count)
  })

  test('scripts get the answers that Nexus gives', async () => {
    const command = await addHosted('scripts')
    const build = 'com/acme/app/2-SNAPSHOT/app-2-20240102.030405-1.jar'
    const paths = [jar('app', 1), jar('app', 1).replace('.jar', '-sources.jar'), build]
    for (const path of paths) await nexus.put('scripts', path, path)
    await admin.ok(command)
    const headers = { Authorization: `Bearer ${admin.token}` }
    const ours = await runScript((path, init) => fetch(admin.url + path, { ...init, headers }))
    expect(ours).toEqual(await runScript((path, init) => nexus.fetch(path, init)))
  })

  test('Maven needs only another port, and its staging plugin learns what to do', async () => {
    const command = await addHosted('builds')
    const maven = new Maven(temporaryDirectory(), nexus.url)
    expect((await maven.fetchPlugins()).code).toBe(0)
    const account = `<id>aether</id><username>${CI.name}</username><password>${CI.password}</password>`
    const settings = `<settings><servers><server>${account}</server></servers></settings>`
    const build = (url: string, pom, goals = ['deploy']) => {
      const text = maven.pom(pom).replaceAll(/<url>[^<]*/g, `<url>${url}`)
      const project = maven.project({ 'pom.xml': text, 'settings.xml': settings })
      return maven.mvn(project, ['-s', 'settings.xml', ...goals])
    }
    const deploy = async (url: string, pom) => {
      const { code, output } = await build(url, pom)
      expect(code, output).toBe(0)
    }
    await deploy(`${nexus.url}/repository/builds`, { artifactId: 'lib', version: '1-SNAPSHOT' })
    await admin.ok(command)
    const keep = `token create ci --role deploy --expires 30d --keep-password ${CI.name}`
    await admin.ok(keep, CI.password)
    const app = { artifactId: 'app', body: dependency('lib', '1-SNAPSHOT') }
    await Promise.all([
      deploy(`${admin.url}/nexus/content/repositories/builds`, { ...app, version: '1' }),
      deploy(`${admin.url}/artifactory/builds;build.number=7`, { ...app, version: '2' }),
    ])
    const apps = (await listed('components', 'builds')).filter(({ name }) => name === 'app')
    expect(apps.map(({ version, assets }) => `${version} ${assets[0].uploader}`)).toEqual([
      '1 ci',
      '2 ci',
    ])
    const staging = [
      'org.sonatype.plugins:nexus-staging-maven-plugin:1.7.0:deploy',
      `-DnexusUrl=${admin.url}/nexus`,
      '-DserverId=aether',
    ]
    const parent = { artifactId: 'staged', version: '1', packaging: 'pom' }
    const { code, output } = await build(`${admin.url}/repository/builds`, parent, staging)
    expect([code, /\[ERROR\] Failed.*/.exec(output)?.[0]]).toEqual([
      1,
      expect.stringContaining('aether stage run'),
    ])
  })
}
