/** A job with a deploy token breaks off, takes its release back, and releases rebuilt jars. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { useGradleDaemon } from './gradle.ts'
import { dependency, GROUP, GROUP_PATH, isInstalled, type Run, run } from './maven.ts'
import { startProxy } from './meddling-proxy.ts'
import { isSkipped, maven } from './parallel-fixture.ts'

const MODULES = ['api', 'core', 'web']
const TIMEOUT_MS = 400_000

const lacksGradle =
  process.env['AETHER_REQUIRE_CLIENTS'] !== '1' && !isInstalled('which', 'gradle-current')

const gradle = useGradleDaemon()
let company: Awaited<ReturnType<typeof startCompany>>
let job: Actor

beforeAll(async () => {
  company = await startCompany()
  job = await company.admin.createToken('job --role deploy')
})
afterAll(() => company?.server.stop())

type Client = {
  readonly version: string
  readonly files: (url: string) => Record<string, string>
  readonly release: (project: string) => Promise<Run>
  /** The directory of a module's jar. */
  readonly output: string
  /** The names of what the job deploys before it reaches `web`. */
  readonly deployedFirst: readonly string[]
}

async function expectTakeBack({ version, files, release, output, deployedFirst }: Client) {
  let isBroken = true
  const { proxy, url } = await startProxy(company.server, ({ method, path }) =>
    isBroken && method === 'PUT' && path.includes('/web/')
      ? { status: 400, body: 'interrupted' }
      : undefined,
  )
  onTestFinished(() => void proxy.close())
  const project = maven.project(files(url))
  function rebuild(build: string): Promise<Run> {
    for (const module of MODULES) {
      const resources = join(project, module, 'src/main/resources')
      mkdirSync(resources, { recursive: true })
      writeFileSync(join(resources, 'build.txt'), build)
    }
    return release(project)
  }

  expect(await rebuild('first')).toMatchObject({ code: 1 })
  isBroken = false
  const { output: log } = await rebuild('second')
  const command = /aether (delete \S+ --modules --repository \w+)/.exec(log)?.[1]
  expect(command, log).toBeDefined()
  const { artifacts } = await job.json(command)
  expect(artifacts.sort()).toEqual(deployedFirst.map((name) => `${name}:${version}`))
  const again = await rebuild('third')
  expect(again.code, again.output).toBe(0)

  const jar = `web-${version}.jar`
  const response = await fetch(`${url}/repository/public/${GROUP_PATH}/web/${version}/${jar}`, {
    headers: { Authorization: `Bearer ${company.admin.token}` },
  })
  expect(readFileSync(join(project, 'web', output, jar)).equals(await response.bytes())).toBe(true)
  const late = await job.run(command)
  expect(late).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('downloaded') })
}

test.skipIf(isSkipped)(
  'with Maven and a parent POM',
  async () => {
    expect(await maven.fetchPlugins()).toMatchObject({ code: 0 })
    const repository = maven.localRepository()
    const version = '1-maven'
    await expectTakeBack({
      version,
      files(url) {
        const pom = (artifactId, more) => maven.pom({ artifactId, version, url, ...more })
        const modules = MODULES.map((module) => `<module>${module}</module>`).join('')
        const parent = `<parent><groupId>${GROUP}</groupId><artifactId>root</artifactId><version>${version}</version></parent>`
        return {
          'settings.xml': `<settings><servers><server><id>aether</id><username>job</username><password>${job.token}</password></server></servers></settings>`,
          'pom.xml': pom('root', { packaging: 'pom', body: `<modules>${modules}</modules>` }),
          'api/pom.xml': pom('api', { body: parent }),
          'core/pom.xml': pom('core', { body: parent + dependency('api', version) }),
          'web/pom.xml': pom('web', { body: parent + dependency('core', version) }),
        }
      },
      release: (project) => maven.mvn(project, ['deploy', '-gs', 'settings.xml'], repository),
      output: 'target',
      deployedFirst: ['api', 'core', 'root'].map((name) => `${GROUP}:${name}`),
    })
  },
  TIMEOUT_MS,
)

test.skipIf(lacksGradle)(
  'with Gradle, a BOM and a plugin',
  async () => {
    const version = '1-gradle'
    const home = temporaryDirectory()
    await expectTakeBack({
      version,
      files: (url) => ({
        'settings.gradle': "include 'api', 'bom', 'core', 'lint', 'web'",
        'bom/README': '',
        'lint/README': '',
        'build.gradle': `subprojects {
          apply plugin: [bom: 'java-platform', lint: 'java-gradle-plugin'][name] ?: 'java-library'
          apply plugin: 'maven-publish'
          group = name == 'core' ? '${GROUP}.inner' : '${GROUP}'
          version = '${version}'
          if (name == 'bom') dependencies { constraints { api project(':core') } }
          if (name == 'core') dependencies { api project(':api') }
          if (name == 'lint') gradlePlugin { plugins { lint { id = 'shop.lint'; implementationClass = 'Lint' } } }
          def component = name == 'bom' ? components.javaPlatform : components.java
          publishing {
            if (project.name != 'lint') publications { main(MavenPublication) { from component } }
            repositories {
              maven {
                url = '${url}/repository/releases'
                credentials { username = 'job'; password = '${job.token}' }
              }
            }
          }
        }`,
      }),
      release: (cwd) => run(gradle, ['-g', home, 'publish'], { cwd }),
      output: 'build/libs',
      deployedFirst: [
        `${GROUP}.inner:core`,
        ...['api', 'bom', 'lint'].map((name) => `${GROUP}:${name}`),
        'shop.lint:shop.lint.gradle.plugin',
      ],
    })
  },
  TIMEOUT_MS,
)
