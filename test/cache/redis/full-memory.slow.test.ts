/** What clients see when the memory is full. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Place, type RawClient, requestOf } from './place.ts'

let place: Place
let client: RawClient

beforeEach(async () => {
  place = await new Place({ bytesMax: 2 * 1_024 ** 2 }).start()
  client = place.client()
})
afterEach(() => place.end())

const KILOBYTE = 'x'.repeat(1_000)

/** Sends a request for each number at once, and resolves with the replies. */
async function askMany(count: number, request: (at: number) => string[], asker = client) {
  asker.send(Buffer.concat(Array.from({ length: count }, (_, at) => requestOf(...request(at)))))
  const replies: string[] = []
  while (replies.length < count) replies.push(await asker.reply())
  return replies
}

async function open(database: string, settings: object): Promise<RawClient> {
  const other = place.client()
  const given = JSON.stringify(settings)
  expect(await other.ask('aether.open', database, given, 'com.acme:shop', '1')).toBe('+OK')
  await other.ask('select', database)
  return other
}

/** As Spring Session, RedisLockRegistry, Redisson and ShedLock write them. */
const STATE = [
  ['hset', 'spring:session:sessions:4f1c', 'sessionAttr:cart', KILOBYTE],
  ['set', 'spring:session:sessions:expires:4f1c', '', 'ex', '1800'],
  ['sadd', 'spring:session:index:PRINCIPAL_NAME_INDEX_NAME:ann', '4f1c'],
  ['set', 'registry:order-7', '0b5a1e0e-7c52-4d0a-9d3e-52a5c4a1b9f0', 'px', '60000'],
  ['hset', 'redisson-lock', '0b5a1e0e:1', '1'],
  ['set', 'job-lock:default:report', 'ADDED:2026-01-01T00:00:00Z@host', 'nx', 'px', '60000'],
]

const FLOODS: Record<string, (at: number) => string[]> = {
  '@Cacheable': (at) => ['set', `prices::${at}`, KILOBYTE],
  'with a time to live': (at) => ['set', `prices::${at}`, KILOBYTE, 'px', '600000'],
  'with short values': (at) => ['set', `prices::${'k'.repeat(500)}${at}`, '7', 'px', '600000'],
  'with a prefix of its own': (at) => ['set', `prices:${at}`, KILOBYTE, 'px', '600000'],
}

test.each(Object.keys(FLOODS))('a full cache evicts no session and no lock: %s', async (name) => {
  for (const request of STATE) await client.ask(...request)
  await askMany(6_000, FLOODS[name])
  expect(await client.ask('info', 'stats')).toMatch(/evicted_keys:\d{4}/)
  expect(await client.ask('exists', ...STATE.map(([, key]) => key))).toBe(`:${STATE.length}`)
})

test.each([{ maxEntries: 50 }, { maxBytes: '100KB' }, { eviction: 'lfu' }])(
  'neither does a database with %j',
  async (settings) => {
    const other = await open('1', settings)
    for (const request of STATE) await other.ask(...request)
    await other.ask('set', 'sess:of-express', KILOBYTE, 'ex', '1800')
    await askMany(3_000, FLOODS['@Cacheable'], other)
    const keys = ['sess:of-express', ...STATE.map(([, key]) => key)]
    expect(await other.ask('exists', ...keys)).toBe(`:${keys.length}`)
  },
)

test('sessions stay in the largest database while another one is filled', async () => {
  await askMany(1_100, (at) => ['hset', `session:${at}`, 'cart', KILOBYTE])
  await askMany(3_000, FLOODS['@Cacheable'], await open('1', {}))
  expect(await client.ask('dbsize')).toBe(':1100')
})

test('collections that nobody reads leave room for cached values', async () => {
  await askMany(3_000, (at) => ['hset', `old:${at}`, 'field', KILOBYTE])
  await askMany(300, FLOODS['@Cacheable'])
  expect(await client.ask('keys', 'prices::*')).toMatch(/^\*300 /)
})

test('the entry that was not used for longest can be renamed', async () => {
  await askMany(3_000, (at) => ['set', `${at}`, KILOBYTE])
  const exists = await askMany(3_000, (at) => ['exists', `${at}`])
  expect(await client.ask('rename', `${exists.indexOf(':1')}`, 'k'.repeat(20_000))).toBe('+OK')
})

test('a write to a hash is whole or refused beside a cache that evicts nothing', async () => {
  const kept = await open('1', { eviction: 'none' })
  await askMany(1_100, (at) => ['set', `${at}`, KILOBYTE], kept)
  const replies = await askMany(600, (at) => ['hset', 'h', `a${at}`, KILOBYTE, `b${at}`, KILOBYTE])
  const written = replies.filter((reply) => reply === ':2').length
  expect(new Set(replies.slice(written).map((reply) => reply.slice(0, 4)))).toEqual(
    new Set(['-OOM']),
  )
  expect(await client.ask('hlen', 'h')).toBe(`:${2 * written}`)
})

test('a write for which only small gaps are free is undone', async () => {
  // Fields of the hash alternate with members of sets, whose eviction leaves small gaps.
  await askMany(42_000, (at) =>
    at % 2 ? ['sadd', `set ${at % 4}`, `${at}`.padEnd(24)] : ['hset', 'h', `${10_000 + at}`, ''],
  )
  const reply = await client.ask('hset', 'h', 'short', '', 'long', 'x'.repeat(40_000))
  expect(reply).toBe("-OOM the cache 'default/0' is out of memory")
  expect(await client.ask('hlen', 'h')).toBe(':21000')
})

test('MSET with a value that is too large stores none', async () => {
  expect(await client.ask('mset', 'a', '1', 'b', 'x'.repeat(300_000))).toMatch(/^-ERR .* larger/)
  expect(await client.ask('exists', 'a')).toBe(':0')
})
