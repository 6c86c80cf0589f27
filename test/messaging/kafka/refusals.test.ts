/** Refusals of Kafka's requests, on a broker without sockets. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { err } from '../../../src/base/result.ts'
import { ERROR } from '../../../src/messaging/kafka/errors.ts'
import { deleteRecords } from '../../../src/messaging/kafka/log-offsets.ts'
import { produce } from '../../../src/messaging/kafka/produce.ts'
import { batchOf, got, logOf, World } from '../fixture.ts'
import { produceOf } from './scenarios.ts'

let world: World
beforeEach(async () => {
  world = await World.open()
})
afterEach(() => world.node.close())

test('only the owner of a shared stream deletes its records', async () => {
  const brokers = world.process({ shop: { share: 'orders:billing' }, billing: {} })
  const log = await logOf(got(await brokers.get('shop')), 'orders')
  got(await log.append(batchOf(['a'])))
  const deleteAs = async (blueprint, name) => {
    const topics = [{ name, partitions: [{ partitionIndex: 0, offset: -1 }] }]
    return (await deleteRecords(got(await brokers.get(blueprint)), { topics })).topics[0].partitions
  }
  const errorCode = ERROR.topicAuthorizationFailed
  expect(await deleteAs('billing', 'shop.orders')).toMatchObject([{ errorCode }])
  expect(log.startOffset).toBe(0)
  expect(await deleteAs('shop', 'orders')).toMatchObject([{ lowWatermark: 1 }])
})

test('while too much waits to be written, a producer is told at once to try again', async () => {
  const broker = await world.takeOver()
  const log = await logOf(broker)
  const gate = Promise.withResolvers<void>()
  world.intercept = () => gate.promise.then(() => err({ kind: 'no-space' }))
  const large = batchOf(['x'.repeat(1_000_000)])
  const waiting = Array.from({ length: 67 }, () => log.append(large))
  const { responses } = await produce(broker, produceOf('t', large))
  const refused = { errorCode: ERROR.notEnoughReplicas, baseOffset: -1 }
  expect(responses[0].partitionResponses).toMatchObject([refused])
  gate.resolve()
  await Promise.all(waiting)
})
