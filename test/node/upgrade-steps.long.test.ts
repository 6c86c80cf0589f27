/** What a server of 0.11.0 is told when this version checks or starts it. */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { withoutSettings } from '../support/fixture/environment.ts'
import { moduleJarOf } from '../support/fixture/jar.ts'
import { freePort } from '../support/fixture/port.ts'
import { unpackReleasedProgram } from '../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { Actor } from './access/fixture.ts'

const LAUNCHER = join(import.meta.dirname, '../../bin/aether.mjs')

/** Starts 0.11.0 with its defaults. `owner` is the user who has started it. */
async function startOld(settings = {}) {
  const home = temporaryDirectory()
  const launcher = join(unpackReleasedProgram('0.11.0', home), 'bin/aether.mjs')
  const env = { XDG_CONFIG_HOME: join(home, '.config'), ...settings }
  const options = {
    cwd: home,
    data: join(home, 'data'),
    port: await freePort(),
    env,
    hasDefaultAccess: true,
  }
  const old = await startServer({ ...options, launcher })
  const steps = async (more = {}) => {
    const args = [LAUNCHER, 'start', '--check', '--json', '--port', `${old.port}`]
    const run = { cwd: home, env: { ...withoutSettings(), ...env, ...more } }
    return JSON.parse((await promisify(execFile)(process.execPath, args, run)).stdout).steps
  }
  return { old, options, steps, owner: new Actor(old.url, undefined, home) }
}

test('an open server is told its step once, and the step makes builds work again', async () => {
  const { old, options, steps, owner } = await startOld()
  await owner.ok('setup maven --write')
  const builds = new Actor(old.url)
  expect(await builds.deploy('com.acme:app:1')).toBe(201)
  expect(await steps()).toEqual([
    expect.stringMatching(/setup maven --write.*require_tokens = false/),
  ])
  expect(await steps({ AETHER_REQUIRE_TOKENS: 'false' })).toEqual([])
  await old.stop()

  const upgraded = await startServer(options)
  expect(await builds.deploy('com.acme:app:2')).toBe(401)
  await owner.ok('setup maven --write')
  const settings = readFileSync(join(owner.home, '.m2/settings.xml'), 'utf8')
  const [, token] = /<password>(.*)<\/password>/.exec(settings)
  expect(await new Actor(old.url, token).deploy('com.acme:app:2')).toBe(201)
  await expect.poll(steps, { timeout: 30_000 }).toEqual([])
  await upgraded.stop()
  expect(upgraded.output.stderr).toContain('action required')
})

test('a server that required tokens has no step, unless anyone may read', async () => {
  const { old, steps, owner } = await startOld()
  expect(await steps({ AETHER_HOSTS: 'repo.test' })).toEqual([])
  await owner.ok('access require-tokens')
  await owner.ok('grant anonymous read --repository releases')
  expect(await steps()).toEqual([])
  await owner.ok('grant anonymous read')
  expect(await steps()).toEqual([expect.stringContaining('/metrics')])
  await old.stop()
})

test("routes that an environment's host will no longer reach are named", async () => {
  const { old, steps, owner } = await startOld()
  await owner.ok('access require-tokens')
  writeFileSync(join(owner.home, 'web.jar'), await moduleJarOf('export default () => {}'))
  await owner.ok(`deploy ${join(owner.home, 'web.jar')} --group g --artifact web --version 1`)
  const apply = (name, settings = '') => {
    const head = `[blueprint]\nname = "${name}"\nrequires = ["http-routing"]\n${settings}`
    const file = join(owner.home, 'web.toml')
    writeFileSync(file, `${head}\n[slices]\n"g:web:1" = 0\n[routing]\n"/${name}/*" = "web"`)
    return owner.ok(`blueprint apply ${file}`)
  }
  await apply('shop')
  await apply('qa', 'environment = "qa"\nroute_host = "qa.test"')
  expect(await steps()).toEqual([expect.stringMatching(/qa\.test .* routes of shop/)])
  await old.stop()
})

test('a server with a release token that cannot isolate is told the setting', async () => {
  const { old, steps, owner } = await startOld()
  await owner.ok('access require-tokens')
  await owner.ok('token create ci --role release --blueprint shop --group com.acme')
  expect(await steps()).toEqual([expect.stringContaining('trust_release_tokens = true')])
  expect(await steps({ AETHER_TRUST_RELEASE_TOKENS: 'true' })).toEqual([])
  await old.stop()
})
