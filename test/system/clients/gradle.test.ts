import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { welcome } from '../../../src/node/ui/welcome.ts'
import { hex, noise } from '../../maven/protocol/client.ts'
import { useServer } from '../../maven/protocol/server.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { gradle } from './gradle.ts'
import { isInstalled } from './maven.ts'

// Gradle need not be on the machine that proves a change, so without it there are no such tests rather than skipped ones.
const isMissing = !isInstalled('which', 'gradle')
if (isMissing) console.log('gradle is not installed: what it resolves is not tested')

const DIRECTORY = 'com/example/gradle/app'

/** Debian's Gradle lacks the transport to publish over HTTP, so the requests are those of a current one. */
describe('what Gradle publishes', () => {
  const directory = temporaryDirectory()
  const { server, client } = useServer()
  let count = 0

  /** The order in which Gradle 6 to 9 publish: files with four checksums each, then metadata that know only this version. */
  async function publish(
    repository: string,
    version: string,
    fileVersion = version,
  ): Promise<void> {
    const send = async (path: string, body: string | Buffer) => {
      const sums = ['sha1', 'md5', 'sha256', 'sha512'].map((name) => [name, hex(name, body)])
      expect((await client.put(path, body)).status).toBeLessThan(202)
      for (const [name, sum] of sums) {
        expect((await client.put(`${path}.${name}`, `${sum}`)).status).toBeLessThan(202)
      }
    }
    const stem = `${repository}/${DIRECTORY}/${version}/app-${fileVersion}`
    const head = `<metadata><groupId>com.example.gradle</groupId><artifactId>app</artifactId>`
    await send(`${stem}.jar`, jarOf(fileVersion))
    await send(
      `${stem}.pom`,
      '<project><modelVersion>4.0.0</modelVersion><groupId>com.example.gradle</groupId>' +
        `<artifactId>app</artifactId><version>${version}</version></project>`,
    )
    await send(`${stem}.module`, '{ "formatVersion": "1.1" }')
    if (fileVersion !== version) {
      const path = `${repository}/${DIRECTORY}/${version}/maven-metadata.xml`
      await send(path, `${head}<version>${version}</version></metadata>`)
    }
    const path = `${repository}/${DIRECTORY}/maven-metadata.xml`
    await client.get(path)
    const versioning = `<latest>${version}</latest><versions><version>${version}</version></versions>`
    await send(path, `${head}<versioning>${versioning}</versioning></metadata>`)
  }

  /** Runs a task of a new project with this `build.gradle`. */
  async function runTask(
    build: string,
    task: string,
  ): Promise<{ readonly project: string; readonly output: string }> {
    count += 1
    const project = join(directory, `project${count}`)
    mkdirSync(project)
    writeFileSync(join(project, 'settings.gradle'), "rootProject.name = 'consumer'\n")
    writeFileSync(join(project, 'build.gradle'), build)
    const { code, output } = await gradle(project, task, join(project, 'home'))
    expect(code, output.slice(-4_000)).toBe(0)
    return { project, output }
  }

  beforeAll(async () => {
    await publish('releases', '1.9')
    await publish('releases', '1.10')
    await publish('snapshots', '2.0-SNAPSHOT', '2.0-20260101.100000-1')
    await publish('snapshots', '2.0-SNAPSHOT', '2.0-20260101.110000-2')
  })

  it('is taken as it comes, and all versions are listed', async () => {
    const { body } = await client.get(`public/${DIRECTORY}/maven-metadata.xml`)
    const versions = [...body.toString().matchAll(/<version>([^<]+)</g)].map((match) => match[1])
    expect(versions).toEqual(['1.9', '1.10', '2.0-SNAPSHOT'])
  })

  if (isMissing) return
  it('resolves with Gradle: a version, ranges and a SNAPSHOT', { tags: ['ci'] }, async () => {
    const cases = [
      ['1.9', 'app-1.9.jar', '1.9'],
      ['1.+', 'app-1.10.jar', '1.10'],
      ['[1.0,1.10)', 'app-1.9.jar', '1.9'],
      ['2.0-SNAPSHOT', 'app-2.0-SNAPSHOT.jar', '2.0-20260101.110000-2'],
    ]
    const copies = cases.map(
      ([version], at) =>
        `from(configurations.detachedConfiguration(dependencies.create('com.example.gradle:app:${version}'))) { into '${at}' }`,
    )
    const build = `repositories { maven { url = '${server.url}/repository/public' } }
      task fetch(type: Copy) { into 'got'; ${copies.join('\n')} }`
    const { project } = await runTask(build, 'fetch')
    for (const [at, [version, name, fileVersion]] of cases.entries()) {
      const got = join(project, 'got', `${at}`)
      expect(readdirSync(got), version).toEqual([name])
      expect(readFileSync(join(got, name)).equals(jarOf(fileVersion)), version).toBe(true)
    }
  })

  it('publishes a SNAPSHOT to the snapshots with the build that is shown', async () => {
    const shown = welcome({
      baseUrl: 'https://repo.example',
      anonymous: new Authenticator('none').anonymous({}),
    })
    const pasted = /build\.gradle.*\n([\s\S]*?)\n\n/.exec(shown)?.[1]
    const build = `plugins { id 'maven-publish' }
version = '1.0-SNAPSHOT'
${pasted}
task show { doLast { publishing.repositories.each { println "to $it.url" } } }`
    const { output } = await runTask(build, 'show')
    expect(output).toContain('to https://repo.example/repository/snapshots\n')
  })
})

function jarOf(version: string): Buffer {
  return noise(100_000, version)
}
