/** Whichever node a client asks, the answer is that of one Redis. */
import { hash } from 'node:crypto'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { DATABASES } from '../../../src/cache/settings.ts'
import type { RawClient } from '../redis/place.ts'
import { Circle } from './circle.ts'

/** Writes a key to each database. */
async function fill(client: RawClient, ...options: string[]): Promise<void> {
  for (const database of DATABASES.toReversed()) {
    await client.ask('select', database)
    expect(await client.ask('set', 'key', database, ...options)).toBe('+OK')
  }
}

describe.each([
  ['on the primary', 0],
  ['through another node', 2],
])('%s', (_, place) => {
  let circle: Circle
  let client: RawClient
  /** On the replica. */
  let other: RawClient

  beforeAll(async () => {
    circle = await new Circle().start('a', 'b', 'c')
    await circle.settled()
  })
  beforeEach(async () => {
    const holders = circle.holdersOf('default/0', 3)
    client = circle.client(holders[place])
    other = circle.client(holders[1])
    // In a cluster a connection counts once its first bytes have shown that it is no peer.
    await client.ask('ping')
    await expect.poll(() => other.ask('flushall')).toBe('+OK')
    await expect.poll(() => other.ask('info', 'clients')).toContain('connected_clients:2 ')
  })
  afterEach(() => {
    for (const { socket } of [client, other]) socket.destroy()
  })
  afterAll(() => circle.end())

  test.each([
    [[['flushall']]],
    [[['multi'], ['flushall'], ['exec']]],
    [[['eval', "redis.call('flushall')", '0']]],
  ])('%j empties all databases, on the replica too', async (requests) => {
    await fill(other)
    for (const request of requests) expect(await client.ask(...request)).not.toMatch(/^-/)
    const copies = () => [...circle.members.values()].flatMap(({ caches }) => caches.list())
    await expect.poll(() => copies().filter(({ engine }) => engine.count > 0).length).toBe(0)
  })

  test('a pattern gets the expiries of all databases, each once', async () => {
    await client.ask('psubscribe', '__keyevent@*__:expired')
    await client.ask('subscribe', 'end')
    await fill(other, 'px', '1')
    await expect.poll(() => other.ask('exists', 'key')).toBe(':0')
    await other.ask('publish', 'end', '')
    const heard: string[] = []
    for (let reply = await client.reply(); !reply.includes(' end'); reply = await client.reply()) {
      heard.push(/@(\d+)__/.exec(reply)[1])
    }
    expect(heard.sort()).toEqual(DATABASES.toSorted())
  })

  test('entries move and are copied to any database', async () => {
    await client.ask('set', 'key', '1')
    for (const database of DATABASES.slice(1)) {
      expect(await client.ask('copy', 'key', 'copy', 'db', database)).toBe(':1')
      expect(await client.ask('move', 'key', database)).toBe(':1')
      await client.ask('select', database)
      expect(await client.ask('exists', 'key', 'copy')).toBe(':2')
    }
  })

  test('a database that is chosen in a transaction stays chosen, until another one is', async () => {
    for (const request of ['multi', 'select 5', 'set key 5'])
      await client.ask(...request.split(' '))
    expect(await client.ask('exec')).toBe('*2 +OK +OK')
    expect(await client.ask('get', 'key')).toBe('$1 5')
    await client.ask('select', '0')
    expect(await client.ask('get', 'key')).toBe('$-1')
  })

  test('a script in any database learns how many have got its message', async () => {
    await other.ask('subscribe', 'news')
    await client.ask('select', '7')
    expect(await client.ask('eval', "return redis.call('publish', 'news', 1)", '0')).toBe(':1')
  })

  test('a script that is stopped leaves nothing on the replica', async () => {
    await client.ask('hset', 'hash', 'a', '1')
    const source = "redis.call('del', 'hash') redis.call('set', 'new', 1) return ('x'):rep(1e9)"
    expect(await client.ask('eval', source, '0')).toContain('undone')
    const [primary, replica] = circle
      .holdersOf('default/0', 2)
      .map((node) => circle.members.get(node).caches.find('default/0'))
    await expect.poll(() => replica.number).toBe(primary.number)
    expect([replica.engine.count, replica.engine.sizeBytes]).toEqual([1, primary.engine.sizeBytes])
  })

  test('SCRIPT FLUSH reaches all nodes, but no other blueprint', async () => {
    await other.ask('auth', 'billing', 'password')
    for (const each of [client, other]) await each.ask('script', 'load', 'return 1')
    const counts = () =>
      [...circle.members.values()].map((it) => [...it.service.scripts.loaded()].length)
    await expect.poll(counts).toEqual([2, 2, 2])
    await client.ask('script', 'flush')
    await expect.poll(counts).toEqual([1, 1, 1])
    const digest = hash('sha1', 'return 1')
    expect(await client.ask('evalsha', digest, '0')).toContain('NOSCRIPT')
    expect(await other.ask('evalsha', digest, '0')).toBe(':1')
    await other.ask('script', 'flush')
    await expect.poll(counts).toEqual([0, 0, 0])
  })

  test('INFO counts all databases and clients once', async () => {
    await fill(other)
    await other.ask('set', 'brief', '1', 'ex', '1000')
    other.send('blpop empty 0\r\n')
    await expect.poll(() => client.ask('info')).toContain('blocked_clients:1 ')
    const info = await client.ask('info')
    expect(info).toContain('connected_clients:2 ')
    expect(info.match(/db\d+:keys=1,expires=0,avg_ttl=0/g)).toHaveLength(15)
    expect(info).toMatch(/db0:keys=2,expires=1,avg_ttl=(9\d{5}|1000000) /)
  })

  test('CLIENT LIST has the clients of all nodes once, and UNBLOCK finds them', async () => {
    const id = (await other.ask('client', 'id')).slice(1)
    await other.ask('client', 'setname', 'worker')
    other.send('blpop empty 0\r\n')
    await client.ask('get', 'key')
    await expect.poll(() => client.ask('client', 'list')).toContain('flags=b')
    const lines = (await client.ask('client', 'list')).match(/id=.*/g)
    expect(lines).toHaveLength(2)
    const address = `127.0.0.1:${other.socket.localPort}`
    const expected = new RegExp(`^id=${id} addr=${address} .* name=worker .* cmd=blpop `)
    expect(lines).toContainEqual(expect.stringMatching(expected))
    expect(await client.ask('client', 'unblock', id)).toBe(':1')
    expect(await other.reply()).toBe('*-1')
  })

  test('CLIENT REPLY leaves replies out', async () => {
    const requests = [
      ...['client reply skip', 'incr count', 'incr count'],
      ...['client reply off', 'incr count', 'nonsense', 'blpop empty 0.001', 'multi', 'incr count'],
      ...['exec', 'client reply skip', 'ping', 'client reply on', 'incr count'],
    ]
    client.send(`${requests.join('\r\n')}\r\n`)
    for (const reply of [':2', '+OK', ':5']) expect(await client.reply()).toBe(reply)
  })

  test('a client cannot send what only other nodes may', async () => {
    await client.ask('watch', 'key')
    const reply = await client.ask('aether.as', 'shop', 'admin', '0', '2', '0')
    expect(reply).toMatch(/^-ERR unknown command/)
  })

  test('CONFIG GET knows the settings of a database that another node leads', async () => {
    await other.ask('aether.open', '9', '{"eviction":"none"}', 'com.acme:shop', '1')
    await client.ask('select', '9')
    await expect.poll(() => client.ask('config', 'get', 'maxmemory-policy')).toContain('noeviction')
  })
})

test('databases that an older version has spread come together with their entries', async () => {
  const circle = new Circle()
  try {
    circle.colocates = false
    await circle.start('a', 'b', 'c')
    await circle.settled()
    const client = circle.client('a')
    await fill(client)
    const leaders = () => new Set(DATABASES.map((it) => circle.holdersOf(`default/${it}`, 1)[0]))
    expect(leaders().size).toBe(3)
    expect(await client.ask('flushall')).toMatch(/^-TRYAGAIN/)
    circle.colocates = true
    await expect.poll(() => leaders().size).toBe(1)
    await circle.settled()
    for (const database of DATABASES) {
      await client.ask('select', database)
      expect(await client.ask('get', 'key')).toBe(`$${database.length} ${database}`)
    }
  } finally {
    await circle.end()
  }
})
