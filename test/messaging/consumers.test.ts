/** Consumers under races, failing writes and restored backups. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { err, ok } from '../../src/base/result.ts'
import { adminMethods } from '../../src/messaging/api/admin-methods.ts'
import { batchOf, call, got, logOf, messagesOf, receive, World } from './fixture.ts'

let world: World
beforeEach(async () => {
  world = await World.open()
})
afterEach(() => world.node.close())

const SHARING = { shop: { share: 'orders:billing' }, billing: {} }

async function failAll(broker, path: string) {
  const { receipts } = await receive(broker, path, { maxAttempts: 1 })
  return call(broker, `${path}/nack`, { receipts })
}

/** Puts one partition key back to what it holds now, as a backup from this moment would. */
async function backUp(key: string) {
  const entries = async () => got(await world.space.scan(key, '')).entries
  const kept = await entries()
  const write = (operations) =>
    world.space.write(key, operations, { requestId: crypto.randomUUID() })
  return async () => {
    got(await write((await entries()).map(({ sortKey }) => ({ kind: 'delete', sortKey }))))
    got(await write(kept.map(({ sortKey, value }) => ({ kind: 'put', sortKey, value }))))
  }
}

test('a queue that is used while it is deleted begins anew', async () => {
  const broker = await world.takeOver()
  await call(broker, '/queues/q/send', messagesOf('a', 'b'))
  let during: Promise<unknown>
  world.intercept = (write) => {
    during ??= Promise.resolve().then(() => call(broker, '/queues/q/receive'))
    return write()
  }
  expect(await call(broker, '/queues/q/delete')).toEqual({})
  await during
  expect(broker.namespace.subscriptions.all()).toEqual([])
  await call(broker, '/queues/q/send', messagesOf('c'))
  await broker.maintain()
  expect((await receive(broker, '/queues/q')).seen).toBe('c1')
})

test('a subscription to a deleted log is replaced by its next use', async () => {
  const broker = await world.takeOver()
  await call(broker, '/queues/q/send', messagesOf('a'))
  await receive(broker, '/queues/q')
  got(await broker.namespace.delete('queue:q'))
  await Promise.all(['b', 'c'].map((it) => call(broker, '/queues/q/send', messagesOf(it))))
  await broker.maintain()
  expect((await receive(broker, '/queues/q')).seen).toBe('b1 c1')
})

test('consumers that are ahead of a restored log get all that is sent afterwards', async () => {
  const first = world.process(SHARING)
  const [shop, billing] = [got(await first.get('shop')), got(await first.get('billing'))]
  await logOf(shop, 'orders')
  await receive(shop, '/queues/q')
  const ids = shop.namespace.topics().map(({ record }) => record.id)
  const restores = await Promise.all(ids.map((id) => backUp(`log/${id}/0`)))
  const sendBoth = async (broker, value) => {
    await call(broker, '/streams/orders/append', messagesOf(value))
    await call(broker, '/queues/q/send', messagesOf(value))
  }
  const consumeAll = async (owner, user) => {
    const seen = []
    for (const [broker, path] of [
      [owner, '/streams/orders/groups/g'],
      [user, '/streams/shop.orders/groups/g'],
      [owner, '/queues/q'],
    ]) {
      const received = await receive(broker, path)
      await call(broker, `${path}/ack`, { receipts: received.receipts })
      seen.push(received.seen)
    }
    return seen
  }
  await sendBoth(shop, 'a')
  expect(await consumeAll(shop, billing)).toEqual(['a1', 'a1', 'a1'])
  for (const restore of restores) await restore()
  await sendBoth(got(await world.process(SHARING).get('shop')), 'b')
  const third = world.process(SHARING)
  const seen = await consumeAll(got(await third.get('shop')), got(await third.get('billing')))
  expect(seen).toEqual(['b1', 'b1', 'b1'])
})

test('a message that is being handed out is needed at every moment', async () => {
  const broker = await world.takeOver()
  await call(broker, '/queues/q/send', messagesOf('a'))
  const [{ subscription }] = broker.namespace.subscriptions.all()
  const receiving = receive(broker, '/queues/q')
  const floors = new Set()
  for (let tick = 0; tick < 1_000; tick++) floors.add(await subscription.floors.log)
  expect([subscription.counts.inFlight, ...floors]).toEqual([1, 0])
  await receiving
})

test('a dead letter that cannot be stored holds up no other message', async () => {
  const broker = await world.takeOver()
  await call(broker, '/queues/q/send', messagesOf('a', 'b'))
  const { receipts } = await receive(broker, '/queues/q', { maxAttempts: 1 })
  world.intercept = async () => err({ kind: 'no-space' })
  await call(broker, '/queues/q/nack', { receipts: [receipts[0]] })
  await receive(broker, '/queues/q', { backoffMs: 0 })
  await world.timers.advance(30_000)
  expect((await receive(broker, '/queues/q', { backoffMs: 0 })).seen).toBe('b2')
  world.intercept = (write) => write()
  await broker.maintain()
  expect((await call(broker, '/queues/q/dead-letters')).messages).toMatchObject([{ value: 'a' }])
})

test("a blueprint's dead letters are open to administrators, not to the topic's owner", async () => {
  const brokers = world.process(SHARING)
  const [shop, billing] = [got(await brokers.get('shop')), got(await brokers.get('billing'))]
  await call(billing, '/topics/shop.orders/subscriptions/s/create')
  await call(shop, '/topics/orders/publish', messagesOf('a'))
  await failAll(billing, '/topics/shop.orders/subscriptions/s')
  expect(await call(shop, '/topics/orders/dead-letters')).toEqual({ messages: [] })
  expect(await call(shop, '/topics/orders/redrive')).toEqual({ count: 0 })
  expect((await call(billing, '/topics/shop.orders/dead-letters')).messages).toHaveLength(1)

  const methods = adminMethods({
    blueprints: () => ['shop', 'billing'],
    call: async (blueprint, path, body) =>
      ok(await call({ shop, billing }[blueprint], path.slice('/v1'.length), body)),
  })
  const asAdministrator = async (name, input) =>
    got(await methods.find((it) => it.describe().name === name).invoke(input))
  const { messages } = await asAdministrator('dead-letters', { name: 'orders' })
  expect(messages).toMatchObject([{ value: 'a', subscription: 'billing/s' }])
  const input = { name: 'orders', subscription: 'billing/s' }
  expect(await asAdministrator('redrive', input)).toMatchObject({ count: 1 })
})

test('dead letters may exceed the quota, but not multiply it', async () => {
  const broker = await world.takeOver({ quota: 12_000 })
  const paths = ['a', 'b', 'c'].map((name) => `/topics/t/subscriptions/${name}`)
  for (const path of paths) await call(broker, `${path}/create`)
  await call(broker, '/topics/t/publish', messagesOf('x'.repeat(10_000)))
  const kinds = []
  for (const path of paths) kinds.push((await failAll(broker, path)).kind)
  expect(kinds).toEqual([undefined, 'quota-exceeded', 'quota-exceeded'])
  broker.namespace.settings = { ...broker.namespace.settings, quota: 50_000 }
  await broker.maintain()
  expect(await call(broker, '/topics/t/stats')).toMatchObject({ deadLetters: 3, depth: 0 })
})

test('what all groups have read ahead is bounded, and none misses a message', async () => {
  const broker = await world.takeOver()
  const values = ['a', 'b', 'x'.repeat(10_000_000)]
  got(await (await logOf(broker)).append(batchOf(values, { compression: 'zstd' })))
  const paths = [1, 2, 3, 4, 5].map((group) => `/streams/t/groups/g${group}`)
  for (const expected of ['a1', 'b1']) {
    for (const path of paths) {
      const { seen, receipts } = await receive(broker, path, { max: 1 })
      await call(broker, `${path}/ack`, { receipts })
      expect(seen).toBe(expected)
    }
  }
  expect(broker.stores.readAhead.sizeBytes).toBeGreaterThan(10_000_000)
  expect(broker.stores.readAhead.sizeBytes).toBeLessThanOrEqual(32 * 1_024 ** 2)
})

test('a receipt of a deleted queue means nothing to the next one of its name', async () => {
  const broker = await world.takeOver()
  await call(broker, '/queues/q/send', messagesOf('old'))
  const old = await receive(broker, '/queues/q')
  await call(broker, '/queues/q/delete')
  await call(broker, '/queues/q/send', messagesOf('new'))
  const { receipts } = await receive(broker, '/queues/q', { backoffMs: 0 })
  for (const late of ['nack', 'ack']) {
    await call(broker, `/queues/q/${late}`, { receipts: [...old.receipts, '0.1'] })
  }
  expect(await call(broker, '/queues/q/stats')).toMatchObject({ consumers: [{ inFlight: 1 }] })
  await call(broker, '/queues/q/nack', { receipts })
  expect((await receive(broker, '/queues/q')).seen).toBe('new2')
})

test('a late acknowledgement does not bring back a deleted group', async () => {
  const broker = await world.takeOver()
  await call(broker, '/streams/s/append', messagesOf('a'))
  const { receipts } = await receive(broker, '/streams/s/groups/g')
  await call(broker, '/streams/s/groups/g/delete')
  await call(broker, '/streams/s/groups/g/ack', { receipts })
  expect(broker.groups()).toEqual([])
})

test('messages that are taken singly wait behind a retry, also after a takeover', async () => {
  const first = await world.takeOver()
  await call(first, '/queues/q/send', messagesOf('a', 'b'))
  const next = (broker) => receive(broker, '/queues/q', { max: 1, backoffMs: 500 })
  await call(first, '/queues/q/nack', { receipts: (await next(first)).receipts })
  expect((await next(first)).seen).toBe('')
  const second = await world.takeOver()
  expect((await next(second)).seen).toBe('')
  await world.timers.advance(500)
  const { seen, receipts } = await next(second)
  await call(second, '/queues/q/ack', { receipts })
  expect([seen, (await next(second)).seen]).toEqual(['a2', 'b1'])
})

test.each([
  ['a consumer with room for more', [1, 15]],
  ['consumers that work side by side', [1, 1]],
])('a retry holds up nothing for %s', async (_title, [first, second]) => {
  const broker = await world.takeOver()
  await call(broker, '/queues/q/send', messagesOf('a', 'b'))
  const { receipts } = await receive(broker, '/queues/q', { max: first })
  const other = await receive(broker, '/queues/q', { max: second })
  await call(broker, '/queues/q/ack', { receipts: other.receipts })
  await call(broker, '/queues/q/nack', { receipts })
  await call(broker, '/queues/q/send', messagesOf('c'))
  expect((await receive(broker, '/queues/q', { max: 1 })).seen).toBe('c1')
})

test('the log names the options that mean nothing to a consumer of this kind', async () => {
  const broker = await world.takeOver()
  await receive(broker, '/queues/q', { from: 'latest', maxAttempts: 1 })
  await receive(broker, '/streams/s/groups/g', { from: 'latest', maxAttempts: 1 })
  expect(world.logged).toEqual([
    expect.stringMatching(/^from has no effect.*"queue":"q"/),
    expect.stringMatching(/^maxAttempts has no effect.*"stream":"s"/),
  ])
})
