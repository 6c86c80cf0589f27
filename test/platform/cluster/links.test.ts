/** The links between the services of three real nodes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connectToPeer } from 'aether/slice/service'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { derivePreSharedKey } from '#pre-shared-key'
import { hello } from './hello.ts'
import { NODES, Site } from './site.ts'

const SLOW = { timeout: 60_000, interval: 500 }

const BLUEPRINT = `requires = ["http-routing", "caching", "messaging"]
  [slices."com.acme:hello:1"]
  instances = 1
  memory = "128MB"
  [routing]
  "/shop/*" = "hello"`

test('the links of services are encrypted, and follow a new secret', async () => {
  const site = new Site()
  await site.start(NODES)
  onTestFinished(() => site.close())
  const run = async (...args: string[]) => {
    const { exitCode, stdout, stderr } = await site.run(args)
    expect(exitCode, stderr).toBe(0)
    return stdout
  }
  const links = async () => {
    const { links } = JSON.parse(await run('cluster', 'status', '--json'))
    return links.map(({ state, isEncrypted }) => ({ state, isEncrypted }))
  }
  const allEncrypted = Array(24).fill({ state: 'up', isEncrypted: true })
  for (const service of ['caching', 'messaging']) await run('infra', 'install', service)
  await site.store('hello', '1', hello('one'))
  expect(await site.apply('shop', BLUEPRINT)).toMatchObject({ exitCode: 0 })
  await site.routed('/shop/')
  const caches = NODES.map((id) => cacheOf(site, id))
  await expect.poll(() => caches[0].set('session', 'ann'), SLOW).toBe('OK')
  const expectServed = async () => {
    for (const cache of caches) await expect.poll(() => cache.get('session'), SLOW).toBe('ann')
    for (const at of NODES) {
      const list = () => site.run(['messaging', 'list', '--json'], { at })
      await expect.poll(async () => JSON.parse((await list()).stdout).unavailable, SLOW).toEqual([])
    }
  }
  const address = `127.0.0.1:${site.arena.node('n1').httpPort + 10_000}`
  const inTheClear = () => connectToPeer({ peerSecret: 'guessed' }, { address }).catch(String)

  await expect.poll(links, SLOW).toEqual(allEncrypted)
  await expectServed()
  expect(await inTheClear()).toMatch(/ERR .*TLS/)
  const headers = site.arena.cluster.credentials
  const metrics = await (await fetch(`${site.arena.node('n1').origin}/metrics`, { headers })).text()
  expect(metrics).toContain(
    `aether_link_up{service="caching",from="n2",to="n1",address="${address}"} 1`,
  )
  expect(metrics).toMatch(/^aether_link_up{service="",from="n2",to="n3",address=".+"} 1$/m)

  const secret = 'a second secret that all nodes of the test share'
  writeFileSync(join(site.directory, 'second.secret'), secret, { mode: 0o600 })
  // A rolling restart ends at a link that fails.
  const restartWith = (before: string | RegExp, after: string) => {
    for (const { config } of site.arena.nodes()) {
      writeFileSync(config, readFileSync(config, 'utf8').replace(before, after))
    }
    return run('cluster', 'rolling-restart')
  }
  const keys = [derivePreSharedKey(Buffer.from(secret), 'service caching')]
  const withNewKey = () =>
    connectToPeer({ peerSecret: 'guessed', links: { keys, olderNodes: [] } }, { address })
  await expect(withNewKey()).rejects.toThrow(/secret/)
  await restartWith('secret_file =', 'secret_file = "../second.secret"\nprevious_secret_file =')
  await restartWith(/^previous_secret_file.*\n/m, '')
  await site.routed('/shop/')
  await expect(withNewKey()).rejects.toThrow(/WRONG/)
  await expectServed()
  await expect.poll(links, SLOW).toEqual(allEncrypted)

  const [{ node }] = await site.healthy('shop')
  const at = NODES.find((it) => it !== node)
  site.arena.node(node).pause()
  const shown = async (...args: string[]) => (await site.run([...args, 'shop'], { at })).stdout
  await expect.poll(() => shown('blueprint', 'status'), SLOW).toContain('UNKNOWN')
  expect(await shown('logs')).toMatch(new RegExp(`shop -- .*${node}`))
  site.arena.node(node).resume()
}, 600_000)

function cacheOf(site: Site, id: string): Redis {
  const password = site.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  const port = site.arena.node(id).httpPort + 10_000
  const client = new Redis({ host: '127.0.0.1', port, username: 'shop', password })
  // It connects again while its process is replaced.
  client.on('error', () => {})
  onTestFinished(() => client.disconnect())
  return client
}
