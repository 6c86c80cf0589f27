import { afterEach, beforeEach, expect, test } from 'vitest'
import { err } from '../../src/base/result.ts'
import { reportLoad } from '../../src/messaging/load-report.ts'
import { parseShares, placementKeyOf } from '../../src/messaging/shares.ts'
import { batchOf, call, got, logOf, messagesOf, receive, World } from './fixture.ts'

let world: World
beforeEach(async () => {
  world = await World.open()
})
afterEach(() => world.node.close())

test('topics, their settings and committed offsets outlive their owner', async () => {
  const first = await world.takeOver()
  got(await first.createTopic('t', { partitions: 2, config: { 'retention.ms': '5000' } }))
  got(await first.addPartitions('t', 70))
  await Promise.all(first.topic('t').partitions.map((log) => log.append(batchOf(['a', 'b', 'c']))))
  const offsets = Array.from({ length: 70 }, (_, partition) => ({
    topic: 't',
    partition,
    offset: 3,
    metadata: 'm',
  }))
  got(await first.commitOffsets('a/"b', offsets))
  got(await first.saveGroupMembership('a/"b', Uint8Array.of(1)))
  const second = await world.takeOver()
  const topic = second.topicById(first.topic('t').id)
  expect(topic.partitions).toHaveLength(70)
  expect(topic.config()).toContainEqual({ name: 'retention.ms', value: '5000', isDefault: false })
  expect(got(await second.committedOffsets('a/"b'))).toEqual(expect.arrayContaining(offsets))
  expect(got(await second.groupMembership('a/"b'))).toEqual(Uint8Array.of(1))
  got(await second.deleteTopic('t'))
  got(await second.ensureTopic('t'))
  expect(got(await second.committedOffsets('a/"b'))).toEqual([])
})

test.each([
  ['/streams/a:b/create', {}, 'invalid-name'],
  ['/streams/s/create', { partitions: 0 }, 'invalid-partitions'],
  ['/streams/s/create', { partitions: 1_001 }, 'quota-exceeded'],
  ['/streams/s/create', { config: { 'retention.ms': 'long' } }, 'invalid-config'],
  ['/streams/s/create', { config: { constructor: '1' } }, 'invalid-config'],
  ['/streams/s/describe', {}, 'unknown-topic'],
  ['/streams/s/read', { from: 1 }, 'offset-out-of-range'],
  ['/streams/s/append', { messages: [{ value: 'a', partition: 1 }] }, 'invalid'],
  ['/queues/q/send', { messages: [{ value: { id: 1 } }] }, 'invalid'],
  ['/queues/q/send', { messages: [{ value: '*', encoding: 'base64' }] }, 'invalid'],
  ['/queues/q/receive', { max: 1_001 }, 'invalid'],
  ['/queues/q/constructor', {}, 'unknown-operation'],
])('%s refuses %j', async (path, body, kind) => {
  expect(await call(await world.takeOver(), path, body)).toMatchObject({ kind })
})

test.each([
  ['/queues/q/receive', { waitMS: 1 }, "there is no field 'waitMS'; did you mean waitMs?"],
  [
    '/queues/q/ack',
    { colour: 1, receipts: [] },
    "there is no field 'colour'; valid fields: receipts.",
  ],
  ['/queues/q/ack', {}, 'receipts: is missing, and must be a list.'],
  ['/queues/q/receive', { delivery: 1 }, 'delivery: must be "at-least-once" or "at-most-once".'],
  ['/queues/q/send', { messages: [] }, 'messages: must have a length of at least 1.'],
  ['/queues/q/send', { messages: [{ value: '', key: 1 }] }, 'messages.0.key: must be text.'],
  [
    '/queues/q/send',
    { messages: [{ value: '', header: {} }] },
    "messages.0: there is no field 'header'; did you mean headers?",
  ],
  [
    '/queues/q/send',
    { messages: [{ value: '', headers: { 'aether-x': '' } }] },
    'messages.0.headers.aether-x: must not begin with aether-.',
  ],
  ['/streams/s/read', { partition: -1 }, 'partition: must be at least 0.'],
  ['/streams/s/create', { config: { a: null } }, 'config.a: must be text or a number.'],
  ['/streams/s/create', [], 'must be an object.'],
])('%s says what is wrong with %j', async (path, body, detail) => {
  expect(await call(await world.takeOver(), path, body)).toEqual({ kind: 'invalid', detail })
})

test('the outcome of an append is unknown if it is in any partition', async () => {
  const broker = await world.takeOver({ partitions: 2 })
  await logOf(broker, 's')
  const answers = [{ kind: 'no-space' }, { kind: 'outcome-unknown' }]
  world.intercept = async () => err(answers.shift() ?? { kind: 'conflict' })
  const messages = [0, 1].map((partition) => ({ value: 'a', partition }))
  const answer = call(broker, '/streams/s/append', { messages })
  await world.timers.until(() => broker.isClosed)
  expect(await answer).toMatchObject({ kind: 'outcome-unknown' })
})

test('a message comes again after its time-out, with a back-off that doubles', async () => {
  const broker = await world.takeOver()
  await call(broker, '/queues/q/send', messagesOf('a'))
  const policy = { ackTimeoutMs: 1_000, backoffMs: 500, maxAttempts: 3 }
  const receipts = []
  const seenAfter = async (...pauses: number[]) => {
    const seen = []
    for (const ms of pauses) {
      await world.timers.advance(ms)
      const received = await receive(broker, '/queues/q', policy)
      seen.push(received.seen)
      receipts.push(...received.receipts)
    }
    return seen
  }
  expect(await seenAfter(0, 1_000, 499, 1)).toEqual(['a1', '', '', 'a2'])
  await call(broker, '/queues/q/extend', { receipts: receipts.slice(-1), ackTimeoutMs: 5_000 })
  expect(await seenAfter(4_000, 1_000, 999, 1, 1_000)).toEqual(['', '', '', 'a3', ''])
  const { messages } = await call(await world.takeOver(), '/queues/q/dead-letters')
  expect(messages).toMatchObject([
    { value: 'a', attempts: 3, error: expect.stringMatching(/in time/) },
  ])
})

test('after a takeover a queue repeats only what was not acknowledged', async () => {
  const first = await world.takeOver()
  await call(first, '/queues/q/send', messagesOf('a', 'b', 'c', 'd', 'e'))
  await receive(first, '/queues/q', { max: 1, delivery: 'at-most-once' })
  const { receipts } = await receive(first, '/queues/q', { max: 3, backoffMs: 0 })
  await call(first, '/queues/q/ack', { receipts: [receipts[1]] })
  const second = await world.takeOver()
  await call(second, '/queues/q/ack', { receipts: [receipts[2]] })
  await world.timers.advance(30_000)
  const [again, fresh] = [
    await receive(second, '/queues/q', { backoffMs: 0 }),
    await receive(second, '/queues/q'),
  ]
  expect([again.seen, fresh.seen]).toEqual(['b2', 'e1'])
  await call(second, '/queues/q/ack', { receipts: [...again.receipts, ...fresh.receipts] })
  await second.maintain()
  expect(await call(second, '/queues/q/stats')).toMatchObject({ depth: 0, sizeBytes: 0 })
})

test('a topic keeps what a subscription needs, and a temporary one expires', async () => {
  const broker = await world.takeOver()
  await call(broker, '/topics/t/subscriptions/s/create', { temporary: true })
  await call(broker, '/topics/t/publish', messagesOf('a', 'b'))
  await broker.maintain()
  expect(await call(broker, '/topics/t/stats')).toMatchObject({ depth: 2, lag: 2 })
  await world.timers.advance(61_000)
  await broker.maintain()
  expect(await call(broker, '/topics/t/stats')).toMatchObject({ depth: 0, consumers: [] })
})

test('a group gives a partition to one consumer at a time', async () => {
  const broker = await world.takeOver({ partitions: 2 })
  const messages = ['a', 'b', 'c', 'd'].map((value, at) => ({ value, partition: at % 2 }))
  await call(broker, '/streams/s/append', { messages })
  const next = () => receive(broker, '/streams/s/groups/g', { max: 1 })
  const [a, b, none] = [await next(), await next(), await next()]
  expect([a.seen, b.seen, none.seen]).toEqual(['a1', 'b1', ''])
  await call(broker, '/streams/s/groups/g/ack', { receipts: b.receipts })
  expect((await next()).seen).toBe('d1')
  await world.timers.advance(30_000)
  expect((await next()).seen).toBe('a2')
  await call(broker, '/streams/s/groups/g/ack', { receipts: a.receipts })
  expect(got(await broker.committedOffsets('g')).map(({ offset }) => offset)).toEqual([0, 1])
})

test('a blueprint sees of another only what is shared with it, and cannot delete it', async () => {
  const brokers = world.process({ shop: { share: 'orders:billing' }, billing: {}, other: {} })
  const [shop, billing, other] = await Promise.all(
    ['shop', 'billing', 'other'].map(async (it) => got(await brokers.get(it))),
  )
  for (const name of ['orders', 'secret'])
    await call(shop, `/streams/${name}/append`, messagesOf('a', 'b'))
  expect([billing, other].map((it) => it.topics().map(({ name }) => name))).toEqual([
    ['shop.orders'],
    [],
  ])
  expect((await receive(billing, '/streams/shop.orders/groups/g', { max: 1 })).seen).toBe('a1')
  for (const [broker, name] of [
    [other, 'shop.orders'],
    [billing, 'shop.secret'],
    [billing, 'orders'],
  ]) {
    expect((await call(broker, `/streams/${name}/read`)).messages).toEqual([])
  }
  expect(await call(billing, '/streams/shop.orders/delete')).toMatchObject({ kind: 'forbidden' })

  await call(shop, '/queues/jobs/send', messagesOf('x'))
  const figures = []
  reportLoad({ reportLoad: (all) => figures.push(...all) }, brokers.all())
  const lags = figures.filter(({ name }) => name.startsWith('lag'))
  expect(lags.map(({ blueprint, name, value }) => `${blueprint} ${name} ${value}`).sort()).toEqual([
    'billing lag_messages 2',
    'billing lag_messages:g 2',
    'other lag_messages 0',
    'shop lag_messages 1',
    'shop lag_messages:jobs 1',
  ])
})

test('blueprints that shares connect are placed together', () => {
  const settings = { a: {}, b: { share: 'x:c, nonsense' }, c: {}, d: { share: 'y:c' } }
  const { shares, malformed } = parseShares(new Map(Object.entries(settings)))
  expect(['a', 'b', 'c', 'd'].map((it) => placementKeyOf(it, shares))).toEqual(['a', 'b', 'b', 'b'])
  expect(malformed).toEqual([{ blueprint: 'b', entry: ' nonsense' }])
})

test('purging a deleted blueprint leaves neither entries nor blobs', async () => {
  const broker = await world.takeOver()
  const log = await logOf(broker)
  got(await log.append(batchOf(['a'])))
  got(await log.seal())
  got(await log.append(batchOf(['b'])))
  await receive(broker, '/streams/t/groups/g')
  await call(broker, '/queues/q/send', messagesOf('a'))
  await call(broker, '/queues/q/nack', {
    receipts: (await receive(broker, '/queues/q', { maxAttempts: 1 })).receipts,
  })
  got(await world.process({}).purge('shop'))
  expect(await world.entries()).toEqual(['head'])
  expect((await world.node.inside.blobs.stat(log.state.segments[0].digest)).ok).toBe(false)
})
