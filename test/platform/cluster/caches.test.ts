/** Caches on three real nodes, as a Redis client of the blueprint sees them. */
import { readdirSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { SliceCache } from '../../../src/cache/client/slice-cache.driver.ts'
import { LEASE_MS } from '../../../src/platform/agent/workloads.ts'
import { RawClient } from '../../cache/redis/place.ts'
import { NODES, Site, until } from './site.ts'

let site: Site

/** Declares tests that run in this order on a cluster of their own. */
function onNewCluster(title: string, tests: () => void): void {
  describe(title, { shuffle: false }, () => {
    beforeAll(async () => {
      site = await Site.open()
      expect(await site.run(['infra', 'install', 'caching'])).toMatchObject({ exitCode: 0 })
    })
    afterAll(() => site?.close())
    tests()
  })
}

async function apply(caches = ''): Promise<void> {
  const blueprint = `[blueprint]\nname = "shop"\nrequires = ["caching"]\n[slices]\n${caches}`
  writeFileSync(join(site.directory, 'shop.toml'), blueprint)
  const { exitCode, stderr } = await site.run(['blueprint', 'apply', 'shop.toml'])
  expect(exitCode, stderr).toBe(0)
}

function addressOf(node: string) {
  const port = Number(new URL(site.arena.node(node).origin).port)
  const password = site.arena.cluster.credentials['Authorization']?.replace('Bearer ', '') ?? ''
  return { host: '127.0.0.1', port: port + (port > 55_535 ? -10_000 : 10_000), password }
}

/** Connected to the caches of a node, where a cache of that name is chosen and answers. */
async function open(node: string, cache: string, settings = {}): Promise<RawClient> {
  const { host, port, password } = addressOf(node)
  let client: RawClient | undefined
  await until(async () => {
    client?.socket.destroy()
    client = new RawClient(connect(port, host))
    if ((await client.ask('auth', 'shop', password)) !== '+OK') return false
    const opened = await client.ask('aether.open', cache, JSON.stringify(settings), 'a:shop', '1')
    return opened === '+OK' && (await client.ask('select', cache)) === '+OK'
  })
  return client
}

/** Nodes may just be joining: a write under way is unsure when its cache moves to one. */
function write(client: RawClient, ...request: string[]): Promise<unknown> {
  return until(async () => (await client.ask(...request)) === '+OK')
}

/** The files of caches on all nodes. */
function files(): readonly string[] {
  return NODES.flatMap((id) => {
    const folder = join(site.directory, id, 'data', 'instances', `caching.${id}`, 'data')
    return readdirSync(folder, { recursive: true, withFileTypes: true }).filter((it) => it.isFile())
  }).map(({ name }) => name)
}

const journals = () => files().filter((name) => !name.includes('.'))

onNewCluster('a partitioned cache of the blueprint', () => {
  test('lies on all nodes, is called through each, and outlives one', async () => {
    await apply('[caches.pages]\npartitioned = true\nwrite_quorum = 2\n')
    const cacheOn = (node: string) => {
      const { host, port, password } = addressOf(node)
      const identity = { artifact: 'com.acme:shop:1', digest: 'd1' }
      return new SliceCache(`redis://shop:${password}@${host}:${port}`, 'pages', {}, identity)
    }
    const pages = new Map(Array.from({ length: 500 }, (_, at) => [`page ${at}`, at]))
    const [first, second] = [cacheOn('n1'), cacheOn('n2')]
    const list = async (at: string) =>
      JSON.parse((await site.run(['cache', 'list', '--json'], { at })).stdout)
    for (const node of NODES) await open(node, '0')
    await until(() =>
      first.setMany(pages).then(
        () => true,
        () => false,
      ),
    )
    for (const node of NODES) {
      await expect
        .poll(async () => (await list(node)).memory.usedBytes, { timeout: 30_000 })
        .toBeGreaterThan(5_000)
    }
    await expect
      .poll(async () => (await list('n3')).caches.filter(({ entries }) => entries > 0))
      .toMatchObject([{ name: 'shop/pages', entries: 500, settings: { partitioned: true } }])

    // Calls reach whole and partitioned caches through every node.
    const call = (at, method, input) =>
      site.run(['call', 'shop/caching', method, JSON.stringify(input)], { at })
    for (const cache of ['prices', 'pages']) {
      for (const key of NODES) {
        expect(await call(key, 'put', { cache, key, value: key })).toMatchObject({ stderr: '' })
        for (const at of NODES)
          expect((await call(at, 'get', { cache, key })).stdout).toContain(key)
      }
    }

    await site.switchOff('n1')
    await expect
      .poll(() => second.getMany([...pages.keys()]), { timeout: 60_000 })
      .toEqual([...pages.values()])
  })
})

onNewCluster('with three copies', () => {
  test('the last node keeps what was answered, however long the others are away', async () => {
    await apply('[caches]\nreplicas = 3\nwrite_quorum = 3\n')
    await write(await open('n1', '0'), 'set', 'session', 'ann')
    await Promise.all(['n2', 'n3'].map((id) => site.switchOff(id)))
    // By then the runner has ended the instances of applications.
    await sleep(LEASE_MS + 10_000)
    await site.arena.start()
    const client = await open('n2', '0')
    await expect.poll(() => client.ask('get', 'session')).toBe('$3 ann')
  })

  test('three nodes are one Redis with the settings of the blueprint', async () => {
    const tooMany = apply('[caches]\nreplicas = 5\nwrite_quorum = 4\n')
    await expect(tooMany).rejects.toThrow(/line 7: .*only 3 nodes/)
    await apply('[caches]\nreplicas = 3\nwrite_quorum = 3\n')
    for (const node of NODES) await open(node, '0')
    await write(await open('n3', '5'), 'set', 'session', 'ann')
    await apply('[caches]\nreplicas = 3\nwrite_quorum = 2\ndefault_ttl = "1h"\neviction = "none"\n')
    const [first, second] = ['n1', 'n2'].map(
      (node) => new Redis({ ...addressOf(node), username: 'shop', db: 5 }),
    )
    try {
      await expect.poll(() => first.info('memory')).toContain('maxmemory_policy:noeviction')
      await expect.poll(() => first.set('new', 1).then(() => second.ttl('new'))).toBeGreaterThan(0)
      expect(await second.get('session')).toBe('ann')
      await expect.poll(() => first.info('keyspace')).toContain('db5:keys=2,expires=1,')
      await second.select(0)
      await expect.poll(() => second.flushall()).toBe('OK')
      expect(await first.dbsize()).toBe(0)
      await expect(first.auth('shpo', addressOf('n1').password)).rejects.toThrow(/available: shop/)
    } finally {
      for (const client of [first, second]) client.disconnect()
    }
  })
})

// The port must be taken before the service starts, and no other cache may have left files.
onNewCluster('with the default settings', () => {
  test('a node on which the port of the caches is taken is named until it is free', async () => {
    const { host, port } = addressOf('n2')
    const squatter = createServer().listen(port, host)
    const printed = async (...command: string[]) => (await site.run(command)).stdout
    const outages = async () =>
      JSON.parse(await printed('cluster', 'status', '--json')).serviceOutages
    const metrics = async () => {
      const headers = site.arena.cluster.credentials
      return (await fetch(`${site.arena.node('n1').origin}/metrics`, { headers })).text()
    }
    try {
      await apply()
      await expect
        .poll(outages, { timeout: 120_000, interval: 500 })
        .toEqual([{ service: 'caching', node: 'n2', reason: expect.any(String) }])
      await until(async () => /ACTIVE.* n2\n.*EADDRINUSE/s.test(await printed('infra', 'list')))
      expect(await metrics()).toContain('aether_service_up{service="caching",member="n2"} 0')
    } finally {
      squatter.close()
    }
    await until(async () => (await site.run(['cluster', 'status', '--check'])).exitCode === 0)
    expect(await printed('infra', 'list')).not.toContain('n2')
    expect(await metrics()).toContain('aether_service_up{service="caching",member="n2"} 1')
  })

  test('a persistent cache outlives the power of all machines, and goes with the data', async () => {
    await apply()
    const kept = await open('n1', 'kept', { engine: 'persistent' })
    const plain = await open('n2', 'plain')
    for (let at = 0; at < 500; at++) {
      for (const client of [kept, plain]) await write(client, 'set', `${at}`, `value ${at}`)
    }
    await until(() => journals().length === 2)
    // The changes of the last second are not promised.
    await sleep(1_000)
    await Promise.all(NODES.map((id) => site.switchOff(id)))
    await site.arena.start()
    for (const node of NODES) {
      const client = await open(node, 'kept', { engine: 'persistent' })
      expect(await client.ask('dbsize')).toBe(':500')
      expect(await client.ask('get', '499')).toBe('$9 value 499')
      expect(await (await open(node, 'plain')).ask('dbsize')).toBe(':0')
    }
    expect((await site.run(['cache', 'list'])).stdout).toMatch(/shop\/kept +500 /)
    expect(await site.run(['blueprint', 'delete', 'shop', '--data'])).toMatchObject({ exitCode: 0 })
    await until(() => files().length === 0)
  })
})
