import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { Place, type RawClient, requestOf } from './place.ts'

const place = new Place()
let client: RawClient

beforeAll(() => place.start())
beforeEach(async () => {
  client = place.client()
  await client.ask('flushall')
})
afterAll(() => place.end())

/** The strings in a reply without line ends of their own. */
function textsIn(reply: string): readonly string[] {
  return [...reply.matchAll(/\$\d+ (\S+)/g)].map(([, text = '']) => text)
}

test('members are bytes, and come in their order', async () => {
  const bytes = Array.from({ length: 256 }, (_, at) => Buffer.of(at))
  expect(await client.ask('sadd', 's', ...bytes, Buffer.alloc(0), Buffer.of(0))).toBe(':257')
  for (const byte of bytes) expect(await client.ask('sismember', 's', byte)).toBe(':1')
  expect(await client.ask('sismember', 's', Buffer.of(0, 0))).toBe(':0')
  client.send(requestOf('smembers', 's'))
  const all = [Buffer.alloc(0), ...bytes].map((it) => `$${it.length} ${it.toString('latin1')}`)
  expect(await client.reply()).toBe(`*257 ${all.join(' ')}`)
  expect(await client.ask('sunion', 's', 's')).toMatch(/^\*257 /)
  expect(await client.ask('spop', 's', '300')).toMatch(/^\*257 /)
})

test.each([
  ...['sadd a 1', 'srem a 1', 'smembers a', 'spop a', 'scard a', 'srandmember a -5', 'sscan a 0'],
  ...['smove a s 1', 'smove s a 1', 'sintercard 2 s a', 'sunionstore b s a'],
])('what is no set is refused: %s', async (request) => {
  await client.ask('set', 'a', '1')
  await client.ask('sadd', 's', '1')
  expect(await client.ask(...request.split(' '))).toMatch(/^-WRONGTYPE/)
  expect(await client.ask('get', 'a')).toBe('$1 1')
  expect(await client.ask('smembers', 's')).toBe('*1 $1 1')
  expect(await client.ask('exists', 'b')).toBe(':0')
})

test('RESP3 has sets', async () => {
  await client.ask('hello', '3')
  await client.ask('sadd', 's', 'b', 'a')
  expect(await client.ask('smembers', 's')).toBe('~2 $1 a $1 b')
  expect(await client.ask('sinter', 's', 's')).toBe('~2 $1 a $1 b')
  expect(await client.ask('srandmember', 's', '2')).toMatch(/^\*2 /)
  expect(await client.ask('spop', 's', '2')).toMatch(/^~2 /)
  expect(await client.ask('smembers', 's')).toBe('~0')
  expect(await client.ask('spop', 's')).toBe('_')
})

test('a set goes with its last member, and its expiry with it', async () => {
  for (const end of [
    ['srem', 's', 'a', 'b'],
    ['spop', 's', '2'],
    ['sinterstore', 's', 's', 'none'],
  ]) {
    await client.ask('sadd', 's', 'a', 'b')
    await client.ask('expire', 's', '10')
    await client.ask(...end)
    expect(await client.ask('exists', 's')).toBe(':0')
    await client.ask('sadd', 's', 'a')
    expect(await client.ask('ttl', 's')).toBe(':-1')
  }
  expect(await client.ask('smove', 's', 't', 'a')).toBe(':1')
  expect(await client.ask('exists', 's', 't')).toBe(':1')
})

test('a combination may replace one of its sets, or what is no set', async () => {
  await client.ask('sadd', 'a', '1', '2', '3')
  await client.ask('sadd', 'b', '2', '3', '4')
  await client.ask('set', 'c', 'text', 'ex', '10')
  expect(await client.ask('sdiffstore', 'c', 'a', 'b')).toBe(':1')
  expect(await client.ask('ttl', 'c')).toBe(':-1')
  expect(await client.ask('sinterstore', 'a', 'a', 'b')).toBe(':2')
  expect(await client.ask('smembers', 'a')).toBe('*2 $1 2 $1 3')
  expect(await client.ask('sunionstore', 'b', 'a', 'b', 'c')).toBe(':4')
  expect(await client.ask('smembers', 'b')).toBe('*4 $1 1 $1 2 $1 3 $1 4')
})

test('replies that would never end are refused', async () => {
  await client.ask('sadd', 's', 'x'.repeat(100_000))
  expect(await client.ask('srandmember', 's', `-${2 ** 62}`)).toMatch(/^-ERR value is out of range/)
  expect(await client.ask('srandmember', 's', '-900000')).toMatch(/^-ERR the requested items/)
  expect(await client.ask('scard', 's')).toBe(':1')
})

test('a set of 100,000 members takes no more for each than a small one', async () => {
  const size = async (key: string) => Number((await client.ask('memory', 'usage', key)).slice(1))
  const add = async (from: number, to: number) => {
    for (let at = from; at < to; at += 1_000) {
      const members = Array.from({ length: 1_000 }, (_, it) => `${1_000_000 + at + it}`)
      expect(await client.ask('sadd', 's', ...members)).toBe(':1000')
    }
  }
  await add(0, 1_000)
  const smallBytes = await size('s')
  await add(1_000, 100_000)
  expect(await client.ask('scard', 's')).toBe(':100000')
  expect(await size('s')).toBeLessThan(smallBytes * 101)
  const popped = textsIn(await client.ask('spop', 's', '60000'))
  expect(new Set(popped).size).toBe(60_000)
  expect(await client.ask('scard', 's')).toBe(':40000')
})

test('a scan shows each member that stays, while others come and go', async () => {
  const members = Array.from({ length: 2_000 }, (_, at) => `m${at}`)
  await client.ask('sadd', 's', ...members)
  const seen = new Set<string>()
  let cursor = '0'
  do {
    const reply = textsIn(await client.ask('sscan', 's', cursor, 'count', '100'))
    cursor = reply[0] ?? '0'
    for (const member of reply.slice(1)) seen.add(member)
    await client.ask('srem', 's', ...members.splice(0, 5))
    await client.ask('sadd', 's', `new${cursor}`)
  } while (cursor !== '0')
  expect(members.filter((member) => !seen.has(member))).toEqual([])
})

test('what one key may have is bounded, and others are evicted for it', async () => {
  const small = await new Place({ bytesMax: 4 * 1_024 ** 2 }).start()
  const user = small.client()
  for (let at = 0; at < 20; at++) await user.ask('set', `old${at}`, 'x'.repeat(100_000))
  let added = 0
  let reply = ''
  for (; added < 10_000 && !reply.startsWith('-'); added++) {
    reply = await user.ask('sadd', 's', `${added}`.padStart(1_000, '0'))
  }
  expect(reply).toMatch(/^-OOM/)
  expect(await user.ask('scard', 's')).toBe(`:${added - 1}`)
  await user.ask('spop', 's', '200')
  expect(await user.ask('sunionstore', 's', 's')).toBe(`:${added - 201}`)
  expect(await user.ask('exists', 'old0')).toBe(':0')
  await small.end()
})
