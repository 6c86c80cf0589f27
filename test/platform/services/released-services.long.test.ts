/** A single node of 0.2.0 is upgraded, and its services are not. */
import { chmodSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { RawClient } from '../../cache/redis/place.ts'
import { aether, writeJar } from '../../cli/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'

/** It listens only when the node has acted on its descriptor. */
const SERVICE = {
  'META-INF/MANIFEST.MF': 'Slice-Artifact: dev.aether.infra:late:1.0.0\nSlice-Main: main.mjs\n\n',
  'META-INF/aether/service.toml': `settings.port.type = "port"
    listeners.api = { port_setting = "port", port_offset = 1 }`,
  'main.mjs': `import { createServer } from 'node:http'
    export const slice = {
      start() {
        const { listeners } = JSON.parse(process.env.AETHER_SERVICE ?? '{}')
        for (const at of listeners?.api.bind ?? []) createServer((_, to) => to.end('late')).listen(at)
      },
    }`,
}

test('its caches keep their entries, and a newer jar gets its descriptor', async () => {
  const cwd = temporaryDirectory()
  chmodSync(cwd, 0o755)
  const [port, cachePort, latePort] = [await freePort(), await freePort(), await freePort()]
  const options = { cwd, port, data: join(cwd, 'data') }
  const settings = `[caching]\nport = ${cachePort}\n`
  writeFileSync(join(cwd, 'aether.toml'), settings)
  const launcher = join(unpackReleasedProgram('0.2.0', cwd), 'bin/aether.mjs')
  const old = await startServer({ ...options, launcher })
  const run = async (...args: string[]) => {
    const env = { AETHER_SERVER: old.url, AETHER_TOKEN: old.token }
    const { exitCode, stdout, stderr } = await aether(args, { env, cwd })
    expect(exitCode, stderr).toBe(0)
    return stdout
  }
  await run('infra', 'install', 'caching')
  await run('infra', 'install', await writeJar(cwd, 'late.jar', SERVICE))
  const blueprint = '[blueprint]\nname = "shop"\nrequires = ["caching", "late"]\n[slices]\n'
  writeFileSync(join(cwd, 'shop.toml'), blueprint)
  await run('blueprint', 'apply', 'shop.toml')
  const states = async () =>
    JSON.parse(await run('infra', 'list', '--json')).services.map(({ state }) => state)
  await expect
    .poll(states, { timeout: 60_000 })
    .toEqual(['ACTIVE', 'ACTIVE', 'AVAILABLE', 'ACTIVE'])
  const client = new RawClient(connect(cachePort, '127.0.0.1'))
  expect(await client.ask('set', 'kept', 'yes')).toBe('+OK')

  await old.terminate()
  writeFileSync(join(cwd, 'aether.toml'), `${settings}[services.late]\nport = ${latePort}\n`)
  await startServer(options)
  const late = () => fetch(`http://127.0.0.1:${latePort}`).then((answer) => answer.text())
  await expect.poll(late, { timeout: 60_000 }).toBe('late')
  const headers = { Authorization: `Bearer ${old.token}` }
  const stats = await fetch(`${old.url}/api/v1/caches/default/0`, { headers })
  expect(await stats.json()).toMatchObject({ name: 'default/0', entries: 1 })
  expect(await run('cache', 'clear', '0')).toContain('Removed 1 entry')
  // The connection is still the one from before.
  expect(await client.ask('ping')).toBe('+PONG')
  client.socket.destroy()
})
