import { setTimeout as sleep } from 'node:timers/promises'
import { connectToPeer } from 'aether/slice/service'
import { afterEach, expect, test } from 'vitest'
import { OUTDATED } from '../../../src/cache/replication/copy-commands.ts'
import { span } from '../../support/conformance/cache-engine.ts'
import { RawClient } from '../redis/place.ts'
import { Circle, SECRET } from './circle.ts'

let circle: Circle

afterEach(() => circle.end())

/** Caches with names, which are spread over the nodes. */
const NAMES = Array.from({ length: 8 }, (_, at) => `c${at}`)

/** One that the leader of the databases does not lead. */
function databaseElsewhere(): string {
  const leaderOf = (name: string) => circle.holdersOf(`default/${name}`, 1)[0]
  return NAMES.find((name) => leaderOf(name) !== leaderOf('0'))
}

test('any node answers for every cache', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const clients = ['a', 'b', 'c'].map((name) => circle.client(name))
  for (const [at, client] of clients.entries()) {
    for (const database of ['0', '1', ...NAMES]) {
      await client.ask('select', database)
      expect(await client.ask('incr', 'count')).toBe(`:${at + 1}`)
    }
  }
  const leaders = NAMES.map((it) => circle.leaderOf(`default/${it}`))
  expect(new Set(leaders).size).toBeGreaterThan(1)
})

test('replies come in order, whoever gives them', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const client = circle.client('a')
  const requests: string[] = []
  for (let round = 0; round < 50; round++) {
    requests.push(`select ${NAMES[round % 4]}`, `set key ${round}`, 'get key', 'ping')
  }
  client.send(`${requests.join('\r\n')}\r\n`)
  for (let round = 0; round < 50; round++) {
    expect(await client.reply()).toBe('+OK')
    expect(await client.reply()).toBe('+OK')
    expect(await client.reply()).toBe(`$${`${round}`.length} ${round}`)
    expect(await client.reply()).toBe('+PONG')
  }
})

test('transactions and messages work through another node', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const other = [...circle.members.keys()].find((name) => name !== circle.leaderOf('default/0'))
  const client = circle.client(other ?? '')
  await client.ask('watch', 'x')
  await client.ask('multi')
  await client.ask('set', 'x', '1')
  expect(await client.ask('exec')).toBe('*1 +OK')
  const listeners = ['a', 'b', 'c'].map((name) => circle.client(name))
  for (const listener of listeners) await listener.ask('subscribe', 'news')
  expect(await client.ask('publish', 'news', 'hi')).toBe(':3')
  for (const listener of listeners)
    expect(await listener.reply()).toBe('*3 $7 message $4 news $2 hi')
})

test('messages of scripts and transactions reach those who listen, whoever leads the database', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const database = databaseElsewhere()
  const [listener, client] = [circle.client('a'), circle.client('b')]
  await listener.ask('subscribe', 'news')
  await client.ask('select', database)
  await client.ask('eval', "redis.call('publish', 'news', ARGV[1])", '0', '\xff')
  expect(await listener.reply()).toBe('*3 $7 message $4 news $2 Ã¿')
  await client.ask('watch', 'key')
  expect(await client.ask('publish', 'news', 'first')).toBe(':0')
  await client.ask('multi')
  expect(await client.ask('publish', 'news', 'hi')).toBe('+QUEUED')
  expect(await client.ask('exec')).toBe('*1 :0')
  expect(await listener.reply()).toBe('*3 $7 message $4 news $5 first')
  expect(await listener.reply()).toBe('*3 $7 message $4 news $2 hi')
})

test('a connection that listens can be used for everything else, also transactions', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const database = databaseElsewhere()
  for (const name of ['a', 'b', 'c']) {
    const [client, other] = [circle.client(name), circle.client(name)]
    await client.ask('hello', '3')
    await client.ask('select', database)
    await client.ask('subscribe', 'news')
    await client.ask('multi')
    await client.ask('incr', 'count')
    expect(await client.ask('exec')).toMatch(/^\*1 :/)
    expect(await client.ask('exists', 'count')).toBe(':1')
    expect(await other.ask('publish', 'news', 'hi')).toMatch(/^:/)
    expect(await client.reply()).toBe('>3 $7 message $4 news $2 hi')
  }
})

test('messages never come within a reply that another node gives', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const [first = ''] = circle.holdersOf('default/0', 1)
  const database = databaseElsewhere()
  const [client, other] = [circle.client(first), circle.client(first)]
  await client.ask('hello', '3')
  await client.ask('select', database)
  const value = 'x'.repeat(4 * 1_024 ** 2)
  await client.ask('set', 'key', value)
  await client.ask('subscribe', 'news')
  let isRead = false
  const publishing = (async () => {
    while (!isRead) await other.ask('publish', 'news', 'hi')
  })()
  client.send('get key\r\n')
  let reply = ''
  do reply = await client.reply()
  while (reply === '>3 $7 message $4 news $2 hi')
  isRead = true
  await publishing
  expect(reply === `$${value.length} ${value}`).toBe(true)
})

test('a transaction does not go on in a cache that another node leads', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const database = databaseElsewhere()
  const client = circle.client('a')
  await client.ask('multi')
  expect(await client.ask('select', database)).toMatch(/^-ERR .*SELECT.*MULTI/)
  expect(await client.ask('exec')).toMatch(/^-EXECABORT/)
})

test('the death of a node takes nothing with it, and a new one gets its share', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const client = circle.client('a')
  for (const database of ['0', '1', ...NAMES]) {
    await client.ask('select', database)
    for (let at = 0; at < 100; at++) await client.ask('set', `${at}`, 'x'.repeat(at))
  }
  for (const name of ['b', 'c']) {
    await circle.kill(name)
    for (const database of ['0', '1', ...NAMES]) {
      await client.ask('select', database)
      expect(await client.ask('dbsize')).toBe(':100')
      expect(await client.ask('strlen', '99')).toBe(':99')
    }
    await circle.start(name)
    await circle.settled()
    expect(new Set(NAMES.map((it) => circle.leaderOf(`default/${it}`))).size).toBe(3)
  }
})

test('collections, and those who wait for their elements, go on with the next primary', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const [first = '', second = ''] = circle.holdersOf('default/0', 2)
  const other = [...circle.members.keys()].find((name) => name !== first && name !== second) ?? ''
  const client = circle.client(other)
  for (let at = 0; at < 1_000; at++) await client.ask('rpush', 'list', `${at}`)
  await client.ask('hset', 'hash', 'a', '1', 'b', '2')
  await client.ask('rename', 'list', 'queue')
  expect(await client.ask('lpop', 'queue')).toBe('$1 0')
  // The next one has all of it, and a replica that comes later too.
  const [waiting, patient] = [circle.client(second), circle.client(other)]
  patient.send('blpop rare 0\r\n')
  const leader = circle.client(first)
  while (!(await leader.ask('info', 'clients')).includes('blocked_clients:1')) await sleep(5)
  await circle.kill(first)
  waiting.send('blpop empty 0\r\n')
  expect(await client.ask('lrange', 'queue', '0', '1')).toBe('*2 $1 1 $1 2')
  expect(await client.ask('llen', 'queue')).toBe(':999')
  expect(await client.ask('rpush', 'empty', 'x')).toBe(':1')
  expect(await waiting.reply()).toBe('*2 $5 empty $1 x')
  await client.ask('rpush', 'rare', 'y')
  expect(await patient.reply()).toBe('*2 $4 rare $1 y')
  await circle.start(first)
  await circle.settled()
  await circle.kill(second)
  expect(await client.ask('llen', 'queue')).toBe(':999')
  expect(await client.ask('hgetall', 'hash')).toBe('*4 $1 a $1 1 $1 b $1 2')
})

test('a script that was loaded once can be run by its digest, whoever dies and returns', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const [first = '', second = '', last = ''] = circle.holdersOf('default/0', 3)
  const client = circle.client(last)
  const [, digest = ''] = (await client.ask('script', 'load', 'return 7')).split(' ')
  await circle.kill(first)
  expect(await client.ask('evalsha', digest, '0')).toBe(':7')
  await circle.start(first)
  await circle.settled()
  await circle.kill(second)
  expect(await client.ask('evalsha', digest, '0')).toBe(':7')
})

test('a write that only the last replica has outlives the primary', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const [first = '', second = '', last = ''] = circle.holdersOf('default/prices', 3)
  const client = circle.client(first)
  const settings = '{"replicas":3,"writeQuorum":2}'
  expect(await client.ask('aether.open', 'prices', settings, 'com.acme:shop', '1')).toBe('+OK')
  await client.ask('select', 'prices')
  await client.ask('set', 'tea', 'old')
  await client.ask('set', 'milk', 'old')
  await circle.settled()
  await circle.cut(first, second)
  expect(await client.ask('set', 'tea', 'new')).toBe('+OK')
  expect(await client.ask('del', 'milk')).toBe(':1')
  await circle.kill(first)
  for (const name of [second, last]) {
    const other = circle.client(name)
    await other.ask('select', 'prices')
    expect(await other.ask('get', 'tea')).toBe('$3 new')
    expect(await other.ask('exists', 'milk')).toBe(':0')
  }
  expect(circle.leaderOf('default/prices')).toBe(second)
})

test('a copy takes nothing more from its leader once the next one has asked for its history', async () => {
  circle = await new Circle().start('a', 'b')
  await circle.settled()
  // The real leader would take the cache over as soon as it has a copy.
  const [, copy = ''] = circle.holdersOf('shop/0', 2)
  const address = `127.0.0.1:${circle.members.get(copy).port}`
  const asPeer = async () =>
    new RawClient((await connectToPeer({ peerSecret: SECRET }, { address })).socket)
  const [first, next] = [await asPeer(), await asPeer()]
  const about = '{"settings":{"eviction":"lru"},"uses":[]}'
  expect(await first.ask('aether.begin', 'shop/0', '1', '0', '0', about)).toBe(':1')
  const write = (number: string) =>
    first.ask('aether.put', 'shop/0', '1', number, 'tea', number, '0', '0')
  expect(await write('1')).toBe('+OK')
  expect(await next.ask('aether.history', 'shop/0', '2')).toContain('"epoch":1,"number":1')
  expect(await write('2')).toMatch(`-${OUTDATED}`)
})

test('a write that too few nodes have is told apart from the replies before, and can be read', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const [first = '', second = ''] = circle.holdersOf('default/prices', 2)
  const client = circle.client(first)
  await client.ask('aether.open', 'prices', '{"writeQuorum":2}', 'com.acme:shop', '1')
  await client.ask('select', 'prices')
  expect(await client.ask('set', 'tea', '1')).toBe('+OK')
  await circle.cut(first, second)
  client.send('ping\r\nset tea 2\r\nget tea\r\n')
  expect(await client.reply()).toBe('+PONG')
  expect(await client.reply()).toMatch(/^-UNKNOWN .* 2 /)
  expect(await client.reply()).toBe('$1 2')
})

test('persistent caches outlive all nodes, and old files bring nothing back', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const [first = '', second = '', last = ''] = circle.holdersOf('default/prices', 3)
  const open = async (node: string) => {
    const client = circle.client(node)
    const settings = '{"engine":"persistent"}'
    expect(await client.ask('aether.open', 'prices', settings, 'com.acme:shop', '1')).toBe('+OK')
    await client.ask('select', 'prices')
    return client
  }
  const client = await open(second)
  await client.ask('set', 'tea', 'old')
  await client.ask('set', 'milk', 'old')
  await circle.settled()
  await circle.kill(first)
  expect(await client.ask('set', 'tea', 'new')).toBe('+OK')
  expect(await client.ask('del', 'milk')).toBe(':1')
  await circle.settled()
  for (const node of [second, last]) await circle.kill(node)
  // The one with the old file comes first. Asked at once, it waits for the others.
  await circle.start(first)
  const early = circle.client(first)
  early.send('select prices\r\nget tea\r\n')
  expect(await early.reply()).toBe('+OK')
  // By then it would lead what the members before have led.
  await sleep(1_500)
  await circle.start(last, second)
  expect(await early.reply()).toBe('$3 new')
  for (const node of [first, second, last]) {
    const next = await open(node)
    expect(await next.ask('get', 'tea')).toBe('$3 new')
    expect(await next.ask('exists', 'milk')).toBe(':0')
  }
})

test('who may load a value is known to the replica before, and outlives the primary', async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
  const [first = '', second = '', last = ''] = circle.holdersOf('default/0', 3)
  const client = circle.client(last)
  expect(await client.ask('aether.claim', 'tea', 'me')).toBe(':1')
  expect(await client.ask('aether.claim', 'tea', 'you')).toBe(':0')
  await circle.kill(first)
  expect(await client.ask('aether.claim', 'tea', 'you')).toBe(':0')
  expect(await client.ask('aether.claim', 'tea', 'me')).toBe(':1')
  expect(await client.ask('aether.loaded', 'tea', 'me', '7', 'px', '60000')).toBe('+OK')
  expect(await client.ask('aether.claim', 'tea', 'you')).toBe('$1 7')
  expect(await client.ask('aether.loaded', 'tea', 'me', '8')).toBe('+OK')
  expect(await client.ask('get', 'tea')).toBe('$1 7')
  await circle.settled()
  await circle.cut(second, last)
  const direct = circle.client(second)
  const claimed = direct.ask('aether.claim', 'milk', 'me')
  expect(await Promise.race([claimed, sleep(500)])).toBeUndefined()
  expect(await claimed).toBe(':1')
})

test('entries that are renamed while a replica is filled reach it', async () => {
  circle = await new Circle().start('a')
  await circle.settled()
  await circle.client('a').ask('set', 'first', '1')
  const cacheOn = (name: string) => circle.members.get(name)?.caches.find('default/0')
  const cache = cacheOn('a')
  const keys = Array.from({ length: 20_000 }, (_, at) => `${at}`)
  for (const key of keys) cache?.put(span(key), span('x'.repeat(1_000)), 0, 0)
  await circle.start('b')
  while (!cacheOn('b')?.engine.count) await new Promise(setImmediate)
  for (const key of keys) cache?.rename(span(key), cache.engine.peek(span(key)), span(`new ${key}`))
  await circle.settled()
  await expect.poll(() => cacheOn('b')?.engine.count).toBe(keys.length + 1)
})
