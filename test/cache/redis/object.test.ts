import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { Place, type RawClient } from './place.ts'

const place = new Place()
let client: RawClient

beforeAll(() => place.start())
beforeEach(async () => {
  client = place.client()
  await client.ask('flushall')
})
afterAll(() => place.end())

const SMALL = Array.from({ length: 100 }, (_, at) => `m${at}`)
const MANY = Array.from({ length: 600 }, (_, at) => `${at}`)
const LONG = 'x'.repeat(65)

test.each([
  ['int', 'set', ['-12']],
  ['embstr', 'set', ['012']],
  ['raw', 'set', [LONG]],
  ['intset', 'sadd', ['1', '-5', `${2n ** 63n - 1n}`]],
  ['listpack', 'sadd', ['1', 'a']],
  ['hashtable', 'sadd', [LONG]],
  ['hashtable', 'sadd', [...SMALL, ...MANY]],
  ['hashtable', 'sadd', MANY],
  ['listpack', 'hset', SMALL],
  ['hashtable', 'hset', ['a', LONG]],
  ['listpack', 'rpush', SMALL],
  ['quicklist', 'rpush', Array.from({ length: 150 }, () => LONG)],
])('Redis would keep it as %s: %s', async (encoding, command, args) => {
  await client.ask(command, 'a', ...args)
  expect(await client.ask('object', 'encoding', 'a')).toBe(`$${encoding.length} ${encoding}`)
})

test('nothing is told of a key without a value, or of how it is used', async () => {
  expect(await client.ask('object', 'encoding', 'a')).toBe('$-1')
  await client.ask('set', 'a', '1')
  expect(await client.ask('object', 'refcount', 'a')).toBe(':1')
  expect(await client.ask('object', 'freq', 'a')).toMatch(/^-ERR .* are not tracked/)
  expect(await client.ask('object', 'size', 'a')).toMatch(/^-ERR unknown subcommand 'size'/)
  expect(await client.ask('object', 'encoding')).toBe('-ERR syntax error')
  expect(await client.ask('object', 'help')).toContain('+ENCODING')
})
