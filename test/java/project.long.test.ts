/** What `aether slice new --java` makes, as its author uses it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { missingMaven, run } from '../clients/maven.ts'
import { cleanEnvironment } from '../fixture/environment.ts'
import { freePort } from '../fixture/port.ts'
import { startServer, temporaryDirectory } from '../fixture/server.ts'
import { until } from '../platform/cluster/site.ts'
import { edit, localRepository, SHORT_LIVED } from './fixture.ts'

const isMissing = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

/** A new project for a node at a port where none runs yet. */
async function newProject() {
  const parent = temporaryDirectory()
  // Slices have users of their own where those can reach the data directory.
  chmodSync(parent, 0o755)
  const port = await freePort()
  const repository = localRepository('project')
  const env = {
    AETHER_SERVER: `http://127.0.0.1:${port}`,
    MAVEN_OPTS: [...SHORT_LIVED, `-Dmaven.repo.local=${repository}`].join(' '),
  }
  const made = await aether(['slice', 'new', 'place-order', '--java'], { env, cwd: parent })
  expect(made).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('mvn verify') })
  const cwd = join(parent, 'place-order')
  const mvn = async (goal) => {
    const { code, output } = await run('mvn', ['-B', goal], { cwd, env })
    expect(code, output).toBe(0)
    return output
  }
  return { parent, cwd, env, port, repository, mvn }
}

async function order(url) {
  const headers = { 'Content-Type': 'application/json' }
  const answer = await fetch(url, { method: 'POST', headers, body: '{"item":"book"}' })
  return answer.ok ? (await answer.json()).item : undefined
}

describe.skipIf(isMissing)('a new project in Java', () => {
  test('has green tests while no node runs', async () => {
    const { mvn } = await newProject()
    expect(await mvn('verify')).toContain('Tests run: 2, Failures: 0, Errors: 0')
  })

  test('gets the library from the node, and runs there', { tags: ['ci'] }, async () => {
    const { parent, cwd, env, port, repository, mvn } = await newProject()
    const routerPort = await freePort()
    writeFileSync(join(parent, 'aether.toml'), `[routing]\nport = ${routerPort}\n`)
    const { token } = await startServer({ data: join(parent, 'data'), cwd: parent, port })
    // As on a colleague's machine.
    rmSync(join(repository, 'dev/aether'), { recursive: true })
    expect(await mvn('deploy')).toMatch(/Downloaded from aether: \S+aether-slice-\S+\.jar/)
    const admin = { env: { ...env, AETHER_TOKEN: token }, cwd }
    expect(await aether(['blueprint', 'apply', 'orders.toml'], admin)).toMatchObject({
      exitCode: 0,
    })
    await expect.poll(() => order(`http://127.0.0.1:${routerPort}/api/place-order`)).toBe('book')
  })

  test('runs again after each change, with the dependencies that Maven has found', async () => {
    const { parent, cwd, env } = await newProject()
    const launcher = join(import.meta.dirname, '../../bin/aether.mjs')
    const child = spawn(process.execPath, [launcher, 'slice', 'dev'], {
      cwd,
      env: { ...cleanEnvironment(), ...env, XDG_CONFIG_HOME: parent },
    })
    let told = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (told += bytes))
    const says = (pattern) => expect.poll(() => told, { timeout: 120_000 }).toMatch(pattern)
    try {
      await says(/running after.*Ctrl-C ends this/s)
      const [url] = /http:\/\/\S+\/api\/place-order/.exec(told)
      expect(await order(url)).toBe('book')

      const source = join(cwd, 'src/main/java/org/example/PlaceOrderSlice.java')
      edit(source, 'order.item()', 'org.apache.commons.lang3.StringUtils.reverse(order.item())')
      await says(/cannot be built:\nsrc\/main\/java\/org\/example\/PlaceOrderSlice.java:\[\d+/)
      expect(await order(url)).toBe('book')

      const lang = '<groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId>'
      const dependency = `<dependency>${lang}<version>3.17.0</version></dependency>`
      edit(join(cwd, 'pom.xml'), '<dependencies>', `<dependencies>${dependency}`)
      await says(/place-order replaced after/)
      await until(async () => (await order(url)) === 'koob')

      child.kill('SIGINT')
      expect(await once(child, 'exit')).toEqual([0, null])
      await expect(fetch(url)).rejects.toThrow()
    } finally {
      child.kill('SIGTERM')
    }
  })
})
