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

test('elements are sorted by what other keys say, and shown by them', async () => {
  await client.ask('sadd', 's', '1', '2', '3')
  await client.ask('mset', 'w:1:x', '30', 'w:2:x', '-1e1', 'n:1', 'one')
  await client.ask('hset', 'h:2', 'name', 'two')
  const request = ['sort', 's', 'by', 'w:*:x', 'get', '#', 'get', 'n:*', 'get', 'h:*->name']
  // What has no weight weighs nothing.
  const sorted = '$1 2 $-1 $3 two $1 3 $-1 $-1 $1 1 $3 one $-1'
  expect(await client.ask(...request)).toBe(`*9 ${sorted}`)
  expect(await client.ask(...request, 'limit', '1', '1')).toBe('*3 $1 3 $-1 $-1')
  expect(await client.ask(...request, 'store', 's')).toBe(':9')
  expect(await client.ask('lrange', 's', '0', '2')).toBe('*3 $1 2 $0  $3 two')
})

test('elements that are bytes are in the order of these', async () => {
  await client.ask('rpush', 'l', Buffer.of(0xff), 'b', 'a', Buffer.of(0))
  expect(await client.ask('sort', 'l', 'alpha')).toBe('*4 $1 \0 $1 a $1 b $1 \u00ff')
  expect(await client.ask('sort', 'l', 'alpha', 'desc', 'limit', '0', '2')).toBe(
    '*2 $1 \u00ff $1 b',
  )
})

test('what cannot be sorted is refused, and nothing is stored', async () => {
  await client.ask('hset', 'h', 'a', '1')
  await client.ask('rpush', 'l', 'a')
  expect(await client.ask('sort', 'h')).toMatch(/^-WRONGTYPE/)
  expect(await client.ask('sort', 'l', 'store', 'h')).toMatch(/^-ERR One or more scores/)
  expect(await client.ask('sort_ro', 'l', 'alpha', 'store', 'h')).toBe('-ERR syntax error')
  expect(await client.ask('hget', 'h', 'a')).toBe('$1 1')
  expect(await client.ask('sort', 'none', 'store', 'h')).toBe(':0')
  expect(await client.ask('exists', 'h')).toBe(':0')
})

test('DESC reverses a list or a sorted set that BY leaves unsorted', async () => {
  await client.ask('rpush', 'l', 'b', 'c', 'a')
  await client.ask('zadd', 'z', '1', 'b', '2', 'c', '3', 'a')
  for (const key of ['l', 'z']) {
    const request = ['sort', key, 'by', 'nosort']
    expect(await client.ask(...request)).toBe('*3 $1 b $1 c $1 a')
    expect(await client.ask(...request, 'desc')).toBe('*3 $1 a $1 c $1 b')
    expect(await client.ask(...request, 'desc', 'limit', '0', '1')).toBe('*1 $1 a')
  }
})

test('a later LIMIT with a negative count replaces an earlier count', async () => {
  await client.ask('rpush', 'l', '2', '1')
  expect(await client.ask('sort', 'l', 'limit', '0', '1', 'limit', '0', '-1')).toBe('*2 $1 1 $1 2')
})

test('a set that BY leaves unsorted is alphabetical with STORE and in a script', async () => {
  await client.ask('sadd', 's', 'b', 'c', '9', 'a', '10')
  const sorted = '*5 $2 10 $1 9 $1 a $1 b $1 c'
  await client.ask('sort', 's', 'by', 'nosort', 'store', 'l')
  expect(await client.ask('lrange', 'l', '0', '-1')).toBe(sorted)
  const script = "return redis.call('sort', KEYS[1], 'by', 'nosort', ARGV[1])"
  expect(await client.ask('eval', script, '1', 's', 'asc')).toBe(sorted)
  expect(await client.ask('eval', script, '1', 's', 'desc')).toBe('*5 $1 c $1 b $1 a $1 9 $2 10')
  await client.ask('rpush', 'list', 'b', 'a')
  expect(await client.ask('eval', script, '1', 'list', 'asc')).toBe('*2 $1 b $1 a')
})
