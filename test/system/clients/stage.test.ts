/**
 * Real Maven and Gradle release several modules on three nodes with `aether stage run`. They have
 * only the settings of `aether setup`, a token for everything, and the build cache on.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { mavenCacheSnippets } from '../../../src/base/build-settings/build-cache.ts'
import { Admin, through } from '../../backup/fixture.ts'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { directoryOf, pathOf, versionsIn } from '../../maven/stages/release.ts'
import { Actor } from '../../node/access/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { Developer } from './developer.ts'
import { isInstalled, Maven, missingMaven, PLUGIN_CACHE } from './maven.ts'

const AETHER = join(import.meta.dirname, '../../../bin/aether.mjs')
const MAVEN = '3.9.16'
/** Each needs the one before it. */
const MODULES = ['api', 'core', 'app']
const TAKEOVER = { timeout: 120_000, interval: 200 }

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const isMissing = missingMaven() !== undefined || !isInstalled('which', 'gradle-current')

describe.skipIf(isMissing && !isRequired)('a staged release on three nodes', () => {
  const directory = temporaryDirectory()
  const maven = new Maven(directory, '')
  const mvn = join(directory, `maven-${MAVEN}`, `apache-maven-${MAVEN}`, 'bin/mvn')
  let cluster: ClusterFixture
  let central: Upstream
  /** Builds use n2. The reader uses n3, and n1 is killed. */
  let [admin, ci, reader]: Actor[] = []
  let consumer: ReturnType<typeof startConsumer>

  beforeAll(async () => {
    central = await Upstream.start()
    central.serve(PLUGIN_CACHE)
    cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory, host: '127.0.0.1' })
    for (const node of cluster.nodes.values()) {
      // With a public name a node wants a token for reading.
      writeFileSync(node.config, `hosts = ["repo.test"]\n${readFileSync(node.config, 'utf8')}`)
      node.launch()
    }
    await Promise.all(cluster.running().map((node) => node.ready(TAKEOVER.timeout)))
    await cluster.authorize()
    const token = cluster.credentials['Authorization'].replace('Bearer ', '')
    admin = new Actor(cluster.node('n2').origin, token)
    await admin.ok(`repo add central --url ${central.url}`)
    await admin.ok('repo add outputs --type cache --size 100MB')
    ci = await admin.createToken('ci --role deploy')
    reader = (await admin.createToken('reader --role read')).at(cluster.node('n3').origin)
    expect(await new Actor(reader.url).status('public/')).toBe(401)
    consumer = startConsumer()
  }, 300_000)

  afterEach(() => expect(consumer.failures).toEqual([]))

  afterAll(async () => {
    await consumer?.stop()
    await Promise.all([cluster?.close(), central?.close()])
  })

  /** Like Maven, it repeats a request that gets 503. */
  async function get(path: string) {
    for (;;) {
      const answer = await reader.get(`public/${path}`)
      if (answer.status !== 503) return answer
      await sleep(100)
    }
  }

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

  /** Asks for what a build with the range `[1,)` needs, far more often than a JVM could. */
  function startConsumer() {
    const failures = []
    let isRunning = true
    const resolve = async (group: string) => {
      const newest = (await listed(`${group}:app`)).at(-1)
      if (newest && (await served(group, newest)).includes(false))
        failures.push(`${group}:app:${newest} is listed, and a file of it is missing`)
    }
    const running = (async () => {
      while (isRunning) await Promise.all([resolve('com.shop'), resolve('com.bank'), sleep(250)])
    })().catch((error) => failures.push(error))
    const stop = () => {
      isRunning = false
      return running
    }
    return { failures, stop }
  }

  const sources = Object.fromEntries(
    MODULES.map((name) => [`${name}/src/main/java/${name}/A.java`, `package ${name}; class A {}`]),
  )

  // The last test resolves what the others have published.
  describe('Maven', { shuffle: false }, () => {
    let user: Developer
    const DEPLOY = [mvn, '-B', 'deploy', '-Dmaven.build.cache.remote.save.enabled=true']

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
      for (const [tool, files] of [
        [await maven.fetchMaven(MAVEN), { [extension.file]: extension.text }],
        [maven, {}],
      ]) {
        const ran = await tool.mvn(projectOf('0', files, 'warm'), [...goals, cache], PLUGIN_CACHE)
        expect(ran.code, ran.output).toBe(0)
      }
      user = await new Developer(ci).setUp('maven')
    }, 600_000)

    /** Starts the command, and lets it reach the cluster at `url`. */
    function start(cwd: string, url = ci.url) {
      const env = { ...process.env, ...user.env, AETHER_SERVER: url }
      const words = [AETHER, 'stage', 'run', '--', ...DEPLOY]
      const command = spawn(process.execPath, words, { cwd, env, detached: true })
      let output = ''
      for (const stream of [command.stdout, command.stderr])
        stream.on('data', (text) => (output += text))
      const ended = once(command, 'close').then(([code]) => ({ code, output }))
      const id = () => /^aether: .*\bstage (\w+)/m.exec(output)?.[1]
      const isRunning = () => command.exitCode === null && command.signalCode === null
      return { ended, id, kill: () => isRunning() && process.kill(-command.pid, 'SIGKILL') }
    }

    const gated = async (gate, url = ci.url) =>
      (await through(new Admin(url, ci.token, ci.home), gate)).url
    const stageState = async (id) => JSON.parse((await ci.get(`/api/v1/stages/${id}`)).text).state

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

    /** Resolves with the command when it has asked the node at `url` to publish. */
    async function startPublishing(version: string, url: string) {
      const asked = Promise.withResolvers()
      const gate = (line) => /^POST .*publish/.test(line) && asked.resolve(undefined)
      const command = start(projectOf(version, user.files), await gated(gate, url))
      expect(await Promise.race([asked.promise, command.ended])).toBeUndefined()
      return command
    }

    /** Once no node works on the stage, the release is as the stage says, and can be finished. */
    async function expectNoPart(version: string, id: string) {
      await expect.poll(() => stageState(id), TAKEOVER).toMatch(/^(open|published)$/)
      const isPublished = (await stageState(id)) === 'published'
      expect(await stateOf(version)).toBe(isPublished ? 'whole' : 'absent')
      await ci.ok(`stage publish ${id}`)
      expect(await stateOf(version)).toBe('whole')
    }

    test('a command that is killed while it publishes leaves no part', async () => {
      const command = await startPublishing('1.3', ci.url)
      while ((await stageState(command.id())) === 'open');
      command.kill()
      await expectNoPart('1.3', command.id())
    })

    test('a node that is killed when it serves the first file leaves no part', async () => {
      const version = '1.4'
      const node = cluster.node('n1')
      const command = await startPublishing(version, node.origin)
      while (!(await isServed(`com.shop:parent:${version}`, 'pom')));
      await node.kill()
      await node.start()
      await node.ready(TAKEOVER.timeout)
      const { code, output } = await command.ended
      if (code === 0) expect(await stateOf(version)).toBe('whole')
      else expect(output).toContain(`aether stage publish ${command.id()}`)
      await expectNoPart(version, command.id())
    })

    test('a script that starts Maven with settings of its own is staged too', async () => {
      const cwd = projectOf('2.1', user.files)
      const script = `${DEPLOY.join(' ')} -s ~/.m2/settings.xml`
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
        gradlew: '#!/bin/sh\nexec gradle-current --no-daemon "$@"',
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
