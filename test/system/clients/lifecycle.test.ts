import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Side } from '../../cli/commands/mirror/sides.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { gradle } from './gradle.ts'
import { dependency, GROUP, GROUP_PATH, isInstalled, Maven, missingMaven } from './maven.ts'

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so no build meets a block`)

describe.skipIf(missing !== undefined && !isRequired)('Builds and the life of a version', () => {
  const directory = temporaryDirectory()
  let node: Side
  let maven: Maven

  beforeAll(async () => {
    expect(missing).toBeUndefined()
    node = await Side.start()
    maven = new Maven(directory, node.server.url)
    const fetched = await maven.fetchPlugins()
    expect(fetched.code, fetched.output).toBe(0)
    for (const version of ['1.0', '1.1']) {
      const stem = `releases/${GROUP_PATH}/lib/${version}/lib-${version}`
      await node.client.put(`${stem}.jar`, 'jar')
      await node.client.put(`${stem}.pom`, maven.pom({ artifactId: 'lib', version }))
    }
    await node.json('block', `${GROUP}:lib:[1.1,2)`, '--reason', 'CVE-2021-44228')
  })

  afterAll(() => node.stop())

  /** Has Maven resolve a dependency into a new local repository. */
  async function resolve(artifactId: string, version: string) {
    const body = dependency(artifactId, version)
    const project = maven.project({
      'pom.xml': maven.pom({ artifactId: 'user', version: '1', body }),
    })
    const local = maven.localRepository()
    const run = await maven.mvn(project, ['compile'], local)
    const files = () => readdirSync(join(local, GROUP_PATH), { recursive: true, encoding: 'utf8' })
    return { ...run, jars: () => files().filter((name) => name.endsWith('.jar')) }
  }

  it('Maven fails with the reason of a block, and a range passes over it', async () => {
    const pinned = await resolve('lib', '1.1')
    expect([pinned.code, pinned.output]).toEqual([1, expect.stringContaining('CVE-2021-44228')])
    const range = await resolve('lib', '[1,2)')
    expect(range.code, range.output).toBe(0)
    expect(range.jars()).toEqual(['lib/1.0/lib-1.0.jar'])
  })

  it.skipIf(!isInstalled('gradle', '--version') && !isRequired)('so does Gradle', async () => {
    const fetch = async (version: string) => {
      const project = maven.project({
        'settings.gradle': '',
        'build.gradle': `repositories { maven { url = '${node.server.url}/repository/public' } }
          configurations { needed }
          dependencies { needed '${GROUP}:lib:${version}' }
          task fetch(type: Copy) { from configurations.needed; into 'got' }`,
      })
      return { project, ...(await gradle(project, 'fetch', join(directory, 'gradle'))) }
    }
    const pinned = await fetch('1.1')
    expect([pinned.code, pinned.output]).toEqual([1, expect.stringContaining('CVE-2021-44228')])
    const range = await fetch('1.+')
    expect(range.code, range.output).toBe(0)
    expect(readdirSync(join(range.project, 'got'))).toEqual(['lib-1.0.jar'])
  })

  it('a build of several modules is refused by a quota, then staged, promoted and restored', async () => {
    await node.json('repo', 'add', 'staging', '--type', 'hosted', '--quota', '100')
    await node.json('repo', 'set', 'public', '--members', 'releases,snapshots')
    const parent = `<parent><groupId>${GROUP}</groupId><artifactId>shop</artifactId><version>1.0</version></parent>`
    const modules = '<modules><module>api</module></modules>'
    const project = maven.project({
      'pom.xml': maven.pom({ artifactId: 'shop', version: '1.0', packaging: 'pom', body: modules }),
      'api/pom.xml': maven.pom({ artifactId: 'api', version: '1.0', body: parent }),
    })
    const staging = `aether::default::${node.server.url}/repository/staging`
    const deploy = () => maven.mvn(project, ['deploy', `-DaltDeploymentRepository=${staging}`])
    expect((await deploy()).output).toMatch(/quota.* 100 B/)
    await node.json('repo', 'set', 'staging', '--quota', '1MB')
    const deployed = await deploy()
    expect(deployed.code, deployed.output).toBe(0)

    await node.json(
      'promote',
      `${GROUP}:shop:1.0`,
      '--modules',
      '--from',
      'staging',
      '--to',
      'releases',
    )
    await node.json('delete', `${GROUP}:api`, '--repository', 'releases')
    await node.json('trash', 'restore', `${GROUP}:api:1.0`)
    const used = await resolve('api', '[1,)')
    expect(used.code, used.output).toBe(0)
    const { entries } = await node.json('usage', `${GROUP}:api:1.0`)
    expect(entries).toMatchObject([{ repository: 'releases', downloads: 1, pomDownloads: 1 }])
  })
})
