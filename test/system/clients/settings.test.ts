/** The settings of `aether setup` in real builds, on a node that wants a token for everything. */
import { chmodSync, existsSync, globSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { Actor, pomPath, startCompany } from '../../node/access/fixture.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { Developer } from './developer.ts'
import { JVM_OPTS, tinyDistribution } from './gradle.ts'
import { isInstalled, Maven, missingMaven, PLUGIN_CACHE, run } from './maven.ts'
import { deploySplitSnapshot } from './split-snapshot.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const lacks = (program: string) => !isRequired && !isInstalled('which', program)

const maven = new Maven(temporaryDirectory(), '')
let company: Awaited<ReturnType<typeof startCompany>>
let admin: Actor
let central: Upstream
let count = 0

beforeAll(async () => {
  central = await Upstream.start()
  company = await startCompany('realm = "Our Nexus"')
  admin = company.admin
  await admin.ok(`repo add central --url ${central.url}`)
  await admin.ok(`repo add gradle --url ${central.url}/distributions`)
  await admin.ok('repo add outputs --type cache --size 100MB')
  await admin.deploy('com.acme:base:1-SNAPSHOT', 'snapshots')
})
afterAll(() => Promise.all([company.server.stop(), central.close()]))

async function developer(setup: string): Promise<Developer> {
  count += 1
  return new Developer(await admin.createToken(`dev${count} --role deploy`)).setUp(setup)
}

const versionsOf = async (artifact: string, repository: string) =>
  (await admin.ok(`versions com.acme:${artifact} --repository ${repository}`)).split(' ')[0]

describe.skipIf(missingMaven() !== undefined && !isRequired)('Maven', () => {
  const VERSION = '3.9.16'
  let wrapper: string

  beforeAll(async () => {
    expect(await (await maven.fetchMaven(VERSION)).fetchPlugins()).toMatchObject({ code: 0 })
    const coordinates = 'org.apache.maven.wrapper:maven-wrapper-distribution:3.3.4:zip:only-script'
    const cwd = maven.project({ empty: '' })
    await run('jar', ['xf', await maven.fetchFile(coordinates)], { cwd })
    wrapper = readFileSync(join(cwd, 'mvnw'), 'utf8')
    central.serve(PLUGIN_CACHE)
  }, 600_000)

  test.each([
    ['printed', 'maven'],
    ['written', 'maven --write'],
  ])('gets itself, plugins and a snapshot, and deploys, with %s settings', async (name, setup) => {
    const user = await developer(setup)
    const project = { packaging: 'pom', parent: 'com.acme:base:1-SNAPSHOT' }
    const zip = `org/apache/maven/apache-maven/${VERSION}/apache-maven-${VERSION}-bin.zip`
    const cwd = maven.project({
      mvnw: wrapper,
      '.mvn/wrapper/maven-wrapper.properties': `distributionUrl=https://elsewhere.test/${zip}\n`,
      'pom.xml': pomOf(`com.acme:${name}:2-SNAPSHOT`, { ...project, xml: user.files['pom.xml'] }),
    })
    chmodSync(join(cwd, 'mvnw'), 0o755)
    // Only the wrapper needs the variable once the token is stored.
    const variables = `AETHER_TOKEN=${user.actor.token}\n${user.shell.join('\n')}`
    await user.succeed(
      cwd,
      `${variables}\nAETHER_TOKEN=${user.env['AETHER_TOKEN']} ./mvnw -B deploy`,
    )
    expect(await versionsOf(name, 'snapshots')).toBe('2-SNAPSHOT')
  })
})

describe.skipIf(lacks('gradle-current'))('Gradle', () => {
  beforeAll(async () => {
    const marker = 'com.acme.tool:com.acme.tool.gradle.plugin:1'
    await admin.send('PUT', `releases/${pomPath(marker)}`, pomOf(marker, { packaging: 'pom' }))
  })

  async function publish(user: Developer, extension: string, version: string, tasks = '') {
    const name = extension.replace('.', '')
    const publication = extension.endsWith('kts')
      ? 'create<MavenPublication>("library") { from(components["java"]) }'
      : 'library(MavenPublication) { from components.java }'
    const cwd = maven.project({
      ...user.files,
      [`settings.${extension}`]: `${user.files[`settings.${extension}`]}rootProject.name = "${name}"`,
      [`build.${extension}`]: `plugins {
          id("java")
          id("maven-publish")
          id("com.acme.tool") version "1" apply false
        }
        group = "com.acme"
        version = "${version}"
        dependencies { implementation("com.acme:base:1-SNAPSHOT") }
        ${user.files[`build.${extension}`]}
        publishing { publications { ${publication} } }`,
      'src/main/java/A.java': `class A { String name = "${name}"; }`,
    })
    const entries = async () =>
      (await admin.json('repo list')).repositories.find(({ type }) => type === 'cache').entries
    const before = await entries()
    await user.succeed(cwd, `gradle-current --no-daemon publish ${tasks}`, { CI: 'true' })
    await expect.poll(entries).toBeGreaterThan(before)
    return cwd
  }

  test('gets a plugin, a snapshot and itself, and publishes, with printed settings', async () => {
    const user = await developer('gradle')
    const cwd = await publish(user, 'gradle', '2-SNAPSHOT', 'wrapper --no-validate-url')
    expect(await versionsOf('gradle', 'snapshots')).toBe('2-SNAPSHOT')
    const properties = 'gradle/wrapper/gradle-wrapper.properties'
    writeFileSync(join(cwd, properties), user.files[properties])
    const body = await tinyDistribution(maven)
    central.answer(`distributions/${user.files[properties].split('/').at(-1).trim()}`, { body })
    expect(await user.succeed(cwd, user.shell.join('\n'))).toContain('downloaded Gradle')
  })

  test('does the same in Kotlin with written settings', async () => {
    await publish(await developer('gradle-kotlin --write'), 'gradle.kts', '2')
    expect(await versionsOf('gradlekts', 'releases')).toBe('2')
  })
})

describe.skipIf(lacks('sbt'))('sbt', () => {
  /** What sbt has fetched of itself from its own upstream; kept from run to run. */
  const CACHE = join(tmpdir(), 'aether-test-sbt')
  const BUILD = {
    'project/build.properties': 'sbt.version=1.12.6',
    'build.sbt': 'autoScalaLibrary := false\ncrossPaths := false\norganization := "com.acme"\n',
  }

  beforeAll(async () => {
    const fetched = () => globSync(join(CACHE, '.cache/coursier/v1/https/*/maven2'))[0]
    if (globSync(join(CACHE, 'complete')).length === 0) {
      const env = { HOME: CACHE, SBT_OPTS: `${JVM_OPTS} -Xmx768m -Duser.home=${CACHE}` }
      const options = {
        cwd: maven.project(BUILD),
        env: { ...env, XDG_CACHE_HOME: `${CACHE}/.cache` },
      }
      expect(await run('sbt', ['-batch', 'update'], options)).toMatchObject({ code: 0 })
      writeFileSync(join(CACHE, 'complete'), '')
    }
    central.serve(fetched())
  }, 600_000)

  // The first test starts the background server that the second one needs.
  describe('with printed settings', { shuffle: false }, () => {
    let user: Developer
    let cwd: string
    const hold = `${join(import.meta.dirname, '../../../bin/aether.mjs')} stage run --hold --`
    const script = (command: string) => [...user.shell, command].join('\n')
    const setRelease = (version: number) =>
      `set Seq(ThisBuild / version := "${version}", libraryDependencies := Nil)`
    /** A script hides sbt from `stage run`. */
    const stagedScript = () =>
      script(`${hold} sh -c 'sbt --jvm-client "$0"' '${setRelease(1)}; publish'`)
    const shutDown = () => user.bash(cwd, script('sbt --jvm-client shutdown'))
    const isServerRunning = () => existsSync(join(cwd, 'project/target/active.json'))

    beforeAll(async () => {
      await admin.deploy('com.acme:sbt-tool:1')
      await deploySplitSnapshot(admin)
      user = await developer('sbt')
      cwd = maven.project({
        ...BUILD,
        'project/plugins.sbt': 'libraryDependencies += "com.acme" % "sbt-tool" % "1"',
        'build.sbt': `${BUILD['build.sbt']}name := "scala"\nThisBuild / version := "2-SNAPSHOT"
          libraryDependencies += "com.acme" % "base" % "1-SNAPSHOT"
          libraryDependencies += "com.acme" % "split" % "1-SNAPSHOT"
          libraryDependencies += ("com.acme" % "split" % "1-SNAPSHOT").classifier("linux")
          Compile / packageDoc / publishArtifact := false
          ${user.files['build.sbt']}`,
      })
    })
    afterAll(() => isServerRunning() && shutDown())

    test('gets itself, a plugin and snapshots, and publishes by the suffix', async () => {
      // sbt-dynver sets these for a commit without a tag.
      const untagged =
        'set Seq(ThisBuild / version := "2+1-5546a725", ThisBuild / isSnapshot := true)'
      await user.succeed(cwd, script(`sbt --jvm-client 'update; publish; ${untagged}; publish'`))
      expect(await versionsOf('scala', 'releases')).toBe('2+1-5546a725')
      expect(await versionsOf('scala', 'snapshots')).toBe('2-SNAPSHOT')
    })

    test('stages beside its background server, and leaves none with the stage', async () => {
      // The developer's own server would ignore the stage, so a script is refused.
      const refusal = await user.bash(cwd, stagedScript())
      expect(refusal.output).toContain(realpathSync(cwd))
      expect(refusal.output).toContain('sbt --client shutdown')
      expect(refusal.output).not.toContain('[info]')
      expect(refusal.code).toBe(1)

      // A direct call of sbt runs beside that server.
      await user.succeed(cwd, script(`${hold} sbt --jvm-client '${setRelease(2)}' publish`))

      // The server has kept the developer's settings, and publishes without a stage.
      await user.succeed(cwd, script(`sbt --jvm-client '${setRelease(3)}; publish'`))

      // Without it, the script's client starts a server, which must not stay.
      await shutDown()
      await expect.poll(isServerRunning).toBe(false)
      await user.succeed(cwd, stagedScript())
      expect(isServerRunning(), 'a server is left').toBe(false)

      const released = await admin.ok('versions com.acme:scala --repository releases')
      expect(released.match(/^\d\S*/gm).sort(), 'the staged versions are still held').toEqual([
        '2+1-5546a725',
        '3',
      ])
    }, 400_000)
  })

  test('is recorded with its own jars, also by a node that asks for no token', async () => {
    const open = await startServer()
    onTestFinished(() => open.stop())
    const user = new Developer(new Actor(open.url, open.token))
    await user.actor.ok(`repo add central --url ${central.url}`)
    await user.actor.deploy('com.acme:needed:1')
    const cwd = maven.project({
      ...BUILD,
      'build.sbt': `${BUILD['build.sbt']}libraryDependencies += "com.acme" % "needed" % "1"`,
    })
    const aether = join(import.meta.dirname, '../../../bin/aether.mjs')
    const output = await user.succeed(cwd, `${aether} mirror record site -- sbt -batch update`)
    expect(output).toMatch(/ \d{3} files\b.* site /)
    const { parts } = await user.actor.json(`mirror export --for site -o ${temporaryDirectory()}`)
    const listed = await run('jar', ['tf', parts[0].path], { cwd })
    expect(listed.output).toContain('com/acme/needed/1/needed-1.pom')
    expect(listed.output).toContain('sbt-1.12.6.jar')
  })
})
