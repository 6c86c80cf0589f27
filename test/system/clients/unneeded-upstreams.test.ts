/** Real builds with the settings of `aether setup`, while members that they do not need fail. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { Publisher } from '../../cli/commands/mirror/sides.ts'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { pomPath, startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Developer } from './developer.ts'
import { isInstalled, Maven, missingMaven, PLUGIN_CACHE } from './maven.ts'
import { deploySplitSnapshot } from './split-snapshot.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const maven = new Maven(temporaryDirectory(), '')

const LIBRARIES = ['com.partner:sdk:1', 'com.vendor:driver:1', 'org.lib:old:1']

async function startPublisher(): Promise<Publisher> {
  const publisher = await Publisher.start()
  onTestFinished(() => publisher.upstream.close())
  return publisher
}

/** Builds with healthy upstreams, and again with a new library and an empty local cache. */
async function expectRebuild(tool: string, build) {
  const [partner, vendor, central] = await Promise.all(LIBRARIES.map(startPublisher))
  for (const [at, each] of [partner, vendor, central].entries()) each.artifact(LIBRARIES[at])
  central.artifact('org.lib:new:1')
  central.upstream.serve(PLUGIN_CACHE)
  const { admin, server } = await startCompany()
  onTestFinished(async () => void (await server.stop()))
  const login = '--username ci --password'
  const addPartner = `repo add partner --url ${partner.upstream.url} --exclusive com.partner ${login}`
  await admin.ok(addPartner, 'secret\n')
  await admin.ok(`repo add vendor --url ${vendor.upstream.url} --exclusive com.vendor`)
  await admin.ok(`repo add central --url ${central.upstream.url}`)
  await deploySplitSnapshot(admin)
  const newDeveloper = async (name) =>
    new Developer(await admin.createToken(`${name} --role read`)).setUp(tool)
  await build(await newDeveloper('first'), LIBRARIES)

  await vendor.upstream.close()
  partner.upstream.answerAll({ status: 401 })
  // Fresh 404 responses would spare the failing members most requests.
  for (const name of ['partner', 'vendor']) await admin.ok(`repo reset ${name}`)
  await build(await newDeveloper('second'), [...LIBRARIES, 'org.lib:new:1'])
  const statusOf = async (name) => (await admin.get(`public/${pomPath(name)}`)).status
  expect([await statusOf('com.partner:sdk:2'), await statusOf('com.vendor:driver:2')]).toEqual([
    403, 503,
  ])
}

describe("while a vendor is down and a partner's password has expired", () => {
  test.skipIf(missingMaven() !== undefined && !isRequired)('Maven gets a new library', async () => {
    expect(await maven.fetchPlugins()).toMatchObject({ code: 0 })
    await expectRebuild('maven', async (user, dependencies) => {
      const cwd = maven.project({ 'pom.xml': pomOf('com.acme:app:1', { dependencies }) })
      await user.succeed(cwd, 'mvn -B compile')
      const jar = pomPath(dependencies.at(-1)).replace(/pom$/, 'jar')
      expect(existsSync(join(user.actor.home, '.m2/repository', jar))).toBe(true)
    })
  })

  test.skipIf(!isRequired && !isInstalled('which', 'gradle-current'))(
    'Gradle gets a new library, a portal plugin, and a SNAPSHOT of two deploys',
    async () => {
      const portal = await startPublisher()
      const marker = 'org.tool:org.tool.gradle.plugin:1'
      portal.file(pomPath(marker), pomOf(marker, { packaging: 'pom' }))
      const portalFlag = `-Dorg.gradle.internal.plugins.portal.url.override=${portal.upstream.url}`
      await expectRebuild('gradle', async (user, libraries) => {
        const all = [...libraries, 'com.acme:split:1-SNAPSHOT', 'com.acme:split:1-SNAPSHOT:linux']
        const cwd = maven.project({
          'settings.gradle': user.files['settings.gradle'],
          'build.gradle': `plugins {
              id 'java'
              id 'maven-publish'
              id 'org.tool' version '1' apply false
            }
            ${user.files['build.gradle']}
            dependencies { ${all.map((name) => `implementation '${name}'`).join('\n')} }
            println "resolved " + configurations.runtimeClasspath.files.size()`,
        })
        const output = await user.succeed(cwd, `gradle-current --no-daemon ${portalFlag} help`)
        expect(output).toContain(`resolved ${all.length}`)
        expect(portal.upstream.requests.splice(0)).not.toEqual([])
      })
    },
  )
})
