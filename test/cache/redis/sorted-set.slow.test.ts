import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { SEED } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'
import { Place, type RawClient, requestOf } from './place.ts'

const place = new Place({ bytesMax: 256 * 1_024 ** 2 })
let client: RawClient

beforeAll(() => place.start())
beforeEach(async () => {
  client = place.client()
  await client.ask('flushall')
})
afterAll(() => place.end())

/** The words of one request, and the reply. */
async function expectReplies(...lines: (readonly [string, string])[]): Promise<void> {
  for (const [request, reply] of lines) {
    expect(await client.ask(...request.split(' ')), request).toBe(reply)
  }
}

test('scores are written as Redis writes them', async () => {
  const texts: Readonly<Record<string, string>> = {
    ...{ '1.0': '1', '-0': '0', '-0.0': '0', '1e3': '1000', '+inf': 'inf', '-Infinity': '-inf' },
    ...{ '0.1': '0.1', '3.1400': '3.14', '1e-6': '0.000001', '1e-7': '1e-7', '-2.5e-9': '-2.5e-9' },
    ...{ '1e18': '1000000000000000000', '1e20': '1e+20', '1e300': '1e+300' },
    ...{ '1152921504606846976': '1152921504606846976', '12345.678901234': '1.2345678901234e+4' },
    ...{ '1700000000.123456': '1700000000.123456' },
  }
  for (const [given, written] of Object.entries(texts)) {
    await client.ask('zadd', 'a', given, 'x')
    expect(await client.ask('zscore', 'a', 'x'), given).toBe(`$${written.length} ${written}`)
  }
})

test('RESP3 has numbers for scores, and pairs', async () => {
  await client.ask('hello', '3')
  await expectReplies(
    ['zadd a 1.5 x inf y', ':2'],
    ['zscore a x', ',1.5'],
    ['zscore a z', '_'],
    ['zincrby a 1 x', ',2.5'],
    ['zrange a 0 -1 withscores', '*2 *2 $1 x ,2.5 *2 $1 y ,inf'],
    ['zrank a y withscore', '*2 :1 ,inf'],
    ['zrank a z withscore', '_'],
  )
})

/** Letters stand for bytes. */
const bytes = (text: string) => Buffer.from(text, 'latin1')

/** As clients of the tests show it. */
function shown(parts: readonly (string | number)[]): string {
  const texts = parts.map((part) => `$${`${part}`.length} ${part} `)
  return `*${parts.length} ${texts.join('')}`.trimEnd()
}

test('does as a sorted list does, whatever comes', async () => {
  const seed = SEED
  const random = seededRandom(seed)
  const one = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)] as T
  const scores = new Map<string, number>()
  const score = (member: string) => scores.get(member) ?? 0
  const sorted = () =>
    [...scores.keys()].sort((a, b) => {
      if (score(a) !== score(b)) return score(a) < score(b) ? -1 : 1
      return a < b ? -1 : 1
    })
  const expectReply = async (request: readonly string[], reply: string) => {
    const about = `seed ${seed}: ${JSON.stringify(request)}`
    expect(await client.ask(...request.map(bytes)), about).toBe(reply)
  }
  for (let step = 0; step < 1_500; step++) {
    const member = one(MEMBERS)
    const given = random() < 0.2 ? (random() + 1) * one([-3, 3]) : one(SCORES)
    const [low, high] = [one(SCORES), one(SCORES)]
    const within = () => sorted().filter((it) => score(it) >= low && score(it) <= high)
    const draw = random()
    if (draw < 0.5) {
      const isNew = !scores.has(member)
      await expectReply(['zadd', 'a', text(given), member], `:${isNew ? 1 : 0}`)
      scores.set(member, given)
    } else if (draw < 0.65) {
      await expectReply(['zrem', 'a', member], `:${scores.delete(member) ? 1 : 0}`)
    } else if (draw < 0.7) {
      const next = sorted().slice(0, 2)
      const parts = next.flatMap((it) => [it, text(score(it))])
      await expectReply(['zpopmin', 'a', '2'], shown(parts))
      for (const each of next) scores.delete(each)
    } else if (draw < 0.72) {
      const gone = within()
      await expectReply(['zremrangebyscore', 'a', text(low), text(high)], `:${gone.length}`)
      for (const each of gone) scores.delete(each)
    }
    const rank = sorted().indexOf(member)
    await expectReply(['zrank', 'a', member], rank < 0 ? '$-1' : `:${rank}`)
    await expectReply(['zcount', 'a', text(low), text(high)], `:${within().length}`)
    const exclusive = within()
      .filter((it) => score(it) > low && score(it) < high)
      .reverse()
    const bounds = [`(${text(high)}`, `(${text(low)}`, 'limit', '1', '3']
    await expectReply(['zrevrangebyscore', 'a', ...bounds], shown(exclusive.slice(1, 4)))
    const parts = sorted().flatMap((it) => [it, text(score(it))])
    await expectReply(['zrange', 'a', '0', '-1', 'withscores'], shown(parts))
  }
})

const MEMBERS = [
  '',
  'a',
  'ab',
  'b',
  'm',
  's',
  'sa',
  '\0',
  '\0\0',
  'a\0',
  '\xff',
  '\xff\xff',
  'é',
  '-',
]
const SCORES = [-Infinity, -1e300, -2, -1.5, -1e-300, -0, 0, 1e-300, 1, 2, 2.5, 1e15, Infinity]

/** Of a number that Redis writes as JavaScript does, but for infinity. Others are between 0 and 0.001. */
const text = (score: number) => `${score}`.replace('Infinity', 'inf')

test('names are in the order of their bytes, whatever their scores are', async () => {
  await client.ask('zadd', 'a', '3', 'a', '1', bytes('b\0'), '2', 'b', '0', bytes('\xff'), '9', '')
  await expectReplies(
    ['zrangebylex a [b +', '*3 $1 b $2 b\0 $1 \xff'],
    ['zrangebylex a (b +', '*2 $2 b\0 $1 \xff'],
    ['zlexcount a - (b', ':2'],
    ['zrange a + - bylex rev limit 1 2', '*2 $2 b\0 $1 b'],
    ['zremrangebylex a [a [b', ':2'],
    ['zcard a', ':3'],
  )
})

test('other kinds are refused, and stay as they are', async () => {
  await client.ask('set', 'text', '1')
  await client.ask('zadd', 'a', '1', 'x')
  const refused = '-WRONGTYPE Operation against a key holding the wrong kind of value'
  const requests = [
    ...['zadd text 1 x', 'zincrby text 1 x', 'zrem text x', 'zscore text x', 'zcard text'],
    ...['zrange text 0 -1', 'zcount text 0 1', 'zpopmin text', 'bzpopmin text 1', 'zscan text 0'],
    ...[
      'zunion 2 a text',
      'zinterstore b 2 a text',
      'zrangestore b text 0 -1',
      'get a',
      'hget a x',
    ],
  ]
  for (const request of requests) await expectReplies([request, refused])
  await expectReplies(['get text', '$1 1'], ['exists b', ':0'])
})

test('a result takes the place of whatever was there, also of what it was made from', async () => {
  await client.ask('zadd', 'a', '1', 'x', '2', 'y')
  await client.ask('set', 'b', 'text', 'ex', '100')
  await expectReplies(
    ['zunionstore b 2 a a weights 1 10', ':2'],
    ['ttl b', ':-1'],
    ['zinterstore b 2 a b aggregate max', ':2'],
    ['zrange b 0 -1 withscores', '*4 $1 x $2 11 $1 y $2 22'],
    ['zrangestore b b 1 1', ':1'],
    ['zrange b 0 -1 withscores', '*2 $1 y $2 22'],
    ['zdiffstore b 2 b a', ':0'],
    ['exists b', ':0'],
  )
})

test('random members may come again and again, but not without end', async () => {
  await client.ask('zadd', 'a', '1', 'x'.repeat(1_000_000))
  const many = await client.ask('zrandmember', 'a', '-3')
  expect(many).toMatch(/^\*3 \$1000000 x/)
  await expectReplies(
    ['zrandmember a -100', '-ERR the requested items would exceed 64 MB'],
    ['zrandmember a -1000001', '-ERR value is out of range, it must be at least -1000000'],
  )
})

test('time and memory grow as the members do', async () => {
  const fill = async (key: string, count: number) => {
    const began = process.cpuUsage()
    for (let first = 0; first < count; first += 1_000) {
      const pairs = Array.from({ length: 1_000 }, (_, at) => {
        const number = (first + at) * 7_919
        return [`${number % 1_000_003}`, `member ${number}`]
      })
      client.send(requestOf('zadd', key, ...pairs.flat()))
      expect(await client.reply()).toBe(':1000')
    }
    const { user, system } = process.cpuUsage(began)
    const [, sizeBytes] = (await client.ask('memory', 'usage', key)).split(':')
    return { us: user + system, sizeBytes: Number(sizeBytes) }
  }
  await fill('warm', 10_000)
  const few = await fill('few', 10_000)
  const many = await fill('many', 100_000)
  expect(many.sizeBytes).toBeLessThan(10.5 * few.sizeBytes)
  // With each taking as long as there are members it would be 100 times as much.
  expect(many.us).toBeLessThan(40 * few.us)
  const middle = await client.ask('zrange', 'many', '50000', '50000')
  expect(await client.ask('zrank', 'many', middle.replace(/^\*1 \$\d+ /, ''))).toBe(':50000')
})
