/** In each home, `aether login` makes the build work, or fails and names the step that does. */
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { PassThrough } from 'node:stream'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findOnPath } from '../../../src/build-tools/installations.ts'
import { aether } from '../../cli/fixture.ts'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { Actor, pomPath, startCompany } from '../../node/access/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { newClassCache } from './class-cache.ts'
import { JVM_OPTS } from './gradle.ts'
import {
  type Company,
  deployingTo,
  GRADLE_HOMES,
  type Home,
  MAVEN_HOMES,
  projectWith,
  SETTINGS,
} from './homes.ts'
import { MAVEN_VERSIONS, PLUGIN_CACHE, run, TESTED_NEWER_MAVENS } from './maven.ts'
import { isSkipped, maven } from './parallel-fixture.ts'

const PASSWORD = 'new password'
const HOSTS = join(temporaryDirectory(), 'hosts')

let started: Awaited<ReturnType<typeof startCompany>>
let admin: Actor
let central: Upstream
let dead: Upstream
let url: string
let token: string
let count = 0

beforeAll(async () => {
  // Only Java knows this name. To Maven, it is a remote host, and no other name resolves.
  writeFileSync(HOSTS, '127.0.0.1 localhost repo.test old.test\n')
  ;[central, dead] = await Promise.all([Upstream.start(), Upstream.start()])
  central.serve(PLUGIN_CACHE)
  dead.answerAll({ status: 502 })
  const port = await freePort()
  url = `http://repo.test:${port}`
  started = await startCompany(`public_url = "${url}"`, { port })
  admin = started.admin
  await admin.ok(`repo add central --url ${central.url}`)
  for (const name of ['staging', 'maven-releases']) await admin.ok(`repo add ${name} --type hosted`)
  await admin.ok('repo set public --members releases,snapshots,maven-releases,central')
  await admin.ok('repo add maven-public --members releases,maven-releases,central')
  const link = (await admin.ok('user add ann')).replace(url, admin.url)
  await new Actor(admin.url).ok(`login --link ${link}`, PASSWORD)
  await admin.ok('grant user:ann deploy')
  token = (await admin.createToken('encrypted --role deploy')).token
})
afterAll(() => Promise.all([started.server.stop(), central.close(), dead.close()]))

/** A laptop with one build tool. */
class Laptop {
  readonly home = temporaryDirectory()
  readonly app = join(this.home, 'app')
  readonly #bin = join(this.home, 'bin')
  readonly #mavenOptions: string

  constructor(mavenOptions = '') {
    this.#mavenOptions = mavenOptions
    for (const directory of [this.app, this.#bin]) mkdirSync(directory)
    const java = findOnPath('java', process.env)
    const tools = 'sh bash dirname basename uname ls expr tr sed cat xargs grep which readlink awk'
    for (const name of tools.split(' ')) this.link(name, findOnPath(name, process.env))
    this.link('java', java)
  }

  link(name: string, program: string): void {
    symlinkSync(program, join(this.#bin, name))
  }

  get env() {
    return {
      HOME: this.home,
      PATH: [join(this.home, 'maven/bin'), this.#bin].join(delimiter),
      AETHER_SERVER: admin.url,
      JAVA_TOOL_OPTIONS: `${JVM_OPTS} -Duser.home=${this.home} -Djdk.net.hosts.file=${HOSTS}`,
      MAVEN_OPTS: this.#mavenOptions,
      GRADLE_USER_HOME: join(this.home, '.gradle'),
    }
  }

  write(files: Record<string, string>): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.home, path)), { recursive: true })
      writeFileSync(join(this.home, path), text)
    }
  }

  async succeed(program: string, ...args: string[]): Promise<string> {
    const { code, output } = await run(program, args, { cwd: this.app, env: this.env })
    expect(code, output.slice(-4_000)).toBe(0)
    return output
  }

  /** Signs in. On a terminal, the user answers yes to every question. */
  login(isTyped: boolean) {
    const stdin = new PassThrough()
    if (!isTyped) stdin.end(PASSWORD)
    const onStderr = (text: string) => {
      if (/^password\b.*: $/i.test(text)) stdin.write(`${PASSWORD}\n`)
      if (text.endsWith('[y/N] ')) stdin.write('y\n')
    }
    const options = { env: this.env, cwd: this.app, stdin, isTyped, onStderr }
    return aether(['login', '--user', 'ann', '--write-settings'], options)
  }

  async setUp({ step, fix }: Home, label: string): Promise<void> {
    if (step !== undefined) {
      const failed = await this.login(fix !== undefined)
      expect(failed).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(step) })
      this.write(fix ?? {})
    }
    const { exitCode, stdout, stderr } = await this.login(step !== undefined)
    expect(exitCode, stderr).toBe(0)
    expect(stdout).toMatch(new RegExp(`^${label} .*downloaded`, 'm'))
  }
}

describe.skipIf(isSkipped).each(TESTED_NEWER_MAVENS)('Maven %s', (version) => {
  const mavenOptions = newClassCache()
  let installation: string

  beforeAll(async () => {
    const fetched = await maven.fetchMaven(version)
    expect(await fetched.fetchPlugins()).toMatchObject({ code: 0 })
    installation = dirname(dirname(fetched.program))
  }, 600_000)

  function laptopWithMaven(): Laptop {
    const laptop = new Laptop(mavenOptions)
    const own = (name: string) => join(laptop.home, 'maven', name)
    for (const name of ['bin', 'conf'])
      cpSync(join(installation, name), own(name), { recursive: true })
    // The cached classes are valid only for the same jars.
    for (const name of ['boot', 'lib']) symlinkSync(join(installation, name), own(name))
    return laptop
  }

  /** Maven 4 has another tool for encryption, but still reads what Maven 3 has encrypted. */
  function encrypterFor(laptop: Laptop): Company['encrypt'] {
    const encrypt = async (option: string, password: string) => {
      const output = await laptop.succeed('sh', '-c', `MAVEN_OPTS= ${maven3} ${option} ${password}`)
      return /^\{.*\}$/m.exec(output)[0]
    }
    let hasMaster = false
    return async (password) => {
      if (!hasMaster) {
        const master = `<master>${await encrypt('--encrypt-master-password', 'master')}</master>`
        laptop.write({
          '.m2/settings-security.xml': `<settingsSecurity>${master}</settingsSecurity>`,
        })
        hasMaster = true
      }
      return encrypt('--encrypt-password', password)
    }
  }
  let maven3: string
  beforeAll(async () => {
    maven3 = (await maven.fetchMaven(MAVEN_VERSIONS[1])).program
  }, 600_000)

  test.each(Object.keys(MAVEN_HOMES))('resolves and deploys with %s', async (name) => {
    count += 1
    const laptop = laptopWithMaven()
    const company = { url, deadPort: dead.port, token, encrypt: encrypterFor(laptop) }
    const home = await MAVEN_HOMES[name](company)
    const { target: [id, path] = ['aether', 'repository/releases'], holder, xml = '' } = home
    const [parent, app] = [`com.acme:parent:${count}`, `com.acme:app:${count}`]
    await admin.deploy(parent, holder)
    const elements = xml + deployingTo(id, `${url}/${path}`)
    const pom = pomOf(app, { packaging: 'pom', parent, xml: elements })
    laptop.write({ ...home.files, 'app/pom.xml': pom })

    await laptop.setUp(home, 'Maven')
    dead.requests.length = 0
    expect(await laptop.succeed('mvn', '-B', 'deploy')).not.toContain('repositoryOrigins')
    expect(await admin.status(`public/${pomPath(app)}`)).toBe(200)
    expect(dead.requests).toEqual([])

    if (home.files[SETTINGS] === undefined) return
    await new Actor(admin.url, undefined, laptop.home).ok('setup maven --undo')
    expect(readFileSync(join(laptop.home, SETTINGS), 'utf8')).toBe(home.files[SETTINGS])
  })

  test('finds a release by a range after it has deployed a SNAPSHOT', async () => {
    count += 1
    const laptop = laptopWithMaven()
    await laptop.setUp({ files: {} }, 'Maven')
    const library = `com.acme:library${count}`
    await admin.deploy(`${library}:1.0`)
    const child = pomOf('com.acme:child:1', { packaging: 'pom', parent: `${library}:[1.0,2.0)` })
    const snapshot = projectWith(deployingTo('aether', `${url}/repository/snapshots`))
      .replace('>app<', `>library${count}<`)
      .replace('<version>1<', '<version>2.1-SNAPSHOT<')
    laptop.write({ 'app/child.xml': child, 'app/snapshot.xml': snapshot })
    await laptop.succeed('mvn', '-B', '-f', 'child.xml', 'validate')
    const deployed = await laptop.succeed('mvn', '-B', '-f', 'snapshot.xml', 'deploy')
    expect(deployed, 'the token is bound to the server').not.toContain('repositoryOrigins')
    await laptop.succeed('mvn', '-B', '-f', 'child.xml', 'validate')
  })
})

const TITLES = Object.keys(GRADLE_HOMES)

/** One home shows that the check of the oldest Gradle both fails and succeeds. */
const GRADLES = [
  ['gradle', rounds(['an init script with the old password'], TITLES)],
  ['gradle-current', TITLES],
]
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

describe.each(GRADLES)('%s', (name, titles) => {
  const program = findOnPath(name, process.env)

  test.skipIf(program === undefined && !isRequired).each(titles)(
    'builds with %s',
    async (title) => {
      count += 1
      const laptop = new Laptop()
      laptop.link('gradle', program)
      const home = GRADLE_HOMES[title]({ url, deadPort: dead.port })
      await admin.deploy(`com.acme:needed:${count}`)
      laptop.write({
        ...home.files,
        'app/settings.gradle': "rootProject.name = 'published'\n",
        'app/build.gradle': `apply plugin: 'maven-publish'
          group = 'com.acme'
          version = '${count}'
          repositories { mavenCentral() }
          configurations { needed }
          dependencies { needed 'com.acme:needed:${count}@pom' }
          task fetch(type: Copy) { from configurations.needed; into 'got' }
          publishing {
            publications { empty(MavenPublication) }
            repositories { maven {
              url = '${url}/repository/releases'
              if (it.hasProperty('allowInsecureProtocol')) allowInsecureProtocol = true
              credentials { username = aetherUsername; password = aetherPassword }
            } }
          }`,
      })
      await laptop.setUp(home, 'Gradle')
      // Debian's build of Gradle lacks the library for publishing over HTTP.
      const publishes = name !== 'gradle'
      await laptop.succeed('gradle', '--no-daemon', 'fetch', ...(publishes ? ['publish'] : []))
      expect(readdirSync(join(laptop.app, 'got'))).toEqual([`needed-${count}.pom`])
      if (!publishes) return
      expect(await admin.status(`releases/${pomPath(`com.acme:published:${count}`)}`)).toBe(200)
    },
  )
})
