import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Publisher } from '../../cli/commands/mirror/sides.ts'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { type Server, temporaryDirectory } from '../../support/fixture/server.ts'
import { GRADLE_OPTS, useGradleDaemon } from './gradle.ts'
import { isInstalled, Maven, run } from './maven.ts'

const GRADLES = ['gradle', 'gradle-current'].filter((program) => isInstalled('which', program))

describe.skipIf(GRADLES.length === 0)("Gradle with the start page's init script", () => {
  const current = useGradleDaemon()
  let upstream: Publisher
  let partner: Publisher
  let server: Server
  let admin: Actor
  let script: string

  beforeAll(async () => {
    ;[upstream, partner] = [await Publisher.start(), await Publisher.start()]
    partner.artifact('org.partner:lib:1')
    const marker = pomOf('org.tool:org.tool.gradle.plugin:1', { packaging: 'pom' })
    partner.file('org/tool/org.tool.gradle.plugin/1/org.tool.gradle.plugin-1.pom', marker)
    ;({ admin, server } = await startCompany())
    await admin.ok(`repo add central --url ${upstream.upstream.url}`)
    await admin.ok(`repo add partner --url ${partner.upstream.url}`)
    const { text } = await admin.get('/')
    script = /^\S*init\.d\S*, .*\n((?: {4}.*\n)+)/m.exec(text)[1]
  })
  afterAll(() => Promise.all([server.stop(), upstream.upstream.close(), partner.upstream.close()]))

  /** The partner plays the plugin portal too. Whatever would leave this machine ends there. */
  async function gradle(program: string, initScript: string, files: Record<string, string>) {
    const home = temporaryDirectory()
    mkdirSync(join(home, 'init.d'))
    writeFileSync(join(home, 'init.d/aether.gradle'), initScript)
    const flags = [
      `-Dorg.gradle.internal.plugins.portal.url.override=${partner.upstream.url}`,
      '-Dhttps.proxyHost=127.0.0.1',
      `-Dhttps.proxyPort=${partner.upstream.port}`,
    ]
    const env = { GRADLE_OPTS, GRADLE_USER_HOME: home, AETHER_TOKEN: admin.token, TERM: 'dumb' }
    const cwd = new Maven(home, admin.url).project({ 'settings.gradle': '', ...files })
    const [command, ...own] = program === 'gradle' ? [program, '--no-daemon'] : [current]
    const { code, output } = await run(command, [...own, ...flags, 'help'], { cwd, env })
    expect(code, output).toBe(0)
    const agents = partner.upstream.requests.map(({ headers }) => headers['user-agent'])
    expect(agents.filter((agent) => !/^aether/i.test(agent))).toEqual([])
    return output.replaceAll(`${admin.url}/repository/public`, 'public')
  }

  const RESOLVE = `println configurations.detachedConfiguration(dependencies.create('org.partner:lib:1')).files*.name`

  test.each(
    GRADLES.flatMap((program) => [
      [program, true, 'public'],
      [program, false, 'https://other.test/maven'],
    ]),
  )(
    '%s asks Aether for Central and for proxied servers, with all = %s',
    async (program, all, other) => {
      const output = await gradle(program, script.replace('all = true', `all = ${all}`), {
        'build.gradle': `plugins { id 'org.tool' version '1' apply false }
        repositories {
          maven { url = '${partner.upstream.url}/' }
          mavenCentral()
          maven { url = 'https://other.test/maven' }
        }
        println repositories*.url
        ${RESOLVE}`,
      })
      expect(output).toContain(`[public, public, ${other}]`)
      expect(output).toContain('[lib-1.jar]')
    },
  )

  test.runIf(GRADLES.includes('gradle-current'))(
    "Aether gets the token instead of a partner's credentials of any kind",
    async () => {
      const logins = [
        "credentials(HttpHeaderCredentials) { name = 'Private-Token'; value = 'secret' }; authentication { header(HttpHeaderAuthentication) }",
        'credentials(PasswordCredentials)',
        "credentials { username = 'me'; password = 'secret' }",
      ]
      const projects = logins.map((login, at) => [
        `p${at}/build.gradle`,
        `repositories { maven { name = 'partner'; url = '${partner.upstream.url}'; ${login} } }
        println configurations.detachedConfiguration(dependencies.create('org.partner:lib:1${at}')).files*.name`,
      ])
      for (const at of logins.keys()) partner.artifact(`org.partner:lib:1${at}`)
      const output = await gradle('gradle-current', script, {
        ...Object.fromEntries(projects),
        'settings.gradle': "include 'p0', 'p1', 'p2'",
        'gradle.properties':
          'partnerUsername=me\npartnerPassword=secret\norg.gradle.configuration-cache=true',
      })
      expect(output).toMatch(/lib-10\.jar.*lib-11\.jar.*lib-12\.jar/s)
    },
  )

  test.runIf(GRADLES.includes('gradle-current'))(
    'the repositories of the settings are redirected too',
    async () => {
      const output = await gradle('gradle-current', script, {
        'settings.gradle': `dependencyResolutionManagement {
        repositoriesMode = RepositoriesMode.FAIL_ON_PROJECT_REPOS
        repositories { maven { url = 'https://other.test/maven' } }
      }`,
        'build.gradle': RESOLVE,
      })
      expect(output).toContain('[lib-1.jar]')
    },
  )
})
