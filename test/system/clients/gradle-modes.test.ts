/**
 * The init scripts of `setup`, stages and `mirror record` in builds of several projects: on the
 * oldest Gradle, and on the current one with the configuration cache and with isolated projects.
 */
import { chmodSync, globSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NO_BUILD_CACHE } from '../../../src/base/build-settings/gradle-project-hook.ts'
import { Publisher } from '../../cli/commands/mirror/sides.ts'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { type Server, temporaryDirectory } from '../../support/fixture/server.ts'
import { Developer } from './developer.ts'
import { useGradleDaemon } from './gradle.ts'
import { isInstalled, Maven } from './maven.ts'

const AETHER = join(import.meta.dirname, '../../../bin/aether.mjs')
const KEY = 'k7Qm2xVb9TzR'
const STRICT = 'org.gradle.warning.mode=fail\norg.gradle.caching=true'

const CURRENT = useGradleDaemon()

const MODES = [
  ['oldest', 'gradle --no-daemon', ''],
  ['cached', CURRENT, `${STRICT}\norg.gradle.configuration-cache=true`],
  ['isolated', CURRENT, `${STRICT}\norg.gradle.unsafe.isolated-projects=true`],
]
const isMissing = ['gradle', 'gradle-current'].some((program) => !isInstalled('which', program))

/** A task that may be cached, and copies the libraries to `lib`. */
const fetching = (library: string) => `configurations.create('used')
  dependencies.add('used', '${library}')
  task fetch(type: Copy) { from configurations.used; into 'lib'; outputs.cacheIf { true } }`

describe.skipIf(isMissing).each(MODES)('Gradle, %s', (mode, program, properties) => {
  let vendor: Publisher
  let server: Server
  let admin: Actor
  let ci: Actor
  let vendorRepository: string

  beforeAll(async () => {
    vendor = await Publisher.start()
    const url = `${vendor.upstream.url}/${KEY}`
    for (const name of ['sdk', 'tool', 'driver']) {
      const stem = `${KEY}/org/vendor/${name}/1/${name}-1`
      const gav = `<groupId>org.vendor</groupId><artifactId>${name}</artifactId><version>1</version>`
      vendor.file(`${stem}.pom`, `<project><modelVersion>4.0.0</modelVersion>${gav}</project>`)
      vendor.file(`${stem}.jar`, name)
    }
    vendorRepository = `repositories { maven { url = '${url}/' } }`
    ;({ admin, server } = await startCompany())
    await admin.ok(`repo add central --url ${url}`)
    for (const name of ['payroll', 'hr']) await admin.ok(`repo add ${name} --type hosted`)
    ci = await admin.createToken('ci --role deploy')
  })
  afterAll(() => Promise.all([server.stop(), vendor.upstream.close()]))

  /** Creates a build with a project for each script. */
  function build(scripts: Record<string, string>, files: Record<string, string> = {}): string {
    const names = Object.keys(scripts)
    const cwd = new Maven(temporaryDirectory(), '').project({
      ...Object.fromEntries(names.map((name) => [`${name}/build.gradle`, scripts[name]])),
      'settings.gradle': names.map((name) => `include '${name}'`).join('\n'),
      'gradle.properties': `${properties}\noldUsername=me\noldPassword=of-the-old-server`,
      gradlew: `#!/bin/sh\nexec ${program} "$@"`,
      ...files,
    })
    chmodSync(join(cwd, 'gradlew'), 0o755)
    return cwd
  }

  const librariesIn = (cwd: string) => globSync('*/lib/*.jar', { cwd }).sort()
  const directRequests = () =>
    vendor.upstream.requests.filter(({ headers }) => !/^aether/i.test(headers['user-agent']))

  test("setup sends a developer's build through Aether, without telling the vendor's key", async () => {
    const user = new Developer(await admin.createToken('developer'))
    await user.setUp('gradle')
    const script = await user.succeed(user.actor.home, 'cat .gradle/init.d/aether.gradle')
    expect(script).not.toContain(KEY)
    const cwd = build({
      app: `${vendorRepository}\n${fetching('org.vendor:sdk:1')}`,
      api: `repositories { mavenCentral() }\n${fetching('org.vendor:sdk:1')}`,
      // Gradle before 6 has no such property, and needs none.
      pasted: `apply plugin: 'maven-publish'
        ${user.files['build.gradle'].replaceAll('allowInsecureProtocol = true', '')}`,
    })
    const output = await user.succeed(cwd, './gradlew fetch && rm -r */lib && ./gradlew fetch')
    expect(librariesIn(cwd)).toEqual(['api/lib/sdk-1.jar', 'app/lib/sdk-1.jar'])
    expect(directRequests()).toEqual([])
    if (mode !== 'oldest') expect(output).toContain('Reusing configuration cache')
    if (mode === 'isolated') return
    // The root project may resolve for a project that has not been evaluated.
    const early = `subprojects { ${vendorRepository}
      configurations.detachedConfiguration(dependencies.create('org.vendor:driver:1')).resolve() }`
    await user.succeed(build({ app: '' }, { 'build.gradle': early }), './gradlew help')
    expect(directRequests()).toEqual([])
  })

  test('mirror record records every project, and uses no build cache', async () => {
    const cwd = build({
      app: `${vendorRepository}\n${fetching('org.vendor:sdk:1')}`,
      api: `repositories { mavenLocal(); ivy { url = 'https://127.0.0.1:1' } }
        ${fetching('org.vendor:tool:1')}`,
    })
    const command = `${AETHER} mirror record plant -- ./gradlew --build-cache --info fetch`
    const output = await new Developer(admin).succeed(cwd, command)
    expect(output).toMatch(/aether: .*Ivy .*'ivy'/)
    expect(output).toContain(/doNotCacheIf\('(.+?)'/.exec(NO_BUILD_CACHE)[1])
    expect(directRequests()).toEqual([])
    const unsent = await admin.get('/api/v1/services/artifact-repo/list-unsent?site=plant')
    expect(unsent.text).toMatch(/sdk-1\.jar.*tool-1\.jar|tool-1\.jar.*sdk-1\.jar/)
  })

  function publishing(repository: string, login: string): string {
    return `apply plugin: 'maven-publish'
      group = 'com.bank'
      version = '1'
      task pack(type: Jar) { from 'build.gradle'; destinationDirectory = file('build') }
      publishing {
        publications { library(MavenPublication) { artifact pack } }
        repositories { maven { name = 'old'; url = '${ci.url}/repository/${repository}'; ${login} } }
      }`
  }

  /** Debian's Gradle lacks the transport to publish over HTTP. */
  const PUBLISHER = { gradlew: `#!/bin/sh\nexec ${CURRENT} "$@"` }

  test('a release with any kind of login is staged, and tested by a consumer', async () => {
    const typed = "credentials { username = 'me'; password = 'of-the-old-server' }"
    const fromProperties = 'credentials(PasswordCredentials)'
    const user = new Developer(ci)
    const stageOf = async (cwd: string) => {
      const output = await user.succeed(cwd, `${AETHER} stage run --hold -- ./gradlew publish`)
      return /aether stage publish (\S+)/.exec(output)[1]
    }
    await stageOf(build({ typed: publishing('payroll', typed) }, PUBLISHER))
    const id = await stageOf(
      build(
        { app: publishing('payroll', fromProperties), api: publishing('payroll', '') },
        PUBLISHER,
      ),
    )
    expect(await ci.status('payroll/com/bank/')).toBe(404)
    const consumer = build({ a: fetching('com.bank:app:1'), b: fetching('com.bank:api:1') })
    await user.succeed(consumer, `${AETHER} stage test ${id} -- ./gradlew fetch`)
    expect(librariesIn(consumer)).toEqual(['a/lib/app-1.jar', 'b/lib/api-1.jar'])
  })

  test('--repository does not override projects that name different repositories', async () => {
    const cwd = build({ pay: publishing('payroll', ''), staff: publishing('hr', '') }, PUBLISHER)
    const command = `${AETHER} stage run --repository payroll -- ./gradlew publish`
    const { code, output } = await new Developer(ci).bash(cwd, command)
    expect(code, output).not.toBe(0)
    expect(output).toContain(':staff:publishLibraryPublicationToOldRepository FAILED')
    expect(await ci.status('payroll/com/bank/staff/')).toBe(404)
  })
})
