/** What a server of the previous release is told when this version checks or starts it. */
import { execFile } from 'node:child_process'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { killRunner } from '../../src/platform/runner/start.process.ts'
import { cleanEnvironment } from '../support/fixture/environment.ts'
import { moduleJarOf } from '../support/fixture/jar.ts'
import { freePort } from '../support/fixture/port.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'

const LAUNCHER = join(import.meta.dirname, '../../bin/aether.mjs')
const TLS = join(import.meta.dirname, '../support/fixture/tls/localhost')
const PATIENT = { timeout: 60_000 }

const BLUEPRINT = `[blueprint]
  name = "shop"
  min_healthy_time = 0
  requires = ["http-routing"]
  [slices."g:web:1"]
  [routing]
  "/*" = "web"`

test('an upgrade closes the router of a node with TLS, its step opens it, and there is no way back', async () => {
  const cwd = temporaryDirectory()
  const released = join(unpackReleasedProgram(PREVIOUS_RELEASE, cwd), 'bin/aether.mjs')
  const [port, routerPort] = [await freePort(), await freePort()]
  const settings = `host = "0.0.0.0"
    tls_certificate = "${TLS}.pem"
    tls_key = "${TLS}.key"
    [routing]
    port = ${routerPort}\n`
  writeFileSync(join(cwd, 'aether.toml'), settings)
  const options = { cwd, data: join(cwd, 'data'), host: '0.0.0.0', port }
  onTestFinished(() => killRunner(options.data))
  const old = await startServer({ ...options, launcher: released })
  const env = {
    ...cleanEnvironment(),
    AETHER_SERVER: `https://localhost:${port}`,
    AETHER_TOKEN: old.token,
    NODE_EXTRA_CA_CERTS: `${TLS}.pem`,
  }
  const run = (command: string, launcher = LAUNCHER) =>
    promisify(execFile)(process.execPath, [launcher, ...command.split(' ')], { cwd, env })
  const check = `start --check --json --port ${port}`
  const steps = async () => JSON.parse((await run(check)).stdout).steps
  // Only a router on the wildcard address has the second one.
  const answers = () =>
    Promise.all(
      ['127.0.0.1', '127.0.0.2'].map((host) =>
        fetch(`http://${host}:${routerPort}/`).then(
          ({ ok }) => ok,
          () => false,
        ),
      ),
    )

  expect(await steps()).toEqual([])
  const jar = await moduleJarOf('export default { fetch: () => new Response("shop") }')
  writeFileSync(join(cwd, 'web.jar'), jar)
  writeFileSync(join(cwd, 'shop.toml'), BLUEPRINT)
  await run('deploy web.jar --group g --artifact web --version 1')
  await run('blueprint apply shop.toml')
  expect(await answers()).toEqual([true, true])
  expect(await steps()).toEqual([expect.stringContaining('host = "0.0.0.0" in [routing]')])
  await old.terminate()

  const upgraded = await startServer(options)
  await expect.poll(answers, PATIENT).toEqual([true, false])
  await expect.poll(steps, PATIENT).toEqual([])
  await upgraded.terminate()
  expect(upgraded.output.stderr).toContain('action required')
  await expect(run(`start --port ${port}`, released)).rejects.toMatchObject({ code: 1 })

  appendFileSync(join(cwd, 'aether.toml'), 'host = "0.0.0.0"')
  await startServer(options)
  await expect.poll(answers, PATIENT).toEqual([true, true])
})
