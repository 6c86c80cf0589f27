import { afterAll, beforeAll, expect, test } from 'vitest'
import { Place, type RawClient } from './place.ts'

const place = new Place()
let client: RawClient

beforeAll(async () => {
  await place.start()
  client = place.client()
  await client.ask('hset', 'hash', 'a', '1', 'novalues', '2')
  await client.ask('sadd', 'set', 'novalues')
  await client.ask('zadd', 'sorted', '1', 'novalues')
})
afterAll(() => place.end())

const HSCAN_ONLY = '-ERR NOVALUES option can only be used in HSCAN'

test.each([
  ['hscan hash 0 MATCH novalues', '*2 $1 0 *2 $8 novalues $1 2'],
  ['hscan hash 0 MATCH novalues NOVALUES', '*2 $1 0 *1 $8 novalues'],
  ['hscan hash 0 NOVALUES MATCH a', '*2 $1 0 *1 $1 a'],
  ['sscan set 0 MATCH novalues', '*2 $1 0 *1 $8 novalues'],
  ['sscan set 0 NOVALUES', HSCAN_ONLY],
  ['zscan sorted 0 COUNT 5 NOVALUES', HSCAN_ONLY],
])('%s returns %s', async (request, reply) => {
  expect(await client.ask(...request.split(' '))).toBe(reply)
})
