import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Publisher } from '../../cli/commands/mirror/sides.ts'
import { type Project, pomOf } from '../../maven/dependencies/poms.ts'
import { Directory, isSlapdMissing, login } from '../../node/access/directory.ts'
import { Actor, startCompany } from '../../node/access/fixture.ts'
import { type Server, temporaryDirectory } from '../../support/fixture/server.ts'
import { GRADLE_OPTS } from './gradle.ts'
import { isInstalled, Maven, missingMaven, PLUGIN_CACHE, run } from './maven.ts'

const isMissing =
  isSlapdMissing || missingMaven() !== undefined || !isInstalled('gradle-current', '--version')
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

const SHOP = 'com.acme.shop'

describe.skipIf(isMissing && !isRequired)('a company, with the settings of aether login', () => {
  const directory = temporaryDirectory()
  /** Play Maven Central and Gradle's plugin portal. */
  let central: Publisher
  let portal: Publisher
  let server: Server
  let admin: Actor
  let alice: Actor
  let maven: Maven

  beforeAll(async () => {
    ;[central, portal] = [await Publisher.start(), await Publisher.start()]
    central.upstream.serve(PLUGIN_CACHE)
    for (const version of ['1.0', '1.1']) central.artifact(`org.up:log:${version}`)
    const marker = pomOf('org.tool:org.tool.gradle.plugin:1', { packaging: 'pom' })
    portal.file('org/tool/org.tool.gradle.plugin/1/org.tool.gradle.plugin-1.pom', marker)

    const people = await Directory.create()
    await people.addUser('alice', 'shop')
    ;({ admin, server } = await startCompany(people.settings()))
    await admin.ok(`repo add central --url ${central.upstream.url}`)
    await admin.ok('repo add staging --type hosted')
    await admin.ok('repo set public --members releases,snapshots,central')
    await admin.ok('grant authenticated read')
    await admin.ok(`grant group:shop deploy --group ${SHOP}`)
    maven = new Maven(directory, admin.url)
    const fetched = await maven.fetchPlugins()
    expect(fetched.code, fetched.output).toBe(0)

    // Her mirror of the former server would get around every block.
    alice = new Actor(admin.url)
    const older = `<mirror><id>nexus</id><mirrorOf>central</mirrorOf><url>${central.upstream.url}</url></mirror>`
    mkdirSync(join(alice.home, '.m2'))
    writeFileSync(settingsFile(), `<settings><mirrors>${older}</mirrors></settings>`)
    const signedIn = await login(alice, 'alice', '--write-settings --replace-mirror')
    expect(signedIn.exitCode, signedIn.stderr).toBe(0)
    await people.stop()
  }, 600_000)

  afterAll(() => Promise.all([server.stop(), central.upstream.close(), portal.upstream.close()]))

  const settingsFile = () => join(alice.home, '.m2/settings.xml')

  /** A build of these modules, each a `g:a:v` with its POM. The first is the root. */
  function build(projects: Record<string, Project>): string {
    // Without a mirror, Maven would get its built-in repository from here. `external:*` leaves out
    // the host 127.0.0.1, but not this spelling of it.
    const url = central.upstream.url.replace('127.0.0.1', '[::ffff:127.0.0.1]')
    const source = `<id>central</id><url>${url}</url>`
    const repositories = `<repositories><repository>${source}</repository></repositories>
      <pluginRepositories><pluginRepository>${source}</pluginRepository></pluginRepositories>`
    const names = Object.keys(projects)
    const directoryOf = (name: string) => name.split(':')[1].replace('shop-', '')
    const modules = names.slice(1).map((name) => `<module>${directoryOf(name)}</module>`)
    const files = names.map((name, at) => {
      const xml = repositories + (at === 0 ? `<modules>${modules.join('')}</modules>` : '')
      const path = at === 0 ? 'pom.xml' : `${directoryOf(name)}/pom.xml`
      const pom = pomOf(name, { ...projects[name], xml })
      return [path, projects[name].parent === names[0] ? pom.replace('<relativePath/>', '') : pom]
    })
    return maven.project(Object.fromEntries(files))
  }

  function mvn(project: string, local: string, ...args: string[]) {
    const settings = ['-s', settingsFile(), '-gs', settingsFile()]
    return maven.mvn(project, [...settings, ...args], join(directory, local))
  }

  /** The BOM does not inherit from the root. Only the first release has the module `legacy`. */
  async function release(version: string): Promise<void> {
    const [parent, bom, api] = ['parent', 'bom', 'api'].map((it) => `${SHOP}:shop-${it}:${version}`)
    const legacy = { parent, imports: [bom], dependencies: [`${SHOP}:shop-api`] }
    const project = build({
      [parent]: { packaging: 'pom', managed: ['org.up:log:1.1'] },
      [bom]: { packaging: 'pom', managed: [api] },
      [api]: { parent, dependencies: ['org.up:log'] },
      ...(version === '1.0' && { [`${SHOP}:shop-legacy:1.0`]: legacy }),
    })
    const staging = `-DaltDeploymentRepository=aether::default::${admin.url}/repository/staging`
    const { code, output } = await mvn(project, 'alice', 'deploy', staging)
    expect(code, output.slice(-3_000)).toBe(0)
    const promoted = await alice.json(`promote ${parent} --modules --from staging --to releases`)
    expect(promoted).toMatchObject({ leftBehind: [], warnings: [] })
  }

  async function consumeWithMaven(kept: readonly string[]): Promise<void> {
    const consumers = kept.map((name, at) => {
      const project = name.includes('parent')
        ? { parent: name, dependencies: ['org.up:log'] }
        : name.includes('bom')
          ? { imports: [name], dependencies: [`${SHOP}:shop-api`] }
          : { dependencies: [name] }
      return [`user:user${at}:1`, project]
    })
    const project = build({ 'user:all:1': { packaging: 'pom' }, ...Object.fromEntries(consumers) })
    const { code, output } = await mvn(project, 'empty', 'compile')
    expect(code, output.slice(-3_000)).toBe(0)
    expect(output).not.toMatch(/The POM for .* is (?:missing|invalid)/)
  }

  /** Resolves each version by itself, and then the blocked one. */
  function consumeWithGradle(kept: readonly string[]) {
    const project = maven.project({
      'settings.gradle': "rootProject.name = 'user'",
      'build.gradle': `plugins { id 'java'; id 'org.tool' version '1' apply false }
        repositories { mavenCentral() }
        def resolve = { name ->
          configurations.detachedConfiguration(dependencies.create(name)).files*.name.sort()
        }
        ${JSON.stringify(kept)}.each { println "$it has \${resolve(it)}" }
        resolve('org.up:log:1.0')`,
    })
    // Whatever Gradle would send to the real servers ends at the portal's stand-in.
    const flags = [
      `-Dorg.gradle.internal.plugins.portal.url.override=${portal.upstream.url}`,
      '-Dhttps.proxyHost=127.0.0.1',
      `-Dhttps.proxyPort=${portal.upstream.port}`,
    ]
    const env = { GRADLE_OPTS, GRADLE_USER_HOME: join(alice.home, '.gradle'), TERM: 'dumb' }
    return run('gradle-current', ['--no-daemon', ...flags, 'help'], { cwd: project, env })
  }

  test('deploys, promotes, blocks and cleans up, and every kept version can be used', async () => {
    for (const version of ['1.0', '2.0', '3.0']) await release(version)

    await admin.ok('block org.up:log:1.0 --reason CVE-2021-44228')
    const user = build({ 'user:old:1': { packaging: 'pom', parent: 'org.up:log:1.0' } })
    expect(await mvn(user, 'alice', 'validate')).toEqual({
      code: 1,
      output: expect.stringContaining('CVE-2021-44228'),
    })

    await admin.ok('repo set releases --keep-versions 1')
    const { listed, needed, warnings } = await admin.json('repo cleanup releases')
    const namesOf = (versions) => versions.map(({ artifact }) => artifact).sort()
    const modulesOf = (version) =>
      ['api', 'bom', 'parent'].map((it) => `${SHOP}:shop-${it}:${version}`)
    expect([namesOf(listed), namesOf(needed), warnings]).toEqual([
      modulesOf('2.0'),
      modulesOf('1.0'),
      [],
    ])

    const kept = [...modulesOf('1.0'), ...modulesOf('3.0'), `${SHOP}:shop-legacy:1.0`]
    const [gradle] = await Promise.all([consumeWithGradle(kept), consumeWithMaven(kept)])
    expect(readdirSync(join(directory, 'empty/com/acme/shop/shop-api'))).toEqual(['1.0', '3.0'])
    for (const name of kept) expect(gradle.output).toContain(`${name} has [`)
    expect(gradle.output).toContain('has [log-1.1.jar, shop-api-1.0.jar, shop-legacy-1.0.jar]')
    expect(gradle).toEqual({ code: 1, output: expect.stringContaining('CVE-2021-44228') })

    const agents = central.upstream.requests.map(({ headers }) => headers['user-agent'])
    expect(agents.filter((agent) => !/^aether/i.test(agent))).toEqual([])
    expect(portal.upstream.requests).not.toEqual([])
  }, 600_000)
})
