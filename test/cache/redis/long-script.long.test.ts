/** A script runs to its end, or is stopped at a limit and undone. */
import { Queue } from 'bullmq'
import * as fc from 'fast-check'
import { afterEach, expect, test } from 'vitest'
import { collectGarbage, SCRIPT_LIMITS } from '../../../src/cache/script-guard.driver.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { Place, type PlaceOptions, type RawClient } from './place.ts'

let place: Place
afterEach(() => place.end())

async function start(options: PlaceOptions): Promise<RawClient> {
  // What earlier tests have left would be taken for what the process needs at rest.
  if (options.scriptLimits?.memoryBytes < SCRIPT_LIMITS.memoryBytes) collectGarbage()
  place = await new Place(options).start()
  return place.client()
}

/** Everything in the databases 0 and 1. */
const DUMP = `
  local all = {}
  local reads = { string = { 'get' }, hash = { 'hgetall' }, set = { 'smembers' },
    list = { 'lrange', 0, -1 }, zset = { 'zrange', 0, -1, 'withscores' }, stream = { 'xrange', '-', '+' } }
  for database = 0, 1 do
    redis.call('select', database)
    local keys = redis.call('keys', '*')
    table.sort(keys)
    for _, key in ipairs(keys) do
      local read = reads[redis.call('type', key).ok]
      local value = redis.call(read[1], key, unpack(read, 2))
      all[#all + 1] = { database, key, redis.call('pttl', key), value }
    end
  end
  return all`

test('BullMQ drains a long queue', async () => {
  const jobs = rounds(100_000, 200_000)
  const client = await start({ bytesMax: 512 * 1_024 ** 2, scriptLimits: SCRIPT_LIMITS })
  await client.ask('aether.open', '0', '{"eviction":"none"}', 'com.acme:shop', '1')
  const fill = `for id = 1, ARGV[1] do
    redis.call('hset', 'bull:mail:' .. id, 'data', '{}') redis.call('lpush', 'bull:mail:wait', id) end`
  expect(await client.ask('eval', fill, '0', `${jobs}`)).toBe('$-1')
  const queue = new Queue('mail', { connection: { host: '127.0.0.1', port: place.port } })
  try {
    await queue.drain()
  } finally {
    await queue.close()
  }
  expect(await client.ask('keys', 'bull:mail:*')).toBe('*1 $14 bull:mail:meta')
})

test('garbage does not count as memory of a script', async () => {
  const client = await start({ scriptLimits: { ...SCRIPT_LIMITS, memoryBytes: 30 * 1_024 ** 2 } })
  const source = `local text = ('x'):rep(1e6) redis.call('set', 'text', text)
    for i = 1, 250 do text = redis.call('get', 'text') end return #text`
  expect(await client.ask('eval', source, '0')).toBe(':1000000')
})

test.each([
  ['while true do end', 'limit'],
  ["while true do pcall(redis.call, 'keys', '*') end", 'limit'],
  ["local s = 'x' while true do s = s .. s end", 'string'],
  ['local function f() return 1 + f() end f()', 'stack overflow'],
  ["redis.call('set', ('k'):rep(40000), 1)", "cache '"],
  ["redis.call('rename', 'a', ('k'):rep(40000))", 'rename'],
  ["redis.call('copy', 'a', ('k'):rep(40000))", 'OOM'],
  ["redis.call('setrange', 'a', 2^29, 'x')", 'exceeds maximum allowed size'],
  ["error(redis.pcall('set', ('k'):rep(40000), 1))", "cache '"],
  ["while true do redis.call('rpush', 'list', ('x'):rep(1e5)) end", 'OOM'],
])('a script is undone with its messages when it is stopped: %s', async (end, error) => {
  const cpuMs = error === 'limit' ? 50 : SCRIPT_LIMITS.cpuMs
  const client = await start({
    bytesMax: 4 * 1_024 ** 2,
    scriptLimits: { ...SCRIPT_LIMITS, cpuMs },
  })
  await client.ask('mset', 'a', '1', 'b', '2')
  const listener = place.client()
  await listener.ask('psubscribe', '*')
  const writes = "redis.call('incr', 'a') redis.call('del', 'b') redis.call('publish', 'news', 1)"
  const reply = await client.ask('eval', `${writes} ${end}`, '0')
  expect(reply).toContain(error)
  expect(reply).toContain('undone')
  expect(await client.ask('mget', 'a', 'b', 'list')).toBe('*3 $1 1 $1 2 $-1')
  await client.ask('publish', 'news', 'first')
  expect(await listener.reply()).toContain('first')
})

test("a script's own error keeps its writes, whatever its text", async () => {
  const client = await start({})
  await client.ask('eval', "redis.call('set', 'a', 1) error({ err = 'OOM in the warehouse' })", '0')
  expect(await client.ask('exists', 'a')).toBe(':1')
})

test('a script that keeps too much is stopped and undone', async () => {
  const client = await start({ scriptLimits: { ...SCRIPT_LIMITS, memoryBytes: 20 * 1_024 ** 2 } })
  const source = "redis.call('set', 'a', 1) local t = {} while true do t[#t + 1] = {} end"
  expect(await client.ask('eval', source, '0')).toContain(' 20 MB')
  expect(await client.ask('exists', 'a')).toBe(':0')
})

test('a script is undone when the reply to one of its commands is too large', async () => {
  const client = await start({ scriptLimits: { ...SCRIPT_LIMITS, memoryBytes: 1_024 ** 3 } })
  const source = `redis.call('set', 'a', ('x'):rep(1e6))
    local keys = {} for i = 1, 200 do keys[i] = 'a' end
    redis.call('mget', unpack(keys))`
  expect(await client.ask('eval', source, '0')).toMatch(/ 128 MB.*undone/)
  expect(await client.ask('exists', 'a')).toBe(':0')
})

test('the writes before an error of the script itself stay, as in Redis', async () => {
  const client = await start({})
  expect(await client.ask('eval', "redis.call('set', 'a', 1) error('no')", '0')).toMatch(/^-ERR/)
  expect(await client.ask('get', 'a')).toBe('$1 1')
})

const STOP = "local s = ('x'):rep(1e9)"

test('what a stopped script has evicted comes back', async () => {
  const client = await start({})
  await client.ask('aether.open', '0', '{"maxEntries":20}', 'com.acme:shop', '1')
  await client.ask('eval', "for i = 1, 20 do redis.call('set', i, i) end", '0')
  const before = await client.ask('eval', DUMP, '0')
  await client.ask('eval', `for i = 15, 100 do redis.call('set', i, 'new') end ${STOP}`, '0')
  expect(await client.ask('eval', DUMP, '0')).toBe(before)
})

test('whatever a stopped script has done is undone', async () => {
  const client = await start({ scriptLimits: SCRIPT_LIMITS })
  const commands =
    `set K V|set K V px 500|append K V|del K K|expire K 9|persist K|rename K K|move K 1
    |copy K K replace|hset K V V V V|hdel K V|rpush K V V|lpop K|linsert K before V V|ltrim K 1 2
    |sadd K V V|srem K V|sunionstore K K K|zadd K V V|zpopmin K|zunionstore K 2 K K|xadd K * V V
    |xtrim K maxlen 1|select 1|select 0|flushdb|flushall`.split(/\s*\|/)
  const wordsOf = (command: string) =>
    command.split(' ').map((word) => {
      if (word === 'K') return fc.constantFrom('a', 'b', 'c', 'd')
      return word === 'V' ? fc.constantFrom('1', '2', '3') : fc.constant(word)
    })
  const call = fc
    .oneof(...commands.map((command) => fc.tuple(...wordsOf(command))))
    .map((words) => `redis.pcall('${words.join("', '")}')`)
  const script = fc.array(call, { maxLength: 25, size: 'max' }).map((calls) => calls.join('\n'))
  const property = fc.property(script, script, async (kept, undone) => {
    await client.ask('flushall')
    await client.ask('eval', kept, '0')
    const before = await client.ask('eval', DUMP, '0')
    expect(before).toMatch(/^\*/)
    expect(await client.ask('eval', `${undone} ${STOP}`, '0')).toContain('string')
    expect(await client.ask('eval', DUMP, '0')).toBe(before)
  })
  await fc.assert(property, { numRuns: rounds(150, 3_000) })
})
