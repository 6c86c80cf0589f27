import { afterEach, beforeEach, expect, test } from 'vitest'
import { batchOf, call, got, logOf, messagesOf, World } from './fixture.ts'

let world: World
beforeEach(async () => {
  world = await World.open()
})
afterEach(() => world.node.close())

/** Applies retention with a default limit of 2,500 bytes in place of 1 GB. */
async function maintain(broker) {
  for (const { settings } of broker.namespace.topics()) settings.retentionBytes = 2_500
  await broker.maintain()
}

async function fill(log) {
  for (const value of 'abcdef') got(await log.append(batchOf([value.padEnd(1_000)])))
  return log
}

const commit = async (broker, topic: string, offset: number, partition = 0) =>
  got(await broker.commitOffsets('billing', [{ topic, partition, offset }]))

test('a stream loses only what its groups have read, until the retention time', async () => {
  const broker = await world.takeOver()
  const [read, forgotten] = [await fill(await logOf(broker)), await fill(await logOf(broker, 'u'))]
  await commit(broker, 't', 1)
  await maintain(broker)
  expect([read.startOffset, forgotten.startOffset]).toEqual([1, 3])
  world.nowMs += 8 * 86_400_000
  await maintain(broker)
  expect(read.startOffset).toBe(6)
})

test('a group has not read a partition in which it has no offset', async () => {
  const broker = await world.takeOver({ partitions: 2 })
  const log = await fill(await logOf(broker))
  await commit(broker, 't', 0, 1)
  await maintain(broker)
  expect(log.startOffset).toBe(0)
})

test("another blueprint's group counts, also while its offsets are not loaded", async () => {
  const brokers = world.process({ shop: { share: 't:billing' }, billing: {} })
  const [owner, user] = [got(await brokers.get('shop')), got(await brokers.get('billing'))]
  const log = await fill(await logOf(owner))
  await commit(user, 'shop.t', 2)
  user.namespace.close('a write has failed')
  await maintain(owner)
  expect(log.startOffset).toBe(0)
  got(await brokers.get('billing'))
  await maintain(owner)
  expect(log.startOffset).toBe(2)
})

test('a subscription loses nothing', async () => {
  const broker = await world.takeOver()
  await call(broker, '/topics/t/subscriptions/billing/create')
  for (const value of 'abcdef')
    await call(broker, '/topics/t/publish', messagesOf(value.repeat(1_000)))
  await maintain(broker)
  const [{ startOffset, endOffset }] = broker.namespace.topic('topic:t').logs
  expect([startOffset, endOffset]).toEqual([0, 6])
})

test('an explicit limit removes unread messages, as in Kafka', async () => {
  const broker = await world.takeOver({ retentionBytes: 2_500 })
  const log = await fill(await logOf(broker))
  await commit(broker, 't', 1)
  await broker.maintain()
  expect(log.startOffset).toBe(3)
})
