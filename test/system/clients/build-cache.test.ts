/** Real builds of several modules with Gradle and Maven, set up as `aether repo add` says. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hex, noise } from '../../maven/protocol/client.ts'
import { Actor } from '../../node/access/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { withLock } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { newClassCache } from './class-cache.ts'
import { useGradleDaemon } from './gradle.ts'
import {
  dependency,
  GROUP,
  GROUP_PATH,
  isInstalled,
  Maven,
  missingMaven,
  PLUGIN_CACHE,
  run,
} from './maven.ts'

const NODES = ['n1', 'n2', 'n3']
const MODULES = ['core', 'service', 'web', 'app']
const MAVEN = '3.9.16'
const CACHE_BYTES = 4 * 2 ** 20
const SOON = { timeout: 60_000, interval: 50 }
const BUILDS = { timeout: 900_000 }

const FLATTEN = `<plugin>
  <groupId>org.codehaus.mojo</groupId><artifactId>flatten-maven-plugin</artifactId><version>1.6.0</version>
  <executions><execution><phase>process-resources</phase><goals><goal>flatten</goal></goals></execution></executions>
</plugin>`
const FAILSAFE = `<plugin>
  <artifactId>maven-failsafe-plugin</artifactId><version>3.5.4</version>
  <executions><execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution></executions>
</plugin>`
const JUNIT = `<dependencies><dependency>
  <groupId>junit</groupId><artifactId>junit</artifactId><version>4.13.2</version>
</dependency></dependencies>`

const missing =
  missingMaven() ?? (isInstalled('which', 'gradle-current') ? undefined : 'there is no Gradle')
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so the build cache is not tested`)

describe.skipIf(missing !== undefined && !isRequired)('a build cache on three nodes', () => {
  const directory = temporaryDirectory()
  const maven = new Maven(directory, '')
  const gradle = useGradleDaemon()
  const mavenOptions = newClassCache()
  let cluster: ClusterFixture
  let [admin, ci, developer]: Actor[] = []
  /** What the command has printed, by the name of the file. */
  let pasted: Record<string, string>

  beforeAll(async () => {
    expect(missing).toBeUndefined()
    await maven.fetchMaven(MAVEN)
    cluster = await ClusterFixture.found(NODES, { directory, host: '127.0.0.1' })
    for (const id of NODES) cluster.node(id).launch()
    await Promise.all(NODES.map((id) => cluster.node(id).ready()))
    await cluster.authorize()
    const token = cluster.credentials['Authorization']?.replace('Bearer ', '')
    admin = new Actor(cluster.node('n1').origin, token)
    const printed = await admin.ok(`repo add build-cache --type cache --size ${CACHE_BYTES}`)
    const snippets = [...printed.matchAll(/^(\S+), for .*:\n((?: {2}.*\n)+)/gm)]
    pasted = Object.fromEntries(
      snippets.map(([, file, text]) => [file, text.replace(/^ {2}/gm, '')]),
    )
    ci = await admin.createToken(/^ {2}aether token create (.*)/m.exec(printed)[1])
    developer = await admin.createToken('developer --role read')
    for (const [, command] of printed.matchAll(/^ {2}aether (grant .*)/gm)) await admin.ok(command)
  }, BUILDS.timeout)

  afterAll(() => cluster?.close())

  /** Each module uses the one before it. Its resource makes its jar too large for a record. */
  function sources(revision: string): Record<string, string> {
    const files = MODULES.flatMap((module, at) => {
      const used = at === 0 ? `"${revision}"` : `${MODULES[at - 1]}.Main.NAME + "${revision}"`
      const code = `package ${module}; public class Main { public static final String NAME = ${used}; }`
      return [
        [`${module}/src/main/java/${module}/Main.java`, code],
        [`${module}/src/main/resources/data.txt`, noise(80_000, revision + at).toString('base64')],
      ]
    })
    return Object.fromEntries(files)
  }

  /** Builds a clean checkout without a local cache, and tells how many modules it has compiled. */
  async function gradleBuild(revision: string, who: Actor) {
    const scripts = MODULES.map((module, at) => {
      const used = at === 0 ? '' : `dependencies { api project(':${MODULES[at - 1]}') }`
      return [`${module}/build.gradle`, `plugins { id 'java-library' }\n${used}`]
    })
    const includes = MODULES.map((module) => `include '${module}'`).join('\n')
    const project = maven.project({
      ...sources(revision),
      ...Object.fromEntries(scripts),
      'gradle.properties': pasted['gradle.properties'],
      'settings.gradle': `${pasted['settings.gradle']}\nbuildCache { local { enabled = false } }\n${includes}`,
    })
    const flags = ['--console=plain', '--gradle-user-home', join(directory, 'gradle')]
    const env = { AETHER_TOKEN: who.token, CI: who === ci ? 'true' : undefined }
    const { code, output } = await run(gradle, [...flags, 'jar'], { cwd: project, env })
    expect(code, output).toBe(0)
    expect(output).not.toMatch(/cache was disabled|Could not (load|store) entry/)
    expect(existsSync(join(project, 'app/build/libs/app.jar'))).toBe(true)
    const restored = output.match(/:compileJava FROM-CACHE$/gm)?.length ?? 0
    return { compiled: output.match(/:compileJava$/gm)?.length ?? 0, restored }
  }

  async function mavenBuild(revision: string, who: Actor, ...options: string[]) {
    const pom = (artifactId: string, more) =>
      maven
        .pom({ artifactId, version: '1.0', url: admin.url, ...more })
        .replace('</properties>', '<maven.compiler.release>17</maven.compiler.release>$&')
    const poms = MODULES.map((module, at) => {
      const body = at === 0 ? '' : dependency(MODULES[at - 1], '1.0')
      return [`${module}/pom.xml`, pom(module, { body })]
    })
    const modules = MODULES.map((module) => `<module>${module}</module>`).join('')
    const files = {
      ...sources(revision),
      ...Object.fromEntries(poms),
      'pom.xml': pom('parent', { packaging: 'pom', body: `<modules>${modules}</modules>` }),
    }
    const { code, output, project } = await runMaven(files, who, [...options, 'package'])
    expect(code, output).toBe(0)
    expect(output).not.toMatch(/Unable to save|Cannot (restore|download).*\.jar|\[ERROR\]/)
    expect(readFileSync(join(project, 'app/target/app-1.0.jar')).length).toBeGreaterThan(65_536)
    const restored = output.match(/Skipping plugin execution \(cached\): compiler:compile/g)
    const compiled = output.match(/Compiling 1 source file/g)
    return { compiled: compiled?.length ?? 0, restored: restored?.length ?? 0 }
  }

  /** Runs Maven in a clean checkout with the pasted files, and without a local cache. */
  async function runMaven(files: Record<string, string>, who: Actor, options: string[]) {
    const project = maven.project({
      ...files,
      ...Object.fromEntries(Object.entries(pasted).filter(([file]) => file.startsWith('.mvn/'))),
    })
    const home = join(project, 'home')
    mkdirSync(home)
    writeFileSync(
      join(home, 'settings.xml'),
      `<settings>${pasted['~/.m2/settings.xml']}</settings>`,
    )
    const flags = [
      ...['-B', '-s', join(home, 'settings.xml'), `-Dmaven.repo.local=${PLUGIN_CACHE}`],
      `-Dmaven.build.cache.location=${join(home, 'build-cache')}`,
      ...(who !== developer ? ['-Dmaven.build.cache.remote.save.enabled=true'] : []),
      ...options,
    ]
    const mvn = join(directory, `maven-${MAVEN}`, `apache-maven-${MAVEN}`, 'bin/mvn')
    const env = { MAVEN_OPTS: mavenOptions, AETHER_TOKEN: who.token }
    const ran = await withLock('maven-plugins', () => run(mvn, flags, { cwd: project, env }))
    return { ...ran, project }
  }

  const ALL = { compiled: MODULES.length, restored: 0 }
  const NOTHING = { compiled: 0, restored: MODULES.length }

  const figures = async () =>
    (await admin.json('repo list')).repositories.find(({ type }) => type === 'cache')

  const storedHere = async () =>
    /outcome="stored"\} (\d+)/.exec((await admin.get('/metrics')).text)?.[1]

  it('does not let a Maven build without tests pass for one with them', BUILDS, async () => {
    expect(await mavenBuild('untested', ci, '-DskipTests')).toEqual(ALL)
    expect(await mavenBuild('untested', ci)).toEqual(ALL)
    expect(await mavenBuild('untested', developer, '-DskipTests')).toEqual(NOTHING)
  })

  /** A project of independent modules, whose version is given on the command line. */
  function libraries(names: string[], plugin: string, dependencies = '') {
    const body = `<build><plugins>${plugin}</plugins></build>${dependencies}`
    const files = names.flatMap((artifactId) => [
      [
        `${artifactId}/pom.xml`,
        maven.pom({ artifactId, version: `\${revision}`, url: admin.url, body }),
      ],
      [`${artifactId}/src/main/java/A.java`, 'class A {}'],
    ])
    const modules = `<modules>${names.map((name) => `<module>${name}</module>`).join('')}</modules>`
    const root = { artifactId: 'all', version: '1', packaging: 'pom', url: admin.url }
    return { ...Object.fromEntries(files), 'pom.xml': maven.pom({ ...root, body: modules }) }
  }

  async function succeed(files: Record<string, string>, ...options: string[]) {
    const { code, output } = await runMaven(files, admin, options)
    expect(code, output).toBe(0)
    return output
  }

  /** Checks that release 1.0 is on the server, with its class and its own version. */
  async function expectReleased(artifactId: string) {
    const url = `${admin.url}/repository/releases/${GROUP_PATH}/${artifactId}/1.0/${artifactId}-1.0`
    const request = { headers: cluster.credentials }
    const jar = await fetch(`${url}.jar`, request)
    expect(jar.status).toBe(200)
    const cwd = maven.project({ 'released.jar': await jar.bytes() })
    await run('jar', ['xf', 'released.jar'], { cwd })
    const properties = join(cwd, 'META-INF/maven', GROUP, artifactId, 'pom.properties')
    expect(readFileSync(properties, 'utf8')).toMatch(/^version=1\.0$/m)
    expect(existsSync(join(cwd, 'A.class'))).toBe(true)
    expect(await (await fetch(`${url}.pom`, request)).text()).toContain('<version>1.0</version>')
  }

  it('lets Maven deploy a module that it has restored, only tested, or built as a snapshot', {
    ...BUILDS,
  }, async () => {
    const names = ['snapshot', 'tested', 'restored']
    const files = libraries(names, FLATTEN)
    await succeed(files, '-pl', 'snapshot', '-Drevision=1.0-SNAPSHOT', 'deploy')
    await succeed(files, '-pl', 'tested', '-Drevision=1.0', 'test')
    await succeed(files, '-pl', 'restored', '-Drevision=1.0', '-Dmaven.deploy.skip=true', 'deploy')
    const installed = join(PLUGIN_CACHE, GROUP_PATH, 'restored')
    rmSync(installed, { recursive: true })

    const output = await succeed(files, '-Drevision=1.0', 'deploy')
    const restored = output.split('] Building ').find((part) => part.startsWith('restored '))
    expect(restored).toContain('(cached): compiler:compile')
    expect(existsSync(join(installed, '1.0/restored-1.0.jar'))).toBe(true)
    for (const name of names) await expectReleased(name)
  })

  it('lets Maven fail tests of both kinds after a build that ignored them', BUILDS, async () => {
    const names = ['ATest', 'AIT']
    const files = libraries(names, FAILSAFE, JUNIT)
    for (const name of names) {
      files[`${name}/src/test/java/${name}.java`] =
        `public class ${name} { @org.junit.Test public void fails() { assert false; } }`
    }
    const options = ['-Drevision=1.0', '--fail-at-end', 'verify']
    await succeed(files, '-Dmaven.test.failure.ignore=true', ...options)
    const { code, output } = await runMaven(files, developer, options)
    expect(code).toBe(1)
    for (const name of names) expect(output).toContain(`project ${name}: There are test failures`)
  })

  // The kill comes first: a warm Gradle daemon might finish its build before it.
  describe.each([
    { tool: 'Gradle', build: gradleBuild, victim: 'n2' },
    { tool: 'Maven', build: mavenBuild, victim: 'n3' },
  ])('with $tool', { shuffle: false }, ({ tool, build, victim }) => {
    it('keeps all of a build during which a node is killed', BUILDS, async () => {
      const before = await storedHere()
      const building = build('second', ci)
      await expect.poll(storedHere, { ...SOON, ...BUILDS }).not.toBe(before)
      await cluster.node(victim).kill()
      const atKill = await storedHere()
      expect(await building).toEqual(ALL)
      expect(await storedHere()).not.toBe(atKill)
      expect(await build('second', developer)).toEqual(NOTHING)
      await cluster.node(victim).start()
      await cluster.node(victim).ready()
    })

    it('spares a developer what CI has compiled, and makes room for it', BUILDS, async () => {
      const filler = (at: number) => `build-cache/${hex('md5', tool + at)}`
      const put = async (at: number, bytes: number) =>
        expect((await ci.send('PUT', filler(at), noise(bytes, tool + at))).status).toBe(201)
      const usedBytes = async () => (await figures()).usedBytes
      for (let at = 0; at < 10; at++) await put(at, CACHE_BYTES / 8)
      await expect.poll(usedBytes, SOON).toBeLessThanOrEqual(0.9 * CACHE_BYTES)
      await put(10, CACHE_BYTES - (await usedBytes()))
      const before = await figures()
      expect(await build('third', ci)).toEqual(ALL)
      await expect.poll(usedBytes, SOON).toBeLessThan(CACHE_BYTES)
      expect(await build('third', developer)).toEqual(NOTHING)
      const after = await figures()
      expect(after.hits - before.hits).toBeGreaterThanOrEqual(MODULES.length)
      expect(after.misses - before.misses).toBeGreaterThanOrEqual(MODULES.length)
      expect([await ci.status(filler(0)), await ci.status(filler(10))]).toEqual([404, 200])
      expect(await figures()).toMatchObject({ discarded: 0 })
    })
  })
})
