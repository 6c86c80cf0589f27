/** Real Maven and Gradle deploy and resolve at each stage of an upgrade from an earlier release. */
import { hash } from 'node:crypto'
import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import manifest from '../../../package.json' with { type: 'json' }
import { pomOf } from '../../maven/dependencies/poms.ts'
import { Actor, pomPath, startCompany } from '../../node/access/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { freePort } from '../../support/fixture/port.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { gradle } from './gradle.ts'
import { GROUP, isInstalled, Maven, missingMaven, type Run } from './maven.ts'

const NODES = ['n1', 'n2', 'n3']
const CURRENT = join(import.meta.dirname, '../../../bin/aether.mjs')
const READY_MS = 90_000
const BUILDS = { timeout: 1_200_000 }

const missing =
  missingMaven() ?? (isInstalled('which', 'gradle-current') ? undefined : 'there is no Gradle')
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so no build runs during an upgrade`)

const describeEachRelease = describe
  .skipIf(missing !== undefined && !isRequired)
  .each([PREVIOUS_RELEASE])

describeEachRelease('builds during an upgrade from %s', (version) => {
  const releasedLauncher = () =>
    join(unpackReleasedProgram(version, temporaryDirectory()), 'bin/aether.mjs')

  test('deploy and resolve on one node', BUILDS, async () => {
    const { server, admin } = await startCompany('', { launcher: releasedLauncher() })
    const build = await setUpBuilds(admin, version)
    await build(server.url, server.url)
    await server.terminate()
    const { url } = (await startCompany('', { data: server.data, port: await freePort() })).server
    await build(url, url)
    await upgradeRepository(admin.at(url))
    await build(url, url)
  })

  test('deploy and resolve on three nodes', BUILDS, async () => {
    const [old, links] = [releasedLauncher(), temporaryDirectory()]
    const launcher = (id: string) => join(links, `${id}.mjs`)
    for (const id of NODES) symlinkSync(old, launcher(id))
    const cluster = await ClusterFixture.found(NODES, { directory: temporaryDirectory(), launcher })
    onTestFinished(() => cluster.close())
    const [n1, n2, n3] = NODES.map((id) => cluster.node(id))
    for (const node of [n1, n2, n3]) {
      // With this setting loopback needs a token too.
      writeFileSync(node.config, `hosts = ["repo.test"]\n${readFileSync(node.config)}`)
      node.launch()
    }
    await Promise.all([n1, n2, n3].map((node) => node.ready(READY_MS)))
    await cluster.authorize()
    const admin = new Actor(n1.origin, cluster.credentials.Authorization.replace('Bearer ', ''))
    const upgrade = async (node) => {
      await node.stop()
      rmSync(launcher(node.id))
      symlinkSync(CURRENT, launcher(node.id))
      await node.start()
      await node.ready(READY_MS)
    }
    const build = await setUpBuilds(admin, version)
    await build(n1.origin, n2.origin)
    await upgrade(n1)
    await build(n1.origin, n2.origin)
    await upgrade(n2)
    await build(n3.origin, n2.origin)
    await upgrade(n3)
    await upgradeRepository(admin)
    await build(n3.origin, n1.origin)
  })
})

async function upgradeRepository(admin: Actor) {
  expect(await admin.ok('infra upgrade artifact-repo')).toContain(manifest.version)
}

/**
 * Resolves with a function that runs one stage. Maven deploys a release and Gradle a SNAPSHOT,
 * or the reverse. Each build has an empty cache, and needs all that was deployed and fetched before
 * it, and a new library of the upstream.
 */
async function setUpBuilds(admin: Actor, version: string) {
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  const maven = new Maven(temporaryDirectory(), admin.url)
  succeeded(await maven.fetchPlugins())
  await expect.poll(async () => (await admin.run('infra list')).stdout).toContain(version)
  await admin.ok('repo add staging --type hosted')
  await admin.ok('repo set public --members releases,snapshots')
  await admin.ok(`repo add vendor --url ${upstream.url}`)
  expect(await admin.deploy(`${GROUP}:staged:1`, 'staging')).toBe(201)
  const ci = await admin.createToken('ci --role deploy')
  const jars = new Map<string, Buffer>()
  let stage = 0

  async function build(tool, url: string, name: string, version: string) {
    const library = `org.vendor:for-${name}:1.0`
    jars.set(library, publishLibrary(upstream, library))
    const { jar, resolved } = await tool(maven, {
      url,
      token: ci.token,
      name,
      version,
      needed: [...jars.keys()],
    })
    for (const [needed, bytes] of jars)
      expect(readFileSync(resolved(needed)), needed).toEqual(bytes)
    const built = `${GROUP}:${name}:${version}`
    jars.set(built, readFileSync(jar))
    expect(await ci.at(url).status(`public/${pomPath(built)}`)).toBe(200)
    expect(await new Actor(url).status(`public/${pomPath(built)}`)).toBe(401)
    expect(await ci.at(url).status(`public/${pomPath(`${GROUP}:staged:1`)}`)).toBe(404)
    const fetched = upstream.requests.map(({ path }) => path)
    expect(fetched.filter((path) => path.endsWith('.jar'))).toHaveLength(jars.size / 2)
  }

  return async (mavenUrl: string, gradleUrl: string) => {
    const versions = ++stage % 2 ? ['1.0', '1.0-SNAPSHOT'] : ['1.0-SNAPSHOT', '1.0']
    await build(buildWithMaven, mavenUrl, `maven${stage}`, versions[0])
    await build(buildWithGradle, gradleUrl, `gradle${stage}`, versions[1])
  }
}

function publishLibrary(upstream: Upstream, library: string): Buffer {
  const jar = Buffer.from(`the jar of ${library}`)
  for (const [path, body] of [
    [pomPath(library), pomOf(library, {})],
    [jarPath(library), jar],
  ]) {
    upstream.answer(path, { body })
    upstream.answer(`${path}.sha1`, { body: hash('sha1', body) })
  }
  return jar
}

async function buildWithMaven(maven: Maven, { url, token, name, version, needed }) {
  const dependencies = needed.map((each) => {
    const [groupId, artifactId, wanted] = each.split(':')
    return `<dependency><groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${wanted}</version></dependency>`
  })
  const body = `<dependencies>${dependencies.join('')}</dependencies>`
  const project = maven.project({
    'pom.xml': maven.pom({ artifactId: name, version, url, body }),
    'settings.xml': `<settings><servers><server>
      <id>aether</id><username>ci</username><password>${token}</password>
    </server></servers><mirrors><mirror>
      <id>aether</id><mirrorOf>aether</mirrorOf><url>${url}/repository/public</url>
    </mirror></mirrors></settings>`,
  })
  const local = maven.localRepository()
  succeeded(await maven.mvn(project, ['deploy', '-C', '-s', 'settings.xml'], local))
  return {
    jar: join(project, 'target', `${name}-${version}.jar`),
    resolved: (each) => join(local, jarPath(each)),
  }
}

async function buildWithGradle(maven: Maven, { url, token, name, version, needed }) {
  const repository = (path) => `repositories { maven {
    url = '${url}/repository/${path}'
    allowInsecureProtocol = true
    credentials { username = 'ci'; password = '${token}' }
  } }`
  // A dynamic version makes Gradle read the version lists.
  const wanted = needed.map((each) =>
    each.startsWith(GROUP) ? each.replace(/:1\.0$/, ':1.+') : each,
  )
  const project = maven.project({
    'settings.gradle': `rootProject.name = '${name}'`,
    'src/main/resources/name.txt': name,
    'build.gradle': `plugins { id 'java-library'; id 'maven-publish' }
      group = '${GROUP}'
      version = '${version}'
      ${repository('public')}
      configurations { needed }
      dependencies { ${wanted.map((each) => `needed '${each}'`).join('; ')} }
      publishing {
        publications { library(MavenPublication) { from components.java } }
        ${repository(version.endsWith('SNAPSHOT') ? 'snapshots' : 'releases')}
      }
      tasks.register('fetch', Copy) { from configurations.needed; into 'got' }
      publish.dependsOn 'fetch'`,
  })
  succeeded(await gradle(project, 'publish', join(project, 'home'), 'gradle-current'))
  return {
    jar: join(project, 'build/libs', `${name}-${version}.jar`),
    resolved: (each) => join(project, 'got', basename(jarPath(each))),
  }
}

function jarPath(coordinates: string): string {
  return pomPath(coordinates).replace(/pom$/, 'jar')
}

function succeeded({ code, output }: Run): void {
  expect(code, output.slice(0, 8_000)).toBe(0)
}
