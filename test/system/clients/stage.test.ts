/**
 * Real Maven and Gradle release several modules with `aether stage run`. They have only the
 * settings of `aether setup`, a token for everything, and the build cache on.
 * `maven/stages/failover.long.test.ts` has the failures of nodes.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { mavenCacheSnippets } from '../../../src/base/build-settings/build-cache.ts'
import { Admin, through } from '../../backup/fixture.ts'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { directoryOf, pathOf, versionsIn } from '../../maven/stages/release.ts'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { Developer } from './developer.ts'
import { useGradleDaemon } from './gradle.ts'
import { isInstalled, Maven, missingMaven, PLUGIN_CACHE } from './maven.ts'

const AETHER = join(import.meta.dirname, '../../../bin/aether.mjs')
const MAVEN = '3.9.16'
/** Each needs the one before it. */
const MODULES = ['api', 'core', 'app']

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const isMissing = missingMaven() !== undefined || !isInstalled('which', 'gradle-current')

describe.skipIf(isMissing && !isRequired)('a staged release of several modules', () => {
  const directory = temporaryDirectory()
  const maven = new Maven(directory, '')
  let company: Awaited<ReturnType<typeof startCompany>>
  let central: Upstream
  let [admin, ci, reader]: Actor[] = []

  beforeAll(async () => {
    central = await Upstream.start()
    central.serve(PLUGIN_CACHE)
    company = await startCompany()
    admin = company.admin
    await admin.ok(`repo add central --url ${central.url}`)
    await admin.ok('repo add outputs --type cache --size 100MB')
    ci = await admin.createToken('ci --role deploy')
    reader = await admin.createToken('reader --role read')
    expect(await company.anonymous.status('public/')).toBe(401)
  })

  afterAll(() => Promise.all([company?.server.stop(), central?.close()]))

  const get = (path: string) => reader.get(`public/${path}`)
  const listed = async (name) =>
    versionsIn((await get(`${directoryOf(name)}/maven-metadata.xml`)).text)
  const isServed = async (name, extension) => (await get(pathOf(name, extension))).status === 200

  /** Whether each file of the release is served. */
  function served(group: string, version: string): Promise<boolean[]> {
    const modules = MODULES.flatMap((module) =>
      ['pom', 'jar'].map((extension) => isServed(`${group}:${module}:${version}`, extension)),
    )
    const parent = group === 'com.shop' ? [isServed(`${group}:parent:${version}`, 'pom')] : []
    return Promise.all([...parent, ...modules])
  }

  async function stateOf(version: string, group = 'com.shop') {
    const lists = MODULES.map(async (it) => (await listed(`${group}:${it}`)).includes(version))
    const found = [...(await served(group, version)), ...(await Promise.all(lists))]
    if (found.every(Boolean)) return 'whole'
    return found.some(Boolean) ? 'partial' : 'absent'
  }

  const sources = Object.fromEntries(
    MODULES.map((name) => [`${name}/src/main/java/${name}/A.java`, `package ${name}; class A {}`]),
  )

  // The last test resolves what the others have published.
  describe('Maven', { shuffle: false }, () => {
    let user: Developer
    let mvn: string
    const DEPLOY = ['-B', 'deploy', '-Dmaven.build.cache.remote.save.enabled=true']

    function projectOf(version: string, files: Record<string, string>, group = 'com.shop') {
      const parent = `${group}:parent:${version}`
      const poms = MODULES.map((name, at) => {
        const dependencies = at === 0 ? [] : [`${group}:${MODULES[at - 1]}:${version}`]
        const pom = pomOf(`${group}:${name}:${version}`, { parent, dependencies })
        return [`${name}/pom.xml`, pom.replace('<relativePath/>', '')]
      })
      const modules = MODULES.map((name) => `<module>${name}</module>`).join('')
      const properties = { 'maven.compiler.source': '8', 'maven.compiler.target': '8' }
      const xml = `<modules>${modules}</modules>${files['pom.xml'] ?? ''}`
      const pom = pomOf(parent, { packaging: 'pom', properties, xml })
      return maven.project({ ...sources, ...files, ...Object.fromEntries(poms), 'pom.xml': pom })
    }

    beforeAll(async () => {
      // The stand-in for Maven Central serves what these builds have fetched.
      const [extension] = mavenCacheSnippets({ url: '', id: '' })
      const target = `-DaltDeploymentRepository=here::default::file://${directory}/warm-up`
      const goals = ['deploy', target, '-Dmaven.install.skip']
      const cache = `-Dmaven.build.cache.location=${directory}/warm-up-cache`
      const tool = await maven.fetchMaven(MAVEN)
      const project = projectOf('0', { [extension.file]: extension.text }, 'warm')
      const ran = await tool.mvn(project, [...goals, cache], PLUGIN_CACHE)
      expect(ran.code, ran.output).toBe(0)
      mvn = tool.program
      user = await new Developer(ci).setUp('maven')
    }, 600_000)

    /** Starts the command, and lets it reach the node at `url`. */
    function start(cwd: string, url = ci.url) {
      const env = { ...process.env, ...user.env, AETHER_SERVER: url }
      const words = [AETHER, 'stage', 'run', '--', mvn, ...DEPLOY]
      const command = spawn(process.execPath, words, { cwd, env, detached: true })
      let output = ''
      for (const stream of [command.stdout, command.stderr])
        stream.on('data', (text) => (output += text))
      const ended = once(command, 'close').then(([code]) => ({ code, output }))
      const id = () => /^aether: .*\bstage (\w+)/m.exec(output)?.[1]
      const isRunning = () => command.exitCode === null && command.signalCode === null
      return { ended, id, kill: () => isRunning() && process.kill(-command.pid, 'SIGKILL') }
    }

    const gated = async (gate) => (await through(new Admin(ci.url, ci.token, ci.home), gate)).url

    test('a build that fails in its last module is absent, and whole when it is repeated', async () => {
      const broken = { 'app/src/main/java/app/A.java': 'no Java' }
      const failed = await start(projectOf('1.0', { ...user.files, ...broken })).ended
      expect(failed.output).toMatch(/Uploaded to aether-stage.*core-1.0.jar.*BUILD FAILURE/s)
      expect([failed.code, await stateOf('1.0')]).toEqual([1, 'absent'])
      const { code, output } = await start(projectOf('1.0', user.files)).ended
      expect(code, output).toBe(0)
      expect(output).toContain('Skipping plugin execution (cached)')
      expect(await stateOf('1.0')).toBe('whole')
    })

    test('a release whose upload is cut is absent', async () => {
      const url = await gated((line) => /^PUT .*app-1.1.jar$/.test(line) && 'cut')
      const { code, output } = await start(projectOf('1.1', user.files), url).ended
      expect(output).toMatch(/Uploaded to aether-stage.*core-1.1.jar.*BUILD FAILURE/s)
      expect([code, await stateOf('1.1')]).toEqual([1, 'absent'])
    })

    test('a command that is killed while it uploads leaves nothing', async () => {
      const url = await gated((line) => /^PUT .*app-1.2.jar$/.test(line) && command.kill())
      const command = start(projectOf('1.2', user.files), url)
      const { code, output } = await command.ended
      expect([code, await stateOf('1.2')], output).toEqual([null, 'absent'])
    })

    test('a command that cannot reach the node to publish says how to finish', async () => {
      let attempts = 0
      const url = await gated((line) => /^POST .*publish/.test(line) && ++attempts && 'cut')
      const command = start(projectOf('1.3', user.files), url)
      const { code, output } = await command.ended
      expect(code).not.toBe(0)
      expect(attempts).toBeGreaterThan(1)
      expect(output).toContain(`aether stage publish ${command.id()}`)
      expect(await stateOf('1.3')).toBe('absent')
      await ci.ok(`stage publish ${command.id()}`)
      expect(await stateOf('1.3')).toBe('whole')
    })

    test('a script that starts Maven with settings of its own is staged too', async () => {
      const cwd = projectOf('2.1', user.files)
      const script = `${mvn} ${DEPLOY.join(' ')} -s ~/.m2/settings.xml`
      await user.succeed(cwd, `${AETHER} stage run -- sh -c '${script}'`)
      expect(await stateOf('2.1')).toBe('whole')
    })

    test('a reader with a range gets the newest release', async () => {
      const newest = (await listed('com.shop:app')).at(-1)
      const other = await new Developer(reader).setUp('maven')
      const pom = pomOf('org.user:user:1', { dependencies: ['com.shop:app:[1,)'] })
      const output = await other.succeed(maven.project({ 'pom.xml': pom }), `${mvn} -B compile`)
      expect(output).toMatch(new RegExp(`Downloaded from .*api-${newest}.jar`))
    })
  })

  describe('Gradle', () => {
    const gradle = useGradleDaemon()
    let user: Developer

    beforeAll(async () => {
      user = await new Developer(await admin.createToken('bank --role deploy')).setUp('gradle')
    })

    function projectOf(version: string, last = '') {
      const scripts = MODULES.map((name, at) => [
        `${name}/build.gradle`,
        `plugins { id 'java-library'; id 'maven-publish' }
        group = 'com.bank'
        version = '${version}'
        ${user.files['build.gradle']}
        ${at === 0 ? '' : `dependencies { api project(':${MODULES[at - 1]}') }`}
        publishing { publications { library(MavenPublication) { from components.java } } }
        ${name === 'app' ? last : ''}`,
      ])
      const cwd = maven.project({
        ...sources,
        ...Object.fromEntries(scripts),
        gradlew: `#!/bin/sh\nexec ${gradle} "$@"`,
        'gradle.properties': user.files['gradle.properties'],
        'settings.gradle': `${user.files['settings.gradle']}include ${MODULES.map((it) => `'${it}'`)}`,
      })
      chmodSync(join(cwd, 'gradlew'), 0o755)
      return cwd
    }

    test('a build that fails is absent, and whole when a script repeats it', async () => {
      const failing = `jar { mustRunAfter ':core:publish'; doFirst { throw new GradleException('no') } }`
      const stage = `${AETHER} stage run --`
      const env = { CI: 'true' }
      const failed = await user.bash(projectOf('1.0', failing), `${stage} ./gradlew publish`, env)
      expect(failed.output).toMatch(/:core:publish\n.*BUILD FAILED/s)
      expect([failed.code, await stateOf('1.0', 'com.bank')]).toEqual([1, 'absent'])
      const script = `${stage} sh -c './gradlew publish --configuration-cache'`
      expect(await user.succeed(projectOf('1.0'), script, env)).toContain('FROM-CACHE')
      expect(await stateOf('1.0', 'com.bank')).toBe('whole')
    })
  })
})
