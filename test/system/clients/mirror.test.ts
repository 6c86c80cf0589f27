import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { GRADLE_OPTS } from './gradle.ts'
import { GROUP, isInstalled, Maven, missingMaven, PLUGIN_CACHE } from './maven.ts'

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so no build is carried anywhere`)

describe.skipIf(missing !== undefined && !isRequired)('A build in a closed network', () => {
  let directory: string
  /** Another server, with what Maven has fetched by itself for such a build. */
  let upstream: Upstream
  let open: Server
  let closed: Server
  let project: string

  // Each build has servers of its own, or it could live on what the other one has carried over.
  beforeEach(async () => {
    expect(missing).toBeUndefined()
    directory = temporaryDirectory()
    upstream = await Upstream.start()
    upstream.serve(PLUGIN_CACHE)
    const key = await aether(['mirror', 'key', join(directory, 'mirror.key')])
    open = await serverWith(
      'open',
      `[repositories.central]
      type = "proxy"
      url = "${upstream.url}"
      [repositories.public]
      type = "group"
      members = ["releases", "snapshots", "central"]
      [mirror]
      signing_key = "${join(directory, 'mirror.key')}"`,
    )
    closed = await serverWith('closed', `[mirror]\ntrusted_keys = ["${key.stdout.trim()}"]`)
    // Not the open node, which would remember that the upstream lacks what Maven is about to fetch.
    const maven = new Maven(directory, closed.url)
    project = maven.project({ ...twoModules(maven), ...gradleBuild(`${upstream.url}/empty`) })
    // Once, with the settings of this machine: what it fetches is what the upstream has.
    const goals = ['clean', 'package', 'install:help', 'deploy:help']
    const fetched = await maven.mvn(project, goals, PLUGIN_CACHE)
    expect(fetched.code, fetched.output).toBe(0)
  })

  afterEach(async () => {
    await Promise.all([open.stop(), closed.stop()])
    await upstream.close()
  })

  async function serverWith(name: string, settings: string): Promise<Server> {
    const cwd = temporaryDirectory()
    writeFileSync(join(cwd, 'aether.toml'), settings)
    return startServer({ cwd, data: join(directory, name) })
  }

  async function mirror(server: Server, ...args: readonly string[]): Promise<string> {
    const env = {
      ...(process.env as Record<string, string>),
      GRADLE_OPTS,
      AETHER_TOKEN: `${server.token}`,
    }
    const ran = await aether(['mirror', '--json', '--server', server.url, ...args], {
      env,
      cwd: project,
    })
    expect(ran.exitCode, ran.stderr + ran.stdout).toBe(0)
    return ran.stdout
  }

  const build = ['record', 'site-a', '--', 'mvn', '-B', '-q', 'package']

  async function carry(): Promise<void> {
    const media = join(directory, 'media')
    const exported = JSON.parse(await mirror(open, 'export', '--for', 'site-a', '-o', media))
    const parts = exported.parts.map((part: { path: string }) => part.path)
    await mirror(closed, 'verify', ...parts)
    await mirror(closed, 'import', ...parts)
  }

  const hasGradle = isInstalled('gradle', '--version') || isRequired
  it.skipIf(!hasGradle)(
    'works with what Gradle has used, wherever it names repositories',
    async () => {
      const recorded = ['record', 'site-a', '--', 'gradle', '--no-daemon', '-q', 'fetch']
      await mirror(open, ...recorded)
      await carry()
      rmSync(join(project, 'got'), { recursive: true })
      await mirror(closed, ...recorded)
      expect(readdirSync(join(project, 'got'))).toContain('slf4j-api-2.0.9.jar')
    },
  )

  it('works with what a recorded one has used, and can clean and install too', async () => {
    expect(JSON.parse(await mirror(open, ...build))).toMatchObject({ notes: [] })
    // What was fetched once is recorded without the upstream too.
    const login = ['--server', open.url, '--token', `${open.token}`]
    expect((await aether(['repo', 'set', '--all', '--offline', ...login])).exitCode).toBe(0)
    await mirror(open, ...build)
    await carry()
    // The closed side has never heard of any other server.
    await mirror(closed, ...build.slice(0, -1), 'clean', 'install')
    expect(JSON.parse(await mirror(closed, 'missing'))).toMatchObject({ sites: [{ missing: [] }] })
  })
})

/** It names a repository that has nothing. */
function gradleBuild(url: string): Readonly<Record<string, string>> {
  const repositories = `repositories { maven { url = '${url}' } }`
  const script = `${repositories}; dependencies { classpath 'org.slf4j:slf4j-api:2.0.9' }`
  return {
    'settings.gradle': `buildscript {
      if (gradle.gradleVersion.tokenize('.')[0].toInteger() >= 6) { ${script} }
    }`,
    'build.gradle': `buildscript { ${script} }
      ${repositories}
      configurations { needed }
      dependencies { needed 'org.slf4j:slf4j-simple:2.0.9' }
      task fetch(type: Copy) { from configurations.needed; into 'got' }`,
  }
}

/** A library with a dependency, and an application that uses it. */
function twoModules(maven: Maven): Readonly<Record<string, string>> {
  const pom = (artifactId: string, body: string) => maven.pom({ artifactId, version: '1.0', body })
  const dependency = (group: string, artifact: string, version: string) =>
    `<dependencies><dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency></dependencies>`
  return {
    'pom.xml': maven.pom({
      ...{ artifactId: 'all', version: '1.0', packaging: 'pom' },
      body: '<modules><module>lib</module><module>app</module></modules>',
    }),
    'lib/pom.xml': pom('lib', dependency('org.slf4j', 'slf4j-simple', '2.0.9')),
    'lib/src/main/resources/lib.txt': 'lib',
    'app/pom.xml': pom('app', dependency(GROUP, 'lib', '1.0')),
    'app/src/main/resources/app.txt': 'app',
  }
}
