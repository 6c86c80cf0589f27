import { afterEach, beforeEach, expect, test } from 'vitest'
import { SEED } from '../../../support/fixture/seed.ts'
import { seededRandom } from '../../../support/twin/random.ts'
import { Place, type RawClient, requestOf } from '../place.ts'

let place: Place
let client: RawClient

beforeEach(async () => {
  place = await new Place({ isTimeReal: true }).start()
  client = place.client()
})
afterEach(() => place.end())

test('a list does what an array does', async () => {
  const seed = SEED
  const random = seededRandom(seed)
  const below = (most: number) => Math.floor(random() * most)
  const model: string[] = []
  for (let step = 0; step < 3_000; step++) {
    const element = `${below(50)}`
    const at = below(model.length + 1)
    const actions: (() => [string[], unknown])[] = [
      () => [['lpush', 'a', element], model.unshift(element)],
      () => [['rpush', 'a', element], model.push(element)],
      () => [['lpop', 'a'], model.shift()],
      () => [['rpop', 'a'], model.pop()],
      () => {
        const pivot = model.indexOf(element)
        if (pivot >= 0) model.splice(pivot, 0, 'new')
        const reply = pivot >= 0 ? model.length : model.length && -1
        return [['linsert', 'a', 'before', element, 'new'], reply]
      },
      () => {
        const isThere = at < model.length
        if (isThere) model[at] = element
        return [['lset', 'a', `${at}`, element], isThere ? 'OK' : undefined]
      },
      () => {
        const found = model.lastIndexOf(element)
        if (found >= 0) model.splice(found, 1)
        return [['lrem', 'a', '-1', element], found >= 0 ? 1 : 0]
      },
    ]
    const [request, expected] = actions[below(actions.length)]?.() ?? [[], 0]
    const reply = await client.ask(...request)
    const text =
      expected === undefined ? /^(\$-1|-ERR.*)$/ : new RegExp(`^(:|\\+|\\$\\d+ )${expected}$`)
    expect(reply, `seed ${seed}: ${request}`).toMatch(text)
    if (step % 50 !== 0) continue
    const all = await client.ask('lrange', 'a', '0', '-1')
    expect(all, `seed ${seed}`).toBe(
      [`*${model.length}`, ...model.map((it) => `$${it.length} ${it}`)].join(' '),
    )
  }
})

test('elements can be put between the same two without end', async () => {
  await client.ask('rpush', 'a', 'first', 'last')
  for (let at = 0; at < 2_000; at++) await client.ask('linsert', 'a', 'before', 'last', `${at}`)
  expect(await client.ask('lindex', 'a', '-2')).toBe('$4 1999')
  expect(await client.ask('lindex', 'a', '1')).toBe('$1 0')
  expect(await client.ask('llen', 'a')).toBe(':2002')
  expect(Number((await client.ask('memory', 'usage', 'a')).slice(1))).toBeLessThan(250_000)
})

/** Resolves when so many clients wait. */
function blocked(count: number): Promise<void> {
  return expect.poll(() => client.ask('info', 'clients')).toContain(`blocked_clients:${count}`)
}

test('who has waited for longest gets the next element', async () => {
  const waiting = [place.client(), place.client(), place.client()]
  for (const [at, one] of waiting.entries()) {
    one.send(requestOf('blpop', 'other', 'a', '0'))
    // Behind it in the same connection.
    one.send(requestOf('ping'))
    await blocked(at + 1)
  }
  expect(await client.ask('rpush', 'a', '1', '2')).toBe(':2')
  expect(await waiting[0]?.reply()).toBe('*2 $1 a $1 1')
  expect(await waiting[0]?.reply()).toBe('+PONG')
  expect(await waiting[1]?.reply()).toBe('*2 $1 a $1 2')
  expect(await client.ask('llen', 'a')).toBe(':0')
  waiting[2]?.socket.destroy()
  await blocked(0)
  expect(await client.ask('rpush', 'a', '3')).toBe(':1')
  expect(await client.ask('llen', 'a')).toBe(':1')
})

test('nobody waits longer than asked for, in a transaction or in a script', async () => {
  expect(await client.ask('blpop', 'a', '0.05')).toBe('*-1')
  expect(await client.ask('blmove', 'a', 'b', 'left', 'right', '0.05')).toBe('$-1')
  expect(await client.ask('blpop', 'a', '-1')).toBe('-ERR timeout is negative')
  await client.ask('multi')
  await client.ask('blpop', 'a', '0')
  expect(await client.ask('exec')).toBe('*1 *-1')
  const script = "return redis.call('blpop', KEYS[1], 0)"
  expect(await client.ask('eval', script, '1', 'a')).toBe('$-1')
})

test('elements go on from list to list', async () => {
  const [first, second] = [place.client(), place.client()]
  first.send(requestOf('blmove', 'a', 'b', 'left', 'right', '0'))
  second.send(requestOf('brpoplpush', 'b', 'c', '0'))
  await blocked(2)
  await client.ask('multi')
  await client.ask('lpush', 'a', 'gone')
  await client.ask('del', 'a')
  await client.ask('set', 'a', 'text')
  await client.ask('exec')
  await client.ask('del', 'a')
  await client.ask('lpush', 'a', 'x')
  expect(await first.reply()).toBe('$1 x')
  expect(await second.reply()).toBe('$1 x')
  expect(await client.ask('lrange', 'c', '0', '-1')).toBe('*1 $1 x')
  expect(await client.ask('exists', 'a', 'b')).toBe(':0')
  expect(await client.ask('lpush', 'd', '1', '2', '3')).toBe(':3')
  expect(await client.ask('rpoplpush', 'd', 'd')).toBe('$1 1')
  expect(await client.ask('lrange', 'd', '0', '-1')).toBe('*3 $1 1 $1 3 $1 2')
})

test('a list of 100,000 elements is read, renamed and trimmed', async () => {
  const elements = Array.from({ length: 100 }, (_, at) => `${at}`.padStart(20, 'x'))
  for (let round = 0; round < 1_000; round++) await client.ask('rpush', 'a', ...elements)
  expect(await client.ask('lindex', 'a', '50000')).toBe(`$20 ${elements[0]}`)
  expect(await client.ask('rename', 'a', 'b')).toBe('+OK')
  expect(await client.ask('ltrim', 'b', '-2', '-1')).toBe('+OK')
  expect(await client.ask('lrange', 'b', '0', '-1')).toBe(
    `*2 $20 ${elements[98]} $20 ${elements[99]}`,
  )
})
