import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { Publisher } from '../../cli/commands/mirror/sides.ts'
import { pomOf } from '../../cli/fixture.ts'
import { blueprintOf, clientOf, fileOf } from '../../maven/advisories/osv/fixture.ts'
import { affected, record } from '../../maven/advisories/osv/osv.ts'
import { classFor } from '../../platform/launch/jars.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { gradle } from './gradle.ts'
import { dependency, GROUP, isInstalled, Maven, missingMaven } from './maven.ts'

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so no build meets an advisory`)

const REFUSAL = 'CVE-2021-44228 (critical), fixed in 1.1'

describe.skipIf(missing !== undefined && !isRequired)('Builds and a refusal by advisory', () => {
  const directory = temporaryDirectory()
  let server: Server
  let central: Publisher
  let maven: Maven

  beforeAll(async () => {
    expect(missing).toBeUndefined()
    ;[server, central] = await Promise.all([startServer(), Publisher.start()])
    maven = new Maven(directory, server.url)
    const fetched = await maven.fetchPlugins()
    expect(fetched.code, fetched.output).toBe(0)
    central.artifact(`${GROUP}:lib:1.0`)
    central.artifact(`${GROUP}:lib:1.1`)
    central.artifact(`${GROUP}:framework:1`, dependency('lib', '1.0'))
    const node = clientOf(() => server.url, server.token)
    const flawed = affected(`${GROUP}:lib`, 'introduced 0', 'fixed 1.1')
    await node.load(record('GHSA-1', 'CRITICAL', [flawed], { aliases: ['CVE-2021-44228'] }))
    await node.json('repo', 'add', 'central', '--url', central.upstream.url, '--refuse', 'critical')
  })

  afterAll(() => Promise.all([server.stop(), central.upstream.close()]))

  it('Maven shows the advisory and the fix, and builds once the fix wins the conflict', async () => {
    const build = (...dependencies) => {
      const body = dependencies.join('').replaceAll('</dependencies><dependencies>', '')
      const project = maven.project({
        'pom.xml': maven.pom({ artifactId: 'user', version: '1', body }),
      })
      return maven.mvn(project, ['compile'], maven.localRepository())
    }
    const refused = await build(dependency('framework', '1'))
    expect([refused.code, refused.output]).toEqual([1, expect.stringContaining(REFUSAL)])
    const fixed = await build(dependency('framework', '1'), dependency('lib', '1.1'))
    expect(fixed.code, fixed.output).toBe(0)
  })

  it('the class path of a thin jar is refused too, and otherwise gets a warning', async () => {
    const node = clientOf(() => server.url, server.token)
    const name = 'org.own:thin:1'
    const jar = await jarOf(['Main-Class: App'], [['App.class', classFor(8)]])
    await node.send('PUT', fileOf('releases', name), jar)
    const pom = pomOf('org.own', 'thin', '1').replace(
      '</project>',
      `${dependency('framework', '1')}$&`,
    )
    await node.send('PUT', fileOf('releases', name, '.pom'), pom)
    const file = node.write(
      'thin.toml',
      blueprintOf('thin', name, 1).replace(' }', ', classpath = "pom" }'),
    )
    const apply = () => node.run('blueprint', 'apply', file, '--dry-run')
    expect(await apply()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('rejects') })
    onTestFinished(() => node.json('repo', 'set', 'central', '--refuse', 'critical'))
    await node.json('repo', 'set', 'central', '--refuse', 'malicious')
    expect(await apply()).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(`CVE-2021-44228 .*${GROUP}:lib:1.0.* 1\\.1`),
    })
  })

  it.skipIf(!isInstalled('gradle', '--version') && !isRequired)('so does Gradle', async () => {
    const build = async (...names) => {
      const project = maven.project({
        'settings.gradle': '',
        'build.gradle': `repositories { maven { url = '${server.url}/repository/public' } }
          configurations { needed }
          dependencies { ${names.map((name) => `needed '${GROUP}:${name}'`).join('\n')} }
          task fetch(type: Copy) { from configurations.needed; into 'got' }`,
      })
      return { project, ...(await gradle(project, 'fetch', join(directory, 'gradle'))) }
    }
    const refused = await build('framework:1')
    expect([refused.code, refused.output]).toEqual([1, expect.stringContaining(REFUSAL)])
    const fixed = await build('framework:1', 'lib:1.1')
    expect(fixed.code, fixed.output).toBe(0)
    expect(readdirSync(join(fixed.project, 'got')).sort()).toEqual([
      'framework-1.jar',
      'lib-1.1.jar',
    ])
  })
})
