/** Real builds with default settings, through a realistic group behind Squid, with an outage. */
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { basename, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { SERVERS, StandIns } from '../../maven/model-based/upstreams/stand-ins.ts'
import { Actor } from '../../node/access/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { startSquid } from '../../support/fixture/squid.ts'
import { gradle } from './gradle.ts'
import { isInstalled, Maven, missingMaven } from './maven.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const missing =
  missingMaven() ?? (isInstalled('squid', '-v') ? undefined : 'squid is not installed')
if (missing !== undefined) console.log(`skipped: ${missing}, so no build meets an outage`)

const OUTAGE_MS = 3_000
const TLS = join(import.meta.dirname, '../../support/fixture/tls/localhost')
const FLAGS = {
  snapshots: ' --versions snapshot',
  vendor: ' --versions any',
}

/** Each has a name, the version that the build asks for, and the version that it has to get. */
const DEPENDENCIES = [
  ...Array.from({ length: 10 }, (_, at) => [`part${at}`, '1.0', '1.0', { central: ['1.0'] }]),
  ['young', '[1.0,2.0)', '1.0', { central: ['1.0'] }],
  ['nightly', '2.0-SNAPSHOT', '2.0-SNAPSHOT', { central: ['1.0'], snapshots: ['2.0-SNAPSHOT'] }],
  ['plugin', '1.0', '1.0', { portal: ['1.0'] }],
  ['stored', '1.0', '1.0', { bucket: ['1.0'] }],
  ['mixed', '[1.0,2.0)', '1.0', { mixed: ['1.0', '1.1-SNAPSHOT'] }],
  ['moved', '[1.0,2.0)', '1.1', { central: ['1.0'], vendor: ['1.1'] }],
]
const JARS = DEPENDENCIES.map(([name, , version]) => `${name}-${version}.jar`)

const coordinates = (name, version) =>
  `<groupId>org.lib</groupId><artifactId>${name}</artifactId><version>${version}</version>`

function publishLibraries(standIns: StandIns): void {
  for (const [name, , , servers] of DEPENDENCIES) {
    for (const [server, versions] of Object.entries(servers)) {
      for (const version of versions) standIns.publish(server, `org.lib:${name}`, version)
    }
  }
  standIns.publish('central', 'org.lib:young', '1.1', { timeMs: Date.now() })
  const all = DEPENDENCIES.map(
    ([name, range]) => `<dependency>${coordinates(name, range)}</dependency>`,
  )
  standIns.publish('central', 'org.lib:all', '1', {
    body: `<dependencies>${all.join('')}</dependencies>`,
  })
}

/** All upstreams fail when the build asks for its first jar. */
async function startUpstreams(fault: string) {
  const port = await freePort()
  const urlOf = (server) => `https://127.0.0.1:${port}/${server}`
  const standIns = new StandIns(urlOf)
  publishLibraries(standIns)
  const outage = { hasBegun: false, isOver: false }
  const tls = { key: readFileSync(`${TLS}.key`), cert: readFileSync(`${TLS}.pem`) }
  const server = createServer(tls, (request, response) => {
    const [, name, path] = /^\/(\w+)\/(.*)/.exec(request.url)
    if (path.endsWith('.jar') && !outage.hasBegun) beginOutage()
    const isDown = outage.hasBegun && !outage.isOver
    const { status = 200, headers, body } = isDown ? { status: 503 } : standIns.respond(name, path)
    response.writeHead(status, headers).end(body)
  })
  const stop = () => server.close().closeAllConnections()
  let timer: NodeJS.Timeout
  function beginOutage() {
    outage.hasBegun = true
    if (fault === 'are down') stop()
    timer = setTimeout(() => {
      outage.isOver = true
      if (!server.listening) server.listen(port, '127.0.0.1')
    }, OUTAGE_MS)
  }
  await once(server.listen(port, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    clearTimeout(timer)
    stop()
  })
  return { port, urlOf, outage }
}

/** `build` resolves `org.lib:all:1` from a URL, and leaves the jars below a directory. */
async function expectSurvival(fault: string, build) {
  const { port, urlOf, outage } = await startUpstreams(fault)
  const squid = await startSquid([port])
  const server = await startServer()
  onTestFinished(async () => void (await server.stop()))
  const admin = new Actor(server.url, server.token)
  const route = `--http-proxy ${squid.url} --certificate-authority ${TLS}.pem --exclusive=`
  for (const name of SERVERS) {
    await admin.ok(`repo add ${name}-proxy --url ${urlOf(name)} ${route}${FLAGS[name] ?? ''}`)
  }
  await admin.ok('repo set central-proxy --min-age 7d')
  const target = temporaryDirectory()
  const maven = new Maven(temporaryDirectory(), server.url)
  const { code, output } = await build(maven, `${server.url}/repository/public`, target)
  expect(code, output).toBe(0)
  expect(output).not.toContain('no dependency information')
  expect(outage.isOver).toBe(true)
  const files = readdirSync(target, { recursive: true }).map((path) => basename(path))
  expect(files).toEqual(expect.arrayContaining(JARS))
  // Squid logs a tunnel when it closes.
  await server.stop()
  await expect.poll(squid.accessLog).toContain(`CONNECT 127.0.0.1:${port}`)
}

/** A build extension is resolved like any dependency, and needs no plugin. */
async function buildWithMaven(installed: Maven, url: string, target: string) {
  const maven = await installed.fetchMaven('3.9.16')
  const mirror = `<mirror><id>node</id><mirrorOf>*</mirrorOf><url>${url}</url></mirror>`
  const body = `<pluginRepositories><pluginRepository><id>all</id><url>${url}</url></pluginRepository></pluginRepositories>
    <build><extensions><extension>${coordinates('all', '1')}</extension></extensions></build>`
  const project = maven.project({
    'settings.xml': `<settings><mirrors>${mirror}</mirrors></settings>`,
    'pom.xml': maven.pom({ artifactId: 'app', version: '1', packaging: 'pom', body }),
  })
  return maven.mvn(project, ['-s', 'settings.xml', '-gs', 'settings.xml', 'validate'], target)
}

function buildWithGradle(maven: Maven, url: string, target: string) {
  const project = maven.project({
    'settings.gradle': '',
    'build.gradle': `repositories { maven { url = '${url}' } }
      configurations { needed }
      dependencies { needed 'org.lib:all:1' }
      tasks.register('fetch', Copy) { from configurations.needed; into '${target}' }`,
  })
  return gradle(project, 'fetch', temporaryDirectory(), 'gradle-current')
}

describe.skipIf(missing !== undefined && !isRequired)('behind Squid', () => {
  test('Maven 3.9 builds while the upstreams are down for three seconds', () =>
    expectSurvival('are down', buildWithMaven))

  test('Maven 3.9 builds while the upstreams return 503 for three seconds', () =>
    expectSurvival('return 503', buildWithMaven))

  test
    .skipIf(!isRequired && !isInstalled('gradle-current', '--version'))
    .each(['are down', 'return 503'])(
    'Gradle builds while the upstreams %s for three seconds',
    (fault) => expectSurvival(fault, buildWithGradle),
  )
})
