import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startIssuer } from '../../node/access/ci-issuer.ts'
import { Directory, isSlapdMissing, login } from '../../node/access/directory.ts'
import { Actor, startCompany } from '../../node/access/fixture.ts'
import { type Server, temporaryDirectory } from '../../support/fixture/server.ts'
import { gradle } from './gradle.ts'
import { GROUP, isInstalled, Maven, missingMaven } from './maven.ts'

describe.skipIf(isSlapdMissing || missingMaven() !== undefined)('builds after aether login', () => {
  let admin: Actor
  let server: Server
  let maven: Maven
  let settings: string
  let gradleHome: string

  beforeAll(async () => {
    const directory = await Directory.create()
    await directory.addUser('alice', 'clients')
    ;({ admin, server } = await startCompany(directory.settings()))
    await admin.ok(`grant group:clients deploy --group ${GROUP}`)
    // Then a build without credentials gets an answer too, and has to be asked for them.
    await admin.ok('grant anonymous read --repository snapshots')
    const alice = new Actor(admin.url)
    settings = join(alice.home, '.m2/settings.xml')
    gradleHome = join(alice.home, '.gradle')
    mkdirSync(gradleHome)
    writeFileSync(join(gradleHome, 'gradle.properties'), 'greeting=kept')
    expect((await login(alice, 'alice', '--write-settings')).exitCode).toBe(0)
    // The directory is not needed for what follows.
    await directory.stop()
    await admin.deploy(`${GROUP}:parent:1.0`)
    maven = new Maven(temporaryDirectory(), admin.url)
    expect((await maven.fetchPlugins()).code).toBe(0)
  }, 600_000)
  afterAll(() => server.stop())

  /** Runs `mvn deploy` for a POM whose parent only those with credentials may read. */
  function deploy(groupId: string, settingsFile: string) {
    const parent = `<parent><groupId>${GROUP}</groupId><artifactId>parent</artifactId><version>1.0</version></parent>`
    const pom = maven.pom({ artifactId: 'app', version: '1.0', packaging: 'pom', body: parent })
    const project = maven.project({ 'pom.xml': pom.replace(GROUP, groupId) })
    return maven.mvn(project, ['deploy', '--settings', settingsFile])
  }

  test('Maven resolves and deploys with the settings.xml', async () => {
    expect(statSync(settings).mode & 0o077).toBe(0)
    const { code, output } = await deploy(GROUP, settings)
    expect(code, output.slice(-3_000)).toBe(0)
  })

  test('Maven fails for the group of another team', async () => {
    expect(await deploy('com.example.other', settings)).toEqual({
      code: 1,
      output: expect.stringContaining('403'),
    })
  })

  test("Maven deploys with a CI job's own token as the password", async () => {
    const issuer = await startIssuer()
    await admin.ok(
      `trust add ci --issuer ${issuer.url} --claim sub=job --role deploy --group ${GROUP}`,
    )
    const token = await issuer.sign({ sub: 'job', aud: admin.url })
    const file = join(temporaryDirectory(), 'settings.xml')
    writeFileSync(file, readFileSync(settings, 'utf8').replace(/aether_[\w-]+/, token))
    const { code, output } = await deploy(`${GROUP}.ci`, file).finally(issuer.close)
    expect(code, output.slice(-3_000)).toBe(0)
  })

  test.skipIf(!isInstalled('gradle', '--version'))(
    'Gradle resolves with the gradle.properties',
    async () => {
      const project = maven.project({
        'settings.gradle': "rootProject.name = 'consumer'\n",
        // Debian's Gradle is older than credentials(PasswordCredentials), which reads the same names.
        'build.gradle': `assert greeting == 'kept'
        repositories { maven {
          url = '${admin.url}/repository/public'
          credentials { username = aetherUsername; password = aetherPassword }
        } }
        configurations { needed }
        dependencies { needed '${GROUP}:parent:1.0@pom' }
        task fetch(type: Copy) { from configurations.needed; into 'got' }`,
      })
      const { code, output } = await gradle(project, 'fetch', gradleHome)
      expect(code, output.slice(-3_000)).toBe(0)
      expect(readdirSync(join(project, 'got'))).toEqual(['parent-1.0.pom'])
    },
  )
})
