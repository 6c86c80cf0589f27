import { afterEach, beforeEach, expect, test } from 'vitest'
import { Place, type RawClient, requestOf } from '../place.ts'

let place: Place
let client: RawClient

beforeEach(async () => {
  place = await new Place().start()
  client = place.client()
})
afterEach(() => place.end())

/** Resolves when so many requests wait. */
async function waiting(count: number): Promise<void> {
  const wanted = new RegExp(`blocked_clients:${count}$`)
  while (!client.socket.destroyed && !wanted.test(await client.ask('info', 'clients'))) {
    await new Promise(setImmediate)
  }
}

/** One more client, which waits with this request. */
async function waiter(count: number, ...request: string[]): Promise<RawClient> {
  const next = place.client()
  next.send(requestOf(...request))
  await waiting(count)
  return next
}

test('who has waited for longest gets the first member', async () => {
  const first = await waiter(1, 'bzpopmin', 'a', '0')
  const second = await waiter(2, 'bzpopmin', 'b', 'a', '0')
  const third = await waiter(3, 'bzpopmax', 'a', '0')
  expect(await client.ask('zadd', 'a', '1', 'x', '2', 'y', '3', 'z', '4', 'rest')).toBe(':4')
  expect(await first.reply()).toBe('*3 $1 a $1 x $1 1')
  expect(await second.reply()).toBe('*3 $1 a $1 y $1 2')
  expect(await third.reply()).toBe('*3 $1 a $4 rest $1 4')
  expect(await client.ask('zrange', 'a', '0', '-1')).toBe('*1 $1 z')
  await waiting(0)
})

test('others that wait come before what somebody wants next', async () => {
  const first = place.client()
  first.send(Buffer.concat([requestOf('bzpopmin', 'a', '0'), requestOf('zpopmin', 'a', '5')]))
  await waiting(1)
  const second = await waiter(2, 'bzpopmin', 'a', '0')
  await client.ask('zadd', 'a', '1', 'x', '2', 'y', '3', 'z')
  expect(await first.reply()).toBe('*3 $1 a $1 x $1 1')
  expect(await second.reply()).toBe('*3 $1 a $1 y $1 2')
  expect(await first.reply()).toBe('*2 $1 z $1 3')
})

test('a request gives up when its time is over, and those behind it are answered', async () => {
  const other = place.client()
  const requests = [requestOf('bzpopmin', 'a', '0.05'), requestOf('ping'), requestOf('zcard', 'a')]
  other.send(Buffer.concat(requests))
  expect(await other.reply()).toBe('*-1')
  expect(await other.reply()).toBe('+PONG')
  expect(await other.reply()).toBe(':0')
  await waiting(0)
})

test('requests behind one that waits are answered after it, in order', async () => {
  const other = await waiter(1, 'bzpopmin', 'a', '0')
  for (let at = 0; at < 3; at++) {
    other.send(requestOf('zadd', 'b', `${at}`, `${at}`))
    other.send(requestOf('bzpopmin', 'b', '0'))
  }
  expect(await client.ask('exists', 'b')).toBe(':0')
  await client.ask('zadd', 'a', '1', 'x')
  expect(await other.reply()).toBe('*3 $1 a $1 x $1 1')
  for (let at = 0; at < 3; at++) {
    expect(await other.reply()).toBe(':1')
    expect(await other.reply()).toBe(`*3 $1 b $1 ${at} $1 ${at}`)
  }
})

test.each([0, 3])(
  'a client that leaves while it waits takes nothing, with %i requests more',
  async (more) => {
    const first = await waiter(1, 'bzpopmin', 'a', '0')
    const second = await waiter(2, 'bzpopmin', 'a', '0')
    for (let left = more; left > 0; left--) {
      first.send(requestOf('ping'))
      await waiting(2)
    }
    first.socket.end()
    await waiting(1)
    await client.ask('zadd', 'a', '1', 'x')
    expect(await second.reply()).toBe('*3 $1 a $1 x $1 1')
  },
)

test('clients that have just been cut off do not keep others from their members', async () => {
  const first = await waiter(1, 'bzpopmin', 'a', '0')
  const second = await waiter(2, 'bzpopmin', 'a', '0')
  first.socket.resetAndDestroy()
  client.send(requestOf('zadd', 'a', '1', 'x'))
  expect(await second.reply()).toBe('*3 $1 a $1 x $1 1')
})

test('nothing waits in a transaction or a script', async () => {
  await client.ask('multi')
  await client.ask('bzpopmin', 'a', '0')
  await client.ask('zadd', 'a', '1', 'x')
  await client.ask('bzpopmax', 'a', '0')
  await client.ask('bzmpop', '0', '1', 'a', 'min')
  expect(await client.ask('exec')).toBe('*4 *-1 :1 *3 $1 a $1 x $1 1 *-1')
  expect(await client.ask('eval', "return redis.call('bzpopmin', KEYS[1], 0)", '1', 'a')).toBe(
    '$-1',
  )
  const other = await waiter(1, 'bzpopmin', 'a', '0')
  await client.ask('zadd', 'a', '1', 'x')
  expect(await other.reply()).toBe('*3 $1 a $1 x $1 1')
})

test('what comes and goes in one transaction wakes nobody for good', async () => {
  const other = await waiter(1, 'bzpopmin', 'a', '0')
  await client.ask('multi')
  await client.ask('zadd', 'a', '1', 'x')
  await client.ask('zpopmin', 'a')
  expect(await client.ask('exec')).toBe('*2 :1 *2 $1 x $1 1')
  await client.ask('set', 'a', 'text')
  await client.ask('del', 'a')
  await waiting(1)
  await client.ask('zadd', 'a', '2', 'y')
  expect(await other.reply()).toBe('*3 $1 a $1 y $1 2')
})

test('requests that look alike and are not are tried on their own', async () => {
  const other = await waiter(1, 'bzpopmin', 'a', 'b', '0')
  const spaced = await waiter(2, 'bzpopmin', 'a b', '0')
  await client.ask('multi')
  await client.ask('zadd', 'a', '1', 'x')
  await client.ask('zadd', 'a b', '1', 'y')
  await client.ask('del', 'a')
  await client.ask('exec')
  expect(await spaced.reply()).toBe('*3 $3 a b $1 y $1 1')
  await client.ask('zadd', 'b', '1', 'z')
  expect(await other.reply()).toBe('*3 $1 b $1 z $1 1')
})

test('a renamed and a copied key are there for those who wait', async () => {
  const first = await waiter(1, 'bzpopmin', 'a', '0')
  await client.ask('zadd', 'b', '1', 'x')
  await client.ask('rename', 'b', 'a')
  expect(await first.reply()).toBe('*3 $1 a $1 x $1 1')
  const second = await waiter(1, 'bzpopmin', 'a', '0')
  await client.ask('zadd', 'b', '1', 'y')
  await client.ask('copy', 'b', 'a')
  expect(await second.reply()).toBe('*3 $1 a $1 y $1 1')
})
