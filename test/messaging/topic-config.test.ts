import { afterEach, beforeEach, expect, test } from 'vitest'
import { changeConfig, settingsOf } from '../../src/messaging/topic-config.ts'
import { batchOf, call, DEFAULTS, got, logOf, messagesOf, readAll, World } from './fixture.ts'

let world: World
beforeEach(async () => {
  world = await World.open()
})
afterEach(() => world.node.close())

test.each([
  [{}, {}, 2 ** 30],
  [{ 'retention.ms': '5' }, {}, 2 ** 30],
  [{ 'retention.ms': '-1' }, {}, Infinity],
  [{ 'retention.ms': '9223372036854775807' }, {}, Infinity],
  [{ 'retention.ms': '-1', 'cleanup.policy': 'compact,delete' }, {}, Infinity],
  [{ 'retention.ms': '-1', 'retention.bytes': '7' }, {}, 7],
  [{ 'retention.ms': '-1' }, { retentionBytes: 9 }, 9],
  [{ 'retention.bytes': '-2' }, { retentionBytes: 9 }, Infinity],
  [{ 'cleanup.policy': '' }, {}, Infinity],
])('a partition with %j, in a blueprint with %j, keeps %d bytes', (config, blueprint, bytes) => {
  const settings = settingsOf(got(changeConfig({}, config)), { ...DEFAULTS, ...blueprint })
  expect(settings.retentionBytes).toBe(bytes)
})

test('the log and the list warn before the quota is full, and when it refuses', async () => {
  const broker = await world.takeOver({ quota: 10_000 })
  const appendAndList = async (length) => {
    await call(broker, '/streams/s/append', messagesOf('x'.repeat(length)))
    await broker.maintain()
    return (await call(broker, '/list')).warning
  }
  expect([await appendAndList(7_000), world.logged]).toEqual([undefined, []])
  expect(await appendAndList(1_000)).toContain("'shop' uses 80 % of its quota of 9.8 KB")
  await appendAndList(3_000)
  await appendAndList(3_000)
  expect(world.logged).toEqual([
    expect.stringMatching(/^a messaging quota is nearly full.*80 %.*raise quota/),
    expect.stringMatching(/^messages are rejected.*has reached its messaging quota/),
  ])
})

test('a max.message.bytes that is too high is lowered with a warning', async () => {
  const broker = await world.takeOver()
  const config = { 'max.message.bytes': 10_000_000, 'remote.storage.enable': true }
  const created = await call(broker, '/streams/t/create', { partitions: 3, config })
  expect(created.partitions).toHaveLength(3)
  expect(created.warnings).toEqual([
    expect.stringContaining('set to 3145728'),
    'These settings have no effect in Aether: remote.storage.enable.',
  ])
  expect(world.logged).toEqual(created.warnings.map((it) => expect.stringContaining(it)))
  const log = await logOf(broker)
  got(await log.append(batchOf(['x'.repeat(3_000_000)])))
  expect((await log.append(batchOf(['x'.repeat(3_200_000)]))).error.kind).toBe('too-large')
})

test('creating a stream that exists says what it keeps', async () => {
  const broker = await world.takeOver()
  await logOf(broker)
  expect((await call(broker, '/streams/t/create', { partitions: 1 })).warnings).toBeUndefined()
  const asked = { partitions: 2, config: { 'retention.ms': -1 } }
  expect((await call(broker, '/streams/t/create', asked)).warnings).toEqual([
    "'t' already exists, and keeps partitions=1, retention.ms=604800000.",
  ])
})

test('max.compaction.lag.ms removes a deleted value, however little is new', async () => {
  const broker = await world.takeOver()
  const config = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '60000' }
  const [log] = got(await broker.createTopic('t', { config })).partitions
  const cleanAfter = (ms) => {
    world.nowMs += ms
    return broker.namespace.clean()
  }
  const large = { key: 'b', value: 'x'.padEnd(9_000) }
  got(await log.append(batchOf([{ key: 'a', value: 'secret' }, large])))
  await cleanAfter(60_000)
  got(await log.append(batchOf([{ key: 'a', value: null }])))
  await cleanAfter(59_000)
  got(await log.append(batchOf([{ key: 'c', value: 'late' }])))
  expect(await readAll(log)).toContain('0 a secret')
  await cleanAfter(1_000)
  expect(await readAll(log)).toEqual(['1 b x', '2 a -', '3 c late'])
})
