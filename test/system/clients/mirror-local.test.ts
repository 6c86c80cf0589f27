import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Publisher, Side } from '../../cli/commands/mirror/sides.ts'
import { pomOf } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { GRADLE_OPTS } from './gradle.ts'
import { isInstalled, missingMaven } from './maven.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const hasMaven = missingMaven() === undefined || isRequired
const hasGradle = isInstalled('gradle', '--version') || isRequired

describe('A recorded build with repositories of its own', () => {
  let central: Publisher
  /** What the builds name; while they are recorded, Gradle must not ask it. */
  let named: Publisher
  let outside: Side
  let inside: Side

  beforeAll(async () => {
    ;[central, named] = [await Publisher.start(), await Publisher.start()]
    ;[outside, inside] = await Promise.all([Side.start(), Side.start()])
    await outside.json('repo', 'add', 'central', '--url', central.upstream.url)
  })

  afterAll(async () => {
    await Promise.all([central.upstream.close(), named.upstream.close()])
    await Promise.all([outside.stop(), inside.stop()])
  })

  function projectWith(files: Readonly<Record<string, string>>): string {
    const project = temporaryDirectory()
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(project, path)), { recursive: true })
      writeFileSync(join(project, path), text)
    }
    return project
  }

  async function record(side: Side, site: string, cwd: string, ...build: readonly string[]) {
    const env = { ...process.env, GRADLE_OPTS }
    const ran = await side.run(['mirror', 'record', '--json', site, '--', ...build], { cwd, env })
    expect(ran.exitCode, ran.stderr).toBe(0)
    return JSON.parse(ran.stdout)
  }

  it.skipIf(!hasMaven)('keeps those of Maven that are directories', async () => {
    const imported = (group: string, version = '1') =>
      `<dependency><groupId>${group}</groupId><artifactId>bom</artifactId><version>${version}</version><type>pom</type><scope>import</scope></dependency>`
    const BOM = '<packaging>pom</packaging>'
    const used = central.artifact('org.central:bom:1', BOM).pom
    const near = central.artifact('org.near:bom:1', BOM).pom
    named.artifact('org.near:bom:1', BOM)
    const body = `${BOM}<repositories>
        <repository><id>lib</id><url>file://\${project.basedir}/repo</url></repository>
        <repository><id>near</id><url>${named.upstream.url}</url></repository>
      </repositories><dependencyManagement><dependencies>
        ${['com.vendor', 'org.central', 'org.near'].map((group) => imported(group)).join('')}
      </dependencies></dependencyManagement></project>`
    const project = projectWith({
      'pom.xml': pomOf('com.acme', 'app', '1').replace('</project>', () => body),
      'repo/com/vendor/bom/1/bom-1.pom': pomOf('com.vendor', 'bom', '1'),
    })
    const { notes } = await record(outside, 'maven', project, 'mvn', '-B', '-q', 'validate')
    expect(notes).toContainEqual(expect.stringMatching(/^1 .*'lib'.*aether repo add/))
    expect(notes).toContainEqual(expect.stringContaining('mvn clean '))
    await inside.import(await outside.export('maven'))
    for (const path of [used, near]) expect(await inside.get(path)).toContain(BOM)
  })

  it.skipIf(!hasGradle)('keeps those of Gradle, and gets the same files inside', async () => {
    for (const each of ['used:1', 'patched:1', 'range:1.5', 'range:1.6', 'only:1']) {
      central.artifact(`org.lib:${each}`)
    }
    const loser =
      '<groupId>org.lib</groupId><artifactId>used</artifactId><version>[0.5,0.9]</version>'
    central.artifact(
      'org.lib:old:1',
      `<dependencies><dependency>${loser}</dependency></dependencies>`,
    )
    central.artifact('org.lib:used:0.8')
    central.listing('org/lib/used', '0.8', '1')
    central.listing('org/lib/range', '1.5', '1.6')
    const project = projectWith({
      'settings.gradle': '',
      'libs/flat-1.jar': 'flat',
      'repo/org/lib/patched/1/patched-1.pom': pomOf('org.lib', 'patched', '1'),
      'repo/org/lib/patched/1/patched-1.jar': 'our patch',
      'build.gradle': `repositories {
            maven { url = uri('repo') }
            mavenLocal()
            maven { url = '${named.upstream.url}'; credentials { username = 'a'; password = 'b' } }
            maven { name = 'late' }.url = '${named.upstream.url}/late'
            flatDir { dirs 'libs' }
            if (repositories.respondsTo('exclusiveContent')) exclusiveContent {
              forRepository { maven {
                url = '${named.upstream.url}/other'
                credentials(HttpHeaderCredentials) { name = 'Private-Token'; value = 'c' }
                authentication { header(HttpHeaderAuthentication) }
              } }
              filter { includeModule 'org.lib', 'only' }
            }
          }
          configurations { needed }
          dependencies {
            ['used:1', 'old:1', 'patched:1', 'range:1.+', 'only:1'].each { needed "org.lib:$it" }
            needed 'com.vendor:flat:1'
          }
          task fetch(type: Sync) { from configurations.needed; into 'got' }`,
    })
    const asked = named.upstream.requests.length
    const build = ['gradle', '--no-daemon', '-q', 'fetch']
    await record(outside, 'gradle', project, ...build)
    await inside.import(await outside.export('gradle'))
    await record(inside, 'gradle', project, ...build)
    const got = ['flat-1', 'old-1', 'only-1', 'patched-1', 'range-1.6', 'used-1']
    expect(readdirSync(join(project, 'got')).sort()).toEqual(got.map((name) => `${name}.jar`))
    expect(readFileSync(join(project, 'got', 'patched-1.jar'), 'utf8')).toBe('our patch')
    expect(named.upstream.requests).toHaveLength(asked)
  })
})
