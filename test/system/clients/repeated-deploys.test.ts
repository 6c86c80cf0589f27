/** A deploy of two modules breaks off in each of them, and is repeated with rebuilt files. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { JVM_OPTS, useGradleDaemon } from './gradle.ts'
import {
  dependency,
  GROUP,
  GROUP_PATH,
  isInstalled,
  type Run,
  run,
  TESTED_MAVENS,
} from './maven.ts'
import { startProxy } from './meddling-proxy.ts'
import { isSkipped, maven } from './parallel-fixture.ts'

const MODULES = ['api', 'core']
const TIMEOUT_MS = 400_000

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const lacks = (program: string) => !isRequired && !isInstalled('which', program)

type Client = {
  readonly version: string
  /** Creates the project that deploys to this URL, and returns its directory. */
  readonly project: (url: string) => string | Promise<string>
  /** Builds and deploys the modules. */
  readonly deploy: (project: string, modules: readonly string[]) => Promise<Run>
  /** The request at which the deploy of a module breaks off. */
  readonly breaksAt?: (module: string) => string
  /** Where a module's jar is built, and where it is deployed. */
  readonly built: (module: string) => string
  readonly stored?: (module: string) => string
  /** Whether the client sends metadata, after which a module cannot be deployed again. */
  readonly sendsMetadata: boolean
}

let server: Awaited<ReturnType<typeof startServer>>

beforeAll(async () => {
  server = await startServer()
})
afterAll(() => server?.stop())

async function expectRepeatable(client: Client): Promise<void> {
  const {
    version,
    breaksAt = (module) => `/${module}/maven-metadata.xml`,
    stored = (module) => `${GROUP_PATH}/${module}/${version}/${module}-${version}.jar`,
  } = client
  let brokenPath: string | undefined
  const { proxy, url } = await startProxy(server, ({ method, path }) =>
    method === 'PUT' && brokenPath && path.endsWith(brokenPath)
      ? { status: 400, body: 'interrupted' }
      : undefined,
  )
  onTestFinished(() => void proxy.close())
  const project = await client.project(`${url}/repository/releases`)
  const jars = new Map<string, Buffer>()

  async function rebuild(build: string, modules: readonly string[], brokenModule?: string) {
    brokenPath = brokenModule && breaksAt(brokenModule)
    for (const module of modules) {
      const resources = join(project, module, 'src/main/resources')
      mkdirSync(resources, { recursive: true })
      writeFileSync(join(resources, 'build.txt'), build)
    }
    return client.deploy(project, modules)
  }

  function keepJars(modules: readonly string[]): void {
    for (const module of modules) {
      jars.set(module, readFileSync(join(project, module, client.built(module))))
    }
  }

  async function expectKeptJars(): Promise<void> {
    for (const module of MODULES) {
      const response = await fetch(`${server.url}/repository/releases/${stored(module)}`)
      expect(jars.get(module).equals(await response.bytes()), module).toBe(true)
    }
  }

  for (const module of MODULES) {
    const { code, output } = await rebuild(`until ${module}`, MODULES, module)
    expect(code, output).not.toBe(0)
    expect(output).toContain(breaksAt(module))
    expect(output).not.toMatch(/\b409\b/)
  }
  keepJars(MODULES)
  const remaining = client.sendsMetadata ? MODULES.slice(1) : MODULES
  const finished = await rebuild('to the end', remaining)
  expect(finished.code, finished.output).toBe(0)
  keepJars(remaining)
  await expectKeptJars()

  const late = await rebuild('after the downloads', MODULES)
  expect(late).toMatchObject({ code: 1, output: expect.stringMatching(/\b409\b/) })
  await expectKeptJars()
}

describe.skipIf(isSkipped)('Maven', () => {
  test.each(TESTED_MAVENS)(
    '%s repeats an interrupted deploy',
    async (release) => {
      const installed = await maven.fetchMaven(release)
      expect(await installed.fetchPlugins()).toMatchObject({ code: 0 })
      const repository = installed.localRepository()
      const version = `1-maven-${release}`
      await expectRepeatable({
        version,
        project(target) {
          const url = new URL(target).origin
          const pom = (artifactId, more) => maven.pom({ artifactId, version, url, ...more })
          const modules = MODULES.map((module) => `<module>${module}</module>`).join('')
          return maven.project({
            'pom.xml': pom('root', { packaging: 'pom', body: `<modules>${modules}</modules>` }),
            'api/pom.xml': pom('api'),
            'core/pom.xml': pom('core', { body: dependency('api', version) }),
          })
        },
        deploy: (project, modules) =>
          installed.mvn(project, ['deploy', '-pl', modules.join()], repository),
        built: (module) => `target/${module}-${version}.jar`,
        sendsMetadata: true,
      })
    },
    TIMEOUT_MS,
  )
})

// Debian's Gradle 4.4 cannot publish over HTTP with `maven-publish`.
describe.skipIf(lacks('gradle-current'))('Gradle', () => {
  const gradle = useGradleDaemon()

  test(
    'repeats an interrupted deploy',
    async () => {
      const version = '1-gradle'
      const home = temporaryDirectory()
      await expectRepeatable({
        version,
        project: (url) =>
          maven.project({
            'settings.gradle': "include 'api', 'core'",
            'build.gradle': `subprojects {
              apply plugin: 'java-library'
              apply plugin: 'maven-publish'
              group = '${GROUP}'
              version = '${version}'
              if (name == 'core') dependencies { api project(':api') }
              publishing {
                publications { main(MavenPublication) { from components.java } }
                repositories { maven { url = '${url}' } }
              }
            }`,
          }),
        deploy: (cwd, modules) =>
          run(gradle, ['-g', home, modules.length > 1 ? 'publish' : ':core:publish'], { cwd }),
        built: (module) => `build/libs/${module}-${version}.jar`,
        sendsMetadata: true,
      })
    },
    TIMEOUT_MS,
  )
})

describe.skipIf(lacks('sbt'))('sbt', () => {
  /** What sbt has fetched of itself from its own upstream; kept from run to run. */
  const HOME = join(tmpdir(), 'aether-test-sbt')
  const env = {
    HOME,
    XDG_CACHE_HOME: `${HOME}/.cache`,
    SBT_OPTS: `${JVM_OPTS} -Xmx768m -Duser.home=${HOME}`,
  }
  const cwd = maven.project({ 'project/build.properties': 'sbt.version=1.12.6' })
  /** The first command starts sbt's background server, which runs all others. */
  const sbt = (command: string) => run('sbt', ['--jvm-client', command], { cwd, env })
  afterAll(() => sbt('shutdown'))

  test.each(['Maven', 'Ivy'])(
    "repeats an interrupted deploy in %s's layout",
    async (layout) => {
      const isIvy = layout === 'Ivy'
      const version = `1-sbt-${layout}`
      const resolver = (url) =>
        isIvy
          ? `Resolver.url("aether", url("${url}/"))(Resolver.ivyStylePatterns)`
          : `("aether" at "${url}")`
      await expectRepeatable({
        version,
        async project(url) {
          const build = `val common = Seq(
              organization := "${GROUP}", version := "${version}",
              autoScalaLibrary := false, crossPaths := false, publishMavenStyle := ${!isIvy},
              Compile / packageDoc / publishArtifact := false, traceLevel := Int.MaxValue,
              publishConfiguration := publishConfiguration.value.withOverwrite(true),
              publishTo := Some(${resolver(url)}.withAllowInsecureProtocol(true)))
            lazy val api = project.settings(common)
            lazy val core = project.settings(common).dependsOn(api)`
          writeFileSync(join(cwd, 'build.sbt'), build)
          expect(await sbt('reload')).toMatchObject({ code: 0 })
          return cwd
        },
        deploy: () => sbt('api/publish; core/publish'),
        breaksAt: (module) => (isIvy ? `/${module}.jar.md5` : `/${module}-${version}.jar.md5`),
        built: (module) => `target/${module}-${version}.jar`,
        stored: isIvy ? (module) => `${GROUP}/${module}/${version}/jars/${module}.jar` : undefined,
        sendsMetadata: false,
      })
    },
    TIMEOUT_MS,
  )
})
