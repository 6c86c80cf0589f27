/**
 * Real Maven and Gradle release to a repository outside `public` with `aether stage run`, and build
 * a consumer with `aether stage test`. `stage.test.ts` has the failures of nodes.
 */
import { chmodSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { pathOf } from '../../maven/stages/release.ts'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { MAVEN_OPTS } from '../../support/fixture/jvm.ts'
import { withLock } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Developer } from './developer.ts'
import { isInstalled, Maven, missingMaven, PLUGIN_CACHE, TESTED_MAVENS } from './maven.ts'

const AETHER = join(import.meta.dirname, '../../../bin/aether.mjs')
const RELEASE_PLUGIN = 'org.apache.maven.plugins:maven-release-plugin:3.1.1'

/** Maven 3.10 and 4 would contact every repository that a plugin's POM names. */
const NO_PREFIX_FILES = '-Daether.remoteRepositoryFilter.prefixes=false'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const isMissing = missingMaven() !== undefined || !isInstalled('which', 'gradle-current')

describe.skipIf(isMissing && !isRequired)('a staged release', () => {
  const directory = temporaryDirectory()
  const maven = new Maven(directory, '')
  let company: Awaited<ReturnType<typeof startCompany>>
  let ci: Actor
  let user: Developer

  beforeAll(async () => {
    company = await startCompany()
    await company.admin.ok('repo add payroll --type hosted --no-public')
    ci = await company.admin.createToken('ci --role deploy')
    user = new Developer(ci)
    // The token is stored, and the rc file overwrites MAVEN_OPTS: neither carries the marker.
    const header = `<property><name>Authorization</name><value>Bearer ${ci.token}</value></property>`
    mkdirSync(join(ci.home, '.m2'))
    writeFileSync(
      join(ci.home, '.m2/settings.xml'),
      `<settings><localRepository>${PLUGIN_CACHE}</localRepository><servers>
        <server><id>login</id><username>ci</username><password>${ci.token}</password></server>
        <server><id>header</id><configuration><httpHeaders>${header}</httpHeaders></configuration></server>
      </servers></settings>`,
    )
    const options = `${MAVEN_OPTS} ${NO_PREFIX_FILES} -Duser.home=$HOME`
    writeFileSync(join(ci.home, '.mavenrc'), `MAVEN_OPTS="${options}"`)
  })
  afterAll(() => company?.server.stop())

  const stageIn = (output) => /^aether: .*\bstage (\w+)/m.exec(output)[1]
  const withPlugins = (cwd, script) => withLock('maven-plugins', () => user.bash(cwd, script))
  const deployingTo = (url) =>
    `<distributionManagement><repository><id>login</id><url>${url}</url></repository></distributionManagement>`
  const pomFor = (name, xml) =>
    pomOf(name, { packaging: 'pom', properties: { 'maven.install.skip': 'true' }, xml })

  /** The module `extra` also deploys two files to a URL of its own. */
  function mavenProject(group: string, lastFile = 'pom.xml') {
    const executionOf = (id, file) =>
      `<execution><id>${id}</id><phase>deploy</phase><goals><goal>deploy-file</goal></goals><configuration>
        <url>${ci.url}/artifactory/payroll</url><repositoryId>${id}</repositoryId><file>${file}</file>
        <groupId>${group}</groupId><artifactId>${id}</artifactId><version>1</version><packaging>txt</packaging>
      </configuration></execution>`
    const executions = executionOf('login', 'pom.xml') + executionOf('header', lastFile)
    const plugin = `<artifactId>maven-deploy-plugin</artifactId><executions>${executions}</executions>`
    const destination = deployingTo(`${ci.url}/repository/payroll`)
    return maven.project({
      'pom.xml': pomFor(
        `${group}:all:1`,
        `${destination}<modules><module>extra</module></modules>`,
      ),
      'extra/pom.xml': pomFor(
        `${group}:extra:1`,
        `${destination}<build><plugins><plugin>${plugin}</plugin></plugins></build>`,
      ),
    })
  }

  test('Maven releases nothing when its last upload fails', { tags: ['ci'] }, async () => {
    const cwd = mavenProject('com.failed', 'missing.txt')
    const { code, output } = await withPlugins(cwd, `${AETHER} stage run -- mvn -B deploy`)
    expect(output).toMatch(/Uploaded to login.*login-1.txt.*BUILD FAILURE/s)
    expect([code, await ci.status('payroll/com/failed/')]).toEqual([1, 404])
  })

  test('release:perform is held, tested behind a mirror, and published', async () => {
    const { code, output } = await withPlugins(
      mavenProject('com.shop'),
      `git init -q; git add .; git -c user.name=CI -c user.email=ci@shop.test commit -qm 1; git tag v1
      printf '%s\\n' scm.url=scm:git:file://$PWD scm.tag=v1 completedPhase=end-release > release.properties
      ${AETHER} stage run --hold -- mvn -B ${RELEASE_PLUGIN}:perform`,
    )
    expect([code, await ci.status('payroll/com/shop/')], output).toEqual([0, 404])
    const id = stageIn(output)
    const mirror = '<mirror><id>old</id><mirrorOf>*</mirrorOf><url>file:///nowhere</url></mirror>'
    const consumer = maven.project({
      'pom.xml': pomOf('org.user:user:1', { parent: 'com.shop:extra:[1,2)' }),
      'mirror.xml': `<settings><mirrors>${mirror}</mirrors></settings>`,
    })
    const tested = await user.succeed(
      consumer,
      `${AETHER} stage test ${id} -- mvn -B -s mirror.xml validate`,
    )
    expect(tested).toContain(`${id}:\n  com.shop:extra:1`)
    expect(globSync('.m2/**/extra-1.pom', { cwd: ci.home })).toEqual([])
    expect(await ci.json(`stage publish ${id}`)).toMatchObject({ repository: 'payroll', files: 6 })
    expect(await ci.status('public/com/shop/')).toBe(404)
  })

  /** Returns the command that deploys with another version of Maven. */
  async function deployWith(version: string) {
    await maven.fetchMaven(version)
    return `${directory}/maven-${version}/apache-maven-${version}/bin/mvn -B deploy`
  }

  async function expectHeld(group: string, build: string) {
    const { code, output } = await withPlugins(
      mavenProject(group),
      `${AETHER} stage run --hold -- ${build}`,
    )
    expect([code, await ci.status(`payroll/${group.replace('.', '/')}/`)], output).toEqual([0, 404])
    const { artifacts } = await ci.json(`stage show ${stageIn(output)}`)
    expect(artifacts.map(({ artifact }) => artifact.split(':')[0])).toEqual(Array(4).fill(group))
  }

  test("a script's Maven 3.8 is staged, unless its own headers would replace the marker", async () => {
    const bin = dirname((await maven.fetchMaven('3.8.8')).program)
    const command = `PATH=${bin}:$PATH ${AETHER} stage run --hold -- sh -c 'mvn -B deploy'`
    const pom = pomFor('com.old:a:1', deployingTo(`${ci.url}/repository/payroll`))
    const staged = await withPlugins(maven.project({ 'pom.xml': pom }), command)
    expect(staged.output).toMatch(new RegExp(`${stageIn(staged.output)} .*payroll .*open`))
    const stopped = await withPlugins(mavenProject('com.old'), command)
    expect(stopped.output).toMatch(/settings\.xml.*env\.AETHER_TOKEN/)
    expect([staged.code, stopped.code, await ci.status('payroll/com/old/')]).toEqual([0, 1, 404])
  })

  test.each(TESTED_MAVENS)('Maven %s is staged', async (version) =>
    expectHeld(`com.v${version.replace(/\W/g, '')}`, await deployWith(version)),
  )

  test("a script's Maven 3.10 is staged", async () =>
    expectHeld('com.script', `sh -c '${await deployWith('3.10.3')}'`))

  test("a script's Wagon transport gets a warning if its own headers would replace the marker", async () => {
    const build = `sh -c '${await deployWith('3.10.3')}'`
    const { output } = await withPlugins(
      mavenProject('com.wagon'),
      `MAVEN_ARGS=-Dmaven.resolver.transport=wagon ${AETHER} stage run --hold -- ${build}`,
    )
    expect(output).toMatch(/settings\.xml.*env\.AETHER_TOKEN/)
  })

  test.each(TESTED_MAVENS)('the Nexus plugin is staged in Maven %s', async (version) => {
    const name = `nexus${version.replace(/\W/g, '')}`
    const plugin = `<groupId>org.sonatype.plugins</groupId><artifactId>nexus-staging-maven-plugin</artifactId>
      <version>1.7.0</version><extensions>true</extensions>
      <configuration><serverId>login</serverId><nexusUrl>${ci.url}/</nexusUrl></configuration>`
    const xml = `${deployingTo(`${ci.url}/repository/payroll`)}<build><plugins><plugin>${plugin}</plugin></plugins></build>`
    // The plugin binds its goal to the phase `deploy` only in Maven 3.
    const goal = version.startsWith('4.') ? 'nexus-staging:deploy' : ''
    const { code, output } = await withPlugins(
      maven.project({ 'pom.xml': pomFor(`com.${name}:app:1`, xml) }),
      `${AETHER} stage run --hold -- ${await deployWith(version)} ${goal} -DskipStaging`,
    )
    expect([code, await ci.status(`payroll/com/${name}/`)], output).toEqual([0, 404])
  })

  test('a nested build keeps its destination', async () => {
    const mvn = await deployWith('3.9.16')
    const pom = pomFor('org.fixture:dummy:1', deployingTo(`file://\${project.basedir}/out`))
    const fixture = maven.project({ 'pom.xml': pom })
    await expectHeld('com.outer', `sh -c '${mvn} && cd ${fixture} && ${mvn}'`)
    expect(globSync('out/**/dummy-1.pom', { cwd: fixture })).toHaveLength(1)
  })

  function gradleProject(files: Record<string, string>) {
    const cwd = maven.project({
      ...files,
      gradlew: '#!/bin/sh\nexec gradle-current --no-daemon "$@"',
    })
    chmodSync(join(cwd, 'gradlew'), 0o755)
    return cwd
  }

  test('Gradle with two repositories is held, tested, and published', async () => {
    const cwd = gradleProject({
      'settings.gradle': "rootProject.name = 'app'; include 'api'",
      'api/build.gradle': '',
      'build.gradle': `allprojects {
        apply plugin: 'java-library'
        apply plugin: 'maven-publish'
        group = 'com.bank'
        version = '1'
        publishing {
          publications { library(MavenPublication) { from components.java } }
          repositories {
            maven { url = '${ci.url}/artifactory/payroll'; allowInsecureProtocol = true }
            maven { name = 'partner'; url = 'https://127.0.0.1:1/libs' }
          }
        }
        tasks.matching { it.name.contains('Partner') }.all { onlyIf { false } }
      }
      dependencies { api project(':api') }`,
    })
    const output = await user.succeed(cwd, `${AETHER} stage run --hold -- ./gradlew publish`)
    expect(output).toMatch(/aether: warning: \S*PartnerRepository .*127\.0\.0\.1/)
    expect(await ci.status('payroll/com/bank/')).toBe(404)
    const id = stageIn(output)
    const consumer = gradleProject({
      'settings.gradle': `dependencyResolutionManagement {
        repositoriesMode = RepositoriesMode.FAIL_ON_PROJECT_REPOS
        repositories { maven { url = '${ci.url}/repository/public'; allowInsecureProtocol = true } }
      }`,
      'build.gradle': `configurations { used }
        dependencies { used 'com.bank:app:+' }
        tasks.register('fetch', Copy) { from configurations.used; into 'lib' }`,
    })
    const tested = await user.succeed(consumer, `${AETHER} stage test ${id} -- ./gradlew fetch`)
    expect(tested).toContain(`${id}:\n  com.bank:api:1\n  com.bank:app:1`)
    expect(globSync('.gradle/**/com.bank', { cwd: ci.home })).toEqual([])
    await ci.ok(`stage publish ${id}`)
    expect(await ci.status(`payroll/${pathOf('com.bank:api:1', 'jar')}`)).toBe(200)
  })
})
