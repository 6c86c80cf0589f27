/** Caches on three nodes under the load of `redis-benchmark`, while each node is killed once. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { RawClient } from '../../cache/redis/place.ts'
import { isInstalled } from '../../system/clients/maven.ts'
import { NODES, Site, until } from './site.ts'

const isPossible = isInstalled('redis-benchmark', '--version')
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

describe.skipIf(!isPossible && !isRequired)('caches on three nodes', () => {
  let site: Site
  const loads: ChildProcess[] = []
  let isOver = false

  beforeAll(async () => {
    site = await Site.open()
    const blueprint = '[blueprint]\nname = "cached"\nrequires = ["caching"]\n[slices]\n'
    writeFileSync(join(site.directory, 'cached.toml'), blueprint)
    for (const command of ['infra install caching', 'blueprint apply cached.toml']) {
      const { exitCode, stderr } = await site.run(command.split(' '))
      expect(exitCode, stderr).toBe(0)
    }
  })

  afterAll(async () => {
    isOver = true
    await Promise.all(loads.map((load) => load.kill() && once(load, 'exit')))
    await site?.close()
  })

  /** For Redis clients, as it is without a setting. */
  const portOf = (id: string) => Number(new URL(site.arena.node(id).origin).port) + 10_000

  /** It ends at the first error, and begins again. */
  function load(id: string): void {
    const args = ['-p', `${portOf(id)}`, '-t', 'set,get', '-c', '10', '-r', '10000', '-l', '-q']
    const child = spawn('redis-benchmark', args, { stdio: 'ignore' })
    loads.push(child)
    child.once('exit', () => {
      loads.splice(loads.indexOf(child), 1)
      if (!isOver) setTimeout(() => load(id), 500)
    })
  }

  /** A connection that uses a cache with these settings. */
  async function open(id: string, name: string, settings: object): Promise<RawClient> {
    let client: RawClient | undefined
    await until(async () => {
      client = new RawClient(connect(portOf(id), '127.0.0.1'))
      const given = [name, JSON.stringify(settings), 'com.acme:shop', '1']
      return (await client.ask('aether.open', ...given)) === '+OK'
    })
    await client?.ask('select', name)
    return client as RawClient
  }

  test('no answered write is lost, and others take over', async () => {
    const strong = { replicas: 3, writeQuorum: 2 }
    const written: string[] = []
    for (const id of NODES) load(id)
    for (const [at, victim] of NODES.entries()) {
      // This is answered when all three have everything.
      const all = await open(victim, 'everywhere', { replicas: 3, writeQuorum: 3 })
      await until(async () => (await all.ask('set', 'a', '1')) === '+OK')
      const other = NODES[(at + 1) % NODES.length] as string
      const client = await open(other, 'orders', strong)
      const killed = written.length + 500
      let ending: Promise<void> | undefined
      for (let count = 0; written.length < killed + 500; count++) {
        if (written.length === killed) ending ??= site.switchOff(victim)
        const key = `${victim}-${count}`
        const answer = await client.ask('set', key, key)
        if (answer === '+OK') written.push(key)
        else expect(answer).toMatch(/^-(UNKNOWN|TRYAGAIN)/)
      }
      await ending
      for (const key of written) expect(await client.ask('get', key)).toBe(`$${key.length} ${key}`)
      client.socket.destroy()
      all.socket.destroy()
      await site.arena.start()
    }
  })
})
