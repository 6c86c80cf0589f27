import { afterEach, beforeEach, expect, test } from 'vitest'
import { SEED } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'
import { Place, type RawClient, requestOf } from './place.ts'

let place: Place
let client: RawClient

beforeEach(async () => {
  place = await new Place({ isTimeReal: true }).start()
  client = place.client()
})
afterEach(() => place.end())

/** The ids in a reply, wherever they are. */
function idsIn(reply: string): readonly string[] {
  return reply.match(/\b\d+-\d+\b/g) ?? []
}

/** A fact of XINFO. */
function factIn(reply: string, name: string): string | undefined {
  return new RegExp(` ${name} (?:\\$\\d+ )?(\\S+)`).exec(reply)?.[1]
}

/** Resolves when so many clients wait for a key. */
async function waiting(count: number): Promise<void> {
  const clients = () => client.ask('info', 'clients')
  await expect.poll(clients, { interval: 5 }).toMatch(new RegExp(`blocked_clients:${count}\\b`))
}

test('fields and values are bytes of any length', async () => {
  const all = Buffer.from(Array.from({ length: 256 }, (_, at) => at))
  const long = Buffer.alloc(70_000, 'x')
  await client.ask('xadd', 's', '1-1', all, '', '', long)
  const [field, value] = [all, long].map((it) => it.toString('latin1').replaceAll('\r\n', ' '))
  expect(await client.ask('xrange', 's', '-', '+')).toBe(
    `*1 *2 $3 1-1 *4 $256 ${field} $0  $0  $70000 ${value}`,
  )
})

test('every command refuses what is no stream', async () => {
  await client.ask('set', 's', 'text')
  const requests = [
    ...[
      'xadd s * a 1',
      'xlen s',
      'xrange s - +',
      'xrevrange s + -',
      'xdel s 1',
      'xtrim s maxlen 1',
    ],
    ...['xsetid s 1', 'xread streams s 0', 'xreadgroup group g c streams s >', 'xack s g 1'],
    ...['xgroup create s g $ mkstream', 'xgroup destroy s g', 'xpending s g', 'xpending s g - + 1'],
    ...['xclaim s g c 0 1', 'xautoclaim s g c 0 0', 'xinfo stream s', 'xinfo groups s'],
  ]
  for (const request of requests) {
    expect(await client.ask(...request.split(' ')), request).toMatch(/^-WRONGTYPE /)
  }
  await client.ask('xadd', 't', '1', 'a', '1')
  expect(await client.ask('get', 't')).toMatch(/^-WRONGTYPE /)
  expect(await client.ask('type', 't')).toBe('+stream')
})

test('RESP3 has maps of streams', async () => {
  await client.ask('xadd', 's', '1', 'a', '1')
  const entries = '*1 *2 $3 1-0 *2 $1 a $1 1'
  expect(await client.ask('xread', 'streams', 's', '0')).toBe(`*1 *2 $1 s ${entries}`)
  await client.ask('hello', '3')
  expect(await client.ask('xread', 'streams', 's', '0')).toBe(`%1 $1 s ${entries}`)
  expect(await client.ask('xread', 'streams', 's', '1')).toBe('_')
})

test('a copy has all groups, consumers and what is pending', async () => {
  for (let at = 1; at < 6; at++) await client.ask('xadd', 's', `${at}`, 'a', '1')
  await client.ask('xgroup', 'create', 's', 'g', '0')
  await client.ask('xreadgroup', 'group', 'g', 'c', 'count', '3', 'streams', 's', '>')
  await client.ask('xdel', 's', '2')
  expect(await client.ask('copy', 's', 't')).toBe(':1')
  const info = await client.ask('xinfo', 'stream', 's', 'full')
  expect(factIn(info, 'pel-count')).toBe(':3')
  expect(await client.ask('xinfo', 'stream', 't', 'full')).toBe(info)
})

test('who reads without a group gets everything that comes, who shares a group gets a part', async () => {
  await client.ask('xgroup', 'create', 's', 'g', '$', 'mkstream')
  const readers = [place.client(), place.client()]
  const workers = [place.client(), place.client()]
  for (const reader of readers) reader.send(requestOf('xread', 'block', '0', 'streams', 's', '$'))
  for (const [at, worker] of workers.entries()) {
    worker.send(requestOf('xreadgroup', 'group', 'g', `${at}`, 'block', '0', 'streams', 's', '>'))
    await waiting(3 + at)
  }
  await client.ask('xadd', 's', '1', 'a', '1')
  await client.ask('xadd', 's', '2', 'a', '2')
  for (const reader of readers) expect(idsIn(await reader.reply())).toEqual(['1-0'])
  expect(idsIn((await workers[0]?.reply()) ?? '')).toEqual(['1-0'])
  expect(idsIn((await workers[1]?.reply()) ?? '')).toEqual(['2-0'])
  await waiting(0)
})

test('who waits for a group hears that it is gone', async () => {
  const worker = place.client()
  for (const end of ['xgroup destroy s g', 'del s', 'flushall', 'set s text']) {
    await client.ask('del', 's')
    await client.ask('xgroup', 'create', 's', 'g', '$', 'mkstream')
    worker.send(requestOf('xreadgroup', 'group', 'g', 'c', 'block', '0', 'streams', 's', '>'))
    await waiting(1)
    await client.ask(...end.split(' '))
    expect(await worker.reply(), end).toMatch(end.startsWith('set') ? /^-WRONGTYPE / : /^-NOGROUP /)
  }
})

test('nobody waits longer than asked for, in a transaction or in a script', async () => {
  await client.ask('xgroup', 'create', 's', 'g', '$', 'mkstream')
  expect(await client.ask('xread', 'block', '20', 'streams', 's', '$')).toBe('*-1')
  const read = ['xreadgroup', 'group', 'g', 'c', 'block', '0', 'streams', 's', '>']
  await client.ask('multi')
  await client.ask(...read)
  expect(await client.ask('exec')).toBe('*1 *-1')
  const script = "return redis.call('xread', 'block', '0', 'streams', KEYS[1], '$')"
  expect(await client.ask('eval', script, '1', 's')).toBe('$-1')
})

test('a group loses nothing while its consumers come and go', async () => {
  const seed = SEED
  const random = seededRandom(seed)
  const all = Array.from({ length: 500 }, (_, at) => `${at + 1}-0`)
  const done: string[] = []
  await client.ask('xgroup', 'create', 's', 'g', '0', 'mkstream')
  const work = async (name: string): Promise<void> => {
    const worker = place.client()
    while (done.length < all.length) {
      const isTakingOver = random() < 0.3
      const reply = isTakingOver
        ? await worker.ask('xautoclaim', 's', 'g', name, '30', '-', 'count', '5')
        : await worker.ask(
            ...['xreadgroup', 'group', 'g', name, 'count', '5', 'block', '10', 'streams', 's', '>'],
          )
      const ids = idsIn(isTakingOver ? reply.replace(/^\*3 \$\d+ \S+/, '') : reply)
      // It dies with some of them done, and another one comes.
      const isLast = random() < 0.1
      for (const id of isLast ? ids.slice(1) : ids) {
        if ((await worker.ask('xack', 's', 'g', id)) === ':1') done.push(id)
      }
      if (!isLast) continue
      worker.socket.destroy()
      return work(`${name}+`)
    }
  }
  const workers = ['a', 'b', 'c'].map(work)
  for (const id of all) await client.ask('xadd', 's', id, 'a', '1')
  await Promise.all(workers)
  const order = (a: string, b: string) => Number.parseInt(a, 10) - Number.parseInt(b, 10)
  expect(done.toSorted(order), `seed ${seed}`).toEqual(all)
  expect(await client.ask('xpending', 's', 'g')).toBe('*4 :0 $-1 $-1 *-1')
})

test('what is pending in a group is what is pending for its consumers', async () => {
  const seed = SEED
  const random = seededRandom(seed)
  const one = (...choices: readonly string[]) =>
    choices[Math.floor(random() * choices.length)] ?? ''
  await client.ask('xgroup', 'create', 's', 'g', '0', 'mkstream')
  const sizeBytes = await client.ask('memory', 'usage', 's')
  for (let step = 0; step < 2_000; step++) {
    const [consumer, id] = [one('a', 'b', 'c'), `${Math.floor(random() * step) + 1}`]
    const request = one(
      ...[`xadd s ${step + 1} a 1`, `xadd s ${step + 1} a 1`, `xack s g ${id}`, `xdel s ${id}`],
      ...[`xreadgroup group g ${consumer} count 3 streams s >`, `xclaim s g ${consumer} 0 ${id}`],
      ...[
        `xreadgroup group g ${consumer} count 3 streams s 0`,
        `xgroup delconsumer s g ${consumer}`,
      ],
      ...[
        `xclaim s g ${consumer} 0 ${id} force justid`,
        `xautoclaim s g ${consumer} 0 ${id} count 2`,
      ],
      ...[`xgroup setid s g ${id}`, 'xtrim s maxlen 50'],
    )
    await client.ask(...request.split(' '))
    if (step % 20 !== 0) continue
    const pending = await client.ask('xpending', 's', 'g', '-', '+', '10000')
    const ids: string[] = []
    for (const name of ['a', 'b', 'c']) {
      ids.push(...idsIn(await client.ask('xpending', 's', 'g', '-', '+', '10000', name)))
    }
    expect(ids.toSorted(), `seed ${seed}, after ${request}`).toEqual(idsIn(pending).toSorted())
  }
  await client.ask('xgroup', 'destroy', 's', 'g')
  await client.ask('xtrim', 's', 'maxlen', '0')
  await client.ask('xgroup', 'create', 's', 'g', '0')
  expect(await client.ask('memory', 'usage', 's')).toBe(sizeBytes)
})

test('a full stream takes no more, and gives its consumers as much as it can', async () => {
  const small = await new Place({ bytesMax: 1_024 ** 2 }).start()
  const user = small.client()
  await user.ask('xgroup', 'create', 's', 'g', '0', 'mkstream')
  let count = 0
  const add = () => user.ask('xadd', 's', '*', 'field', 'x'.repeat(200))
  while ((await add()).startsWith('$')) count++
  expect(await add()).toMatch(/^-OOM /)
  await user.ask('xdel', 's', ...Array.from({ length: 100 }, (_, at) => `1000000-${at}`))
  const read = ['xreadgroup', 'group', 'g', 'c', 'streams', 's', '>']
  const got = idsIn(await user.ask(...read)).length
  expect(got).toBeGreaterThan(10)
  expect(got).toBeLessThan(count - 100)
  expect(await user.ask('xtrim', 's', 'maxlen', '20')).toBe(`:${count - 120}`)
  expect(factIn(await user.ask('xinfo', 'groups', 's'), 'lag')).toBe(':20')
  expect(idsIn(await user.ask(...read))).toHaveLength(20)
  expect(factIn(await user.ask('xinfo', 'groups', 's'), 'lag')).toBe(':0')
  await small.end()
})

test('100,000 entries take as long each as 10,000, and trimming gives their memory back', async () => {
  const usedBytes = async () => Number((await client.ask('memory', 'usage', 's')).slice(1))
  const add = async (count: number, ...options: string[]): Promise<number> => {
    const { user } = process.cpuUsage()
    for (let left = count; left > 0; left -= 1_000) {
      const request = requestOf('xadd', 's', ...options, '*', 'field', 'value')
      client.send(Buffer.concat(Array.from({ length: 1_000 }, () => request)))
      for (let reply = 0; reply < 1_000; reply++) await client.reply()
    }
    return process.cpuUsage({ user, system: 0 }).user
  }
  await add(2_000, 'maxlen', '1000')
  const thousandBytes = await usedBytes()
  const first = await add(10_000)
  await add(80_000)
  expect(await add(10_000)).toBeLessThan(4 * first)
  expect(await client.ask('xlen', 's')).toBe(':101000')
  await client.ask('xgroup', 'create', 's', 'g', '0')
  const backlog = await client.ask('xreadgroup', 'group', 'g', 'c', 'streams', 's', '>')
  expect(idsIn(backlog)).toHaveLength(10_000)
  await client.ask('xgroup', 'destroy', 's', 'g')
  expect(await usedBytes()).toBeLessThan(102 * thousandBytes)
  expect(await client.ask('xtrim', 's', 'maxlen', '~', '90000')).toBe(':10000')
  expect(await client.ask('xtrim', 's', 'maxlen', '1000')).toBe(':90000')
  expect(await usedBytes()).toBeLessThanOrEqual(1.01 * thousandBytes)
})
