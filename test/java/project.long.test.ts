/** What `aether slice new --java` makes, as its author uses it. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, chmodSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { until } from '../platform/cluster/site.ts'
import { cleanEnvironment } from '../support/fixture/environment.ts'
import { MAVEN_OPTS, SHORT_LIVED } from '../support/fixture/jvm.ts'
import { freePort } from '../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { missingMaven, run } from '../system/clients/maven.ts'
import { edit, localRepository } from './fixture.ts'

const isMissing = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

/** A new project for a node at a port where none runs yet. */
async function newProject(...flags) {
  const parent = temporaryDirectory()
  // Slices have users of their own where those can reach the data directory.
  chmodSync(parent, 0o755)
  const port = await freePort()
  const repository = localRepository('project')
  const env = {
    AETHER_SERVER: `http://127.0.0.1:${port}`,
    MAVEN_OPTS: `${MAVEN_OPTS} -Dmaven.repo.local=${repository}`,
  }
  const made = await aether(['slice', 'new', 'place-order', '--java', ...flags], {
    env,
    cwd: parent,
  })
  const next = flags.includes('--gradle') ? 'gradle build' : 'mvn verify'
  expect(made).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(next) })
  const cwd = join(parent, 'place-order')
  const mvn = async (...args) => {
    const { code, output } = await run('mvn', ['-B', ...args], { cwd, env })
    expect(code, output).toBe(0)
    return output
  }
  return { parent, cwd, env, port, repository, mvn }
}

/** Starts `aether slice dev` in a project. */
function develop({ parent, cwd, env }, ...flags) {
  const launcher = join(import.meta.dirname, '../../bin/aether.mjs')
  const child = spawn(process.execPath, [launcher, 'slice', 'dev', ...flags], {
    cwd,
    env: { ...cleanEnvironment(), ...env, XDG_CONFIG_HOME: parent },
  })
  let told = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (told += bytes))
  const says = (pattern) => expect.poll(() => told, { timeout: 180_000 }).toMatch(pattern)
  return { child, says, told: () => told }
}

/** What a JVM answers to the greeting of a debugger. */
async function greetDebugger(port) {
  const socket = connect(port, '127.0.0.1')
  socket.write('JDWP-Handshake')
  const [answer] = await once(socket, 'data')
  socket.destroy()
  return `${answer}`.slice(0, 14)
}

async function order(url) {
  const headers = { 'Content-Type': 'application/json' }
  const answer = await fetch(url, { method: 'POST', headers, body: '{"item":"book"}' })
  return answer.ok ? (await answer.json()).item : undefined
}

describe.skipIf(isMissing)('a new project in Java', () => {
  test('is tested without a node, gets the library from the node, and runs there', async () => {
    const { parent, cwd, env, port, repository, mvn } = await newProject()
    expect(await mvn('verify')).toContain('Tests run: 2, Failures: 0, Errors: 0')

    const routerPort = await freePort()
    writeFileSync(join(parent, 'aether.toml'), `[routing]\nport = ${routerPort}\n`)
    const { token } = await startServer({ data: join(parent, 'data'), cwd: parent, port })
    // As on a colleague's machine.
    rmSync(join(repository, 'dev/aether'), { recursive: true })
    const deployed = await mvn('deploy', '-DskipTests')
    expect(deployed).toMatch(/Downloaded from aether: \S+aether-slice-\S+\.jar/)
    const admin = { env: { ...env, AETHER_TOKEN: token }, cwd }
    expect(await aether(['blueprint', 'apply', 'orders.toml'], admin)).toMatchObject({
      exitCode: 0,
    })
    await expect.poll(() => order(`http://127.0.0.1:${routerPort}/api/place-order`)).toBe('book')
  })

  test('runs again after each change, with the dependencies that Maven has found', async () => {
    const project = await newProject()
    const { cwd } = project
    const { child, says, told } = develop(project)
    try {
      await says(/\/api\/place-order.*Ctrl-C/s)
      const [url] = /http:\/\/\S+\/api\/place-order/.exec(told())
      expect(await order(url)).toBe('book')

      const source = join(cwd, 'src/main/java/org/example/PlaceOrderSlice.java')
      edit(source, 'order.item()', 'org.apache.commons.lang3.StringUtils.reverse(order.item())')
      await says(/\nsrc\/main\/java\/org\/example\/PlaceOrderSlice.java:\[\d+/)
      expect(await order(url)).toBe('book')

      const lang = '<groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId>'
      const dependency = `<dependency>${lang}<version>3.17.0</version></dependency>`
      edit(join(cwd, 'pom.xml'), '<dependencies>', `<dependencies>${dependency}`)
      await says(/place-order replaced/)
      await until(async () => (await order(url)) === 'koob')

      child.kill('SIGINT')
      expect(await once(child, 'exit')).toEqual([0, null])
      await expect(fetch(url)).rejects.toThrow()
    } finally {
      child.kill('SIGTERM')
    }
  })
})

const lacksGradle = spawnSync('which', ['gradle-current']).status !== 0

describe.skipIf(lacksGradle)('a new project for Gradle', { timeout: 600_000 }, () => {
  // All builds share one daemon, which only this file can find.
  const registry = temporaryDirectory()
  const flags = [
    `--gradle-user-home=${join(tmpdir(), 'aether-test-gradle-project')}`,
    `-Dorg.gradle.daemon.registry.base=${registry}`,
    '-Dorg.gradle.daemon.idletimeout=300000',
    `-Dorg.gradle.jvmargs=${SHORT_LIVED.join(' ')} -Xmx512m`,
    '--no-watch-fs',
  ]
  afterAll(() => run('gradle-current', [...flags, '--stop'], { cwd: registry }))

  async function newGradleProject() {
    const project = await newProject('--gradle')
    const { cwd, env, repository } = project
    const script = `#!/bin/sh
      export JAVA_OPTS='${SHORT_LIVED.join(' ')}'
      exec gradle-current --daemon '${flags.join("' '")}' -Dmaven.repo.local=${repository} "$@"`
    writeFileSync(join(cwd, 'gradlew'), script, { mode: 0o755 })
    const gradle = async (task) => {
      const { code, output } = await run('./gradlew', [task, '--warning-mode=fail'], { cwd, env })
      expect(code, output).toBe(0)
    }
    return { ...project, gradle }
  }

  test('is tested without a node, and runs with the jars that Gradle has listed', async () => {
    const { parent, cwd, env, port, gradle } = await newGradleProject()
    await gradle('build')
    const routerPort = await freePort()
    writeFileSync(join(parent, 'aether.toml'), `[routing]\nport = ${routerPort}\n`)
    const { token } = await startServer({ data: join(parent, 'data'), cwd: parent, port })
    await gradle('publish')
    const admin = { env: { ...env, AETHER_TOKEN: token }, cwd }
    const applied = await aether(['blueprint', 'apply', 'orders.toml'], admin)
    expect(applied).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('Gradle') })
    await expect.poll(() => order(`http://127.0.0.1:${routerPort}/api/place-order`)).toBe('book')

    appendFileSync(join(cwd, 'orders.toml'), 'classpath = "pom"\n')
    const byPom = await aether(['blueprint', 'apply', 'orders.toml', '--dry-run'], admin)
    expect(byPom.stderr).toMatch(/place-order: .*Gradle/)

    // The node has no proxy, and Central is asked only for JUnit.
    const library = 'dependencies { implementation("org.apache.commons:commons-lang3:3.17.0") }\n'
    appendFileSync(join(cwd, 'build.gradle.kts'), library)
    const { output } = await run('./gradlew', ['classes'], { cwd, env })
    expect(output).toContain('Could not find org.apache.commons:commons-lang3')
  })

  test('can be debugged after each change of its source or its blueprint', async () => {
    const project = await newGradleProject()
    const debugPort = await freePort()
    const { child, says, told } = develop(project, '--debug-port', `${debugPort}`)
    try {
      await says(new RegExp(`place-order.* 127.0.0.1:${debugPort}\\n.*Ctrl-C`))
      const [url] = /http:\/\/\S+\/api\/place-order/.exec(told())
      expect(await greetDebugger(debugPort)).toBe('JDWP-Handshake')

      const source = join(project.cwd, 'src/main/java/org/example/PlaceOrderSlice.java')
      edit(source, 'order.item()', 'System.getenv("ITEM") + "!"')
      await says(/place-order replaced/)
      await until(async () => (await order(url)) === 'null!')

      const blueprint = join(project.cwd, 'orders.toml')
      appendFileSync(blueprint, 'env = { ITEM = "pen"\n')
      await says(/orders.toml, line \d+: /)
      edit(blueprint, '"pen"', '"pen" }')
      await says(/orders.toml replaced/)
      await until(async () => (await order(url)) === 'pen!')
      expect(await greetDebugger(debugPort)).toBe('JDWP-Handshake')

      child.kill('SIGINT')
      expect(await once(child, 'exit')).toEqual([0, null])
    } finally {
      child.kill('SIGTERM')
    }
  })
})
