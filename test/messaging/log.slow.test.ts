import * as fc from 'fast-check'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { err } from '../../src/base/result.ts'
import { batchOf, got, logOf, readAll, World } from './fixture.ts'

const DAY_MS = 86_400_000

let world: World
beforeEach(async () => {
  world = await World.open()
})
afterEach(() => world.node.close())

const idempotent = (sequence: number, epoch = 0) =>
  batchOf([`s${sequence}`], { producer: { id: 7, epoch, sequence } })

const kindOf = (outcome) => (outcome.ok ? outcome.value : outcome.error.kind)

test('appends that come together share one write, and keep their order', async () => {
  const log = await logOf(await world.takeOver())
  let writes = 0
  world.intercept = (write) => ++writes && write()
  const appended = await Promise.all(['a', 'b', 'c'].map((it) => log.append(batchOf([it, it]))))
  expect([appended.map(got), writes]).toEqual([[0, 2, 4], 1])
  expect(await readAll(log, 3)).toEqual(['3 - b', '4 - c', '5 - c'])
})

test('a log is what was appended, whatever is sealed, deleted and taken over', async () => {
  const step = fc.oneof(
    {
      weight: 5,
      arbitrary: fc.record({ count: fc.integer({ min: 1, max: 4 }), isLarge: fc.boolean() }),
    },
    fc.constantFrom('seal', 'takeover'),
    fc.record({ share: fc.double({ min: 0, max: 1, noNaN: true }) }),
  )
  let topics = 0
  const property = fc.property(fc.array(step, { minLength: 8, maxLength: 20 }), async (steps) => {
    const name = `t${topics++}`
    let broker = await world.takeOver()
    let log = await logOf(broker, name)
    const model: string[] = []
    let start = 0
    for (const step of steps) {
      if (step === 'seal') got(await log.seal())
      else if (step === 'takeover') {
        broker = await world.takeOver()
        log = await logOf(broker, name)
      } else if ('share' in step) {
        start = Math.max(start, Math.floor(step.share * model.length))
        expect(got(await log.deleteBefore(Math.floor(step.share * model.length)))).toBe(start)
      } else {
        const values = Array.from({ length: step.count }, (_, at) => `v${model.length + at}`)
        const batch = batchOf(values.map((it) => it.padEnd(step.isLarge ? 90_000 : 0)))
        expect(got(await log.append(batch))).toBe(model.length)
        model.push(...values.map((it) => `${it.slice(1)} - ${it}`))
      }
    }
    for (const maxBytes of [1, 200_000, 2 ** 30]) {
      expect(await readAll(log, start, maxBytes)).toEqual(model.slice(start))
    }
    expect(kindOf(await log.read(start - 1, 1))).toBe('offset-out-of-range')
    got(await broker.deleteTopic(name))
  })
  await fc.assert(property, { numRuns: 12 })
})

test('a full tail moves into a blob, and leaves the map', async () => {
  const log = await logOf(await world.takeOver())
  const values = Array.from({ length: 10 }, (_, at) => `v${at}`)
  for (const value of values) got(await log.append(batchOf([value.padEnd(900_000)])))
  const slots = async () => (await world.entries()).filter((key) => key.startsWith('t/'))
  await expect.poll(slots, { timeout: 20_000 }).toEqual([])
  const next = await logOf(await world.takeOver())
  expect(await readAll(next)).toEqual(values.map((value, at) => `${at} - ${value}`))
})

test('after a takeover the owner before writes nothing, and denies nothing', async () => {
  const [writer, reader] = [await world.takeOver(), await world.takeOver()]
  const stale = await logOf(reader)
  const log = await logOf(await world.takeOver())
  got(await log.append(batchOf(['new'])))
  expect(kindOf(await writer.committedOffsets('g'))).toBe('unavailable')
  expect(kindOf(await stale.append(batchOf(['old'])))).toBe('unavailable')
  expect(kindOf(await stale.read(1, 1))).toBe('unavailable')
  expect([writer.isClosed, reader.isClosed]).toEqual([true, true])
  expect(await readAll(await logOf(await world.takeOver()))).toEqual(['0 - new'])
})

test('a repeated batch is stored once: in one write, in the tail, and after its seal', async () => {
  let log = await logOf(await world.takeOver())
  const append = async (...batches) =>
    (await Promise.all(batches.map((it) => log.append(it)))).map(kindOf)
  expect(await append(idempotent(0), idempotent(0), idempotent(1))).toEqual([0, 0, 1])
  log = await logOf(await world.takeOver())
  expect(await append(idempotent(1), idempotent(3))).toEqual([1, 'out-of-order-sequence'])
  got(await log.seal())
  log = await logOf(await world.takeOver())
  expect(await append(idempotent(0), idempotent(2), idempotent(0, 1), idempotent(3))).toEqual([
    0,
    2,
    3,
    'stale-producer-epoch',
  ])
})

test('a write whose answer is lost is repeated, and takes effect once', async () => {
  const log = await logOf(await world.takeOver())
  let isLost = false
  world.intercept = async (write) => {
    const written = await write()
    if (isLost) return written
    isLost = true
    return err({ kind: 'outcome-unknown', reason: 'cut' })
  }
  const appended = log.append(batchOf(['a']))
  await expect.poll(() => isLost).toBe(true)
  await world.timers.advance(100)
  expect(got(await appended)).toBe(0)
  expect(await readAll(await logOf(await world.takeOver()))).toEqual(['0 - a'])
})

test('a full disk refuses a batch, which can come again later', async () => {
  const log = await logOf(await world.takeOver())
  got(await log.append(idempotent(0)))
  world.intercept = async () => err({ kind: 'no-space' })
  expect(kindOf(await log.append(idempotent(1)))).toBe('quota-exceeded')
  world.intercept = (write) => write()
  got(await log.append(idempotent(1)))
  expect(await readAll(log)).toEqual(['0 - s0', '1 - s1'])
})

test('too many waiting bytes are refused at once, and a producer keeps its order', async () => {
  const log = await logOf(await world.takeOver())
  const gate = Promise.withResolvers<void>()
  world.intercept = () => gate.promise.then(() => err({ kind: 'no-space' }))
  const large = batchOf(['x'.repeat(1_000_000)])
  const waiting = Array.from({ length: 67 }, () => log.append(large))
  const first = batchOf(['x'.repeat(900_000)], { producer: { id: 7, epoch: 0, sequence: 0 } })
  expect(kindOf(await log.append(first))).toBe('overloaded')
  expect(kindOf(await log.append(idempotent(1)))).toBe('overloaded')
  gate.resolve()
  await Promise.all(waiting)
  world.intercept = (write) => write()
  expect([got(await log.append(first)), got(await log.append(idempotent(1)))]).toEqual([0, 1])
})

test('a time leads to the first record that is as late', async () => {
  const log = await logOf(await world.takeOver())
  const at = (...times) =>
    batchOf(
      times.map((timestampMs) => ({ value: 'v', timestampMs })),
      { compression: 'gzip' },
    )
  got(await log.append(at(10, 30, 20)))
  got(await log.seal())
  got(await log.append(at(40, 50)))
  const found = await Promise.all([0, 15, 31, 50, 51].map((time) => log.offsetAt(time)))
  expect(found.map((it) => got(it)?.offset)).toEqual([0, 1, 3, 4, undefined])
})

test('retention deletes by age and by size, and releases the blobs', async () => {
  const broker = await world.takeOver({ retentionBytes: 2_500 })
  const log = await logOf(broker)
  for (const value of ['a', 'b', 'c', 'd', 'e']) {
    got(await log.append(batchOf([value.padEnd(1_000)])))
    if (value < 'e') got(await log.seal())
    world.nowMs += DAY_MS
  }
  const [{ digest }] = log.state.segments
  await broker.maintain()
  expect(await readAll(log)).toEqual(['2 - c', '3 - d', '4 - e'])
  await expect.poll(async () => (await world.node.inside.blobs.stat(digest)).ok).toBe(false)
  world.nowMs += 5.5 * DAY_MS
  await broker.maintain()
  expect(await readAll(log)).toEqual(['4 - e'])
  world.nowMs += DAY_MS
  await broker.maintain()
  const next = await logOf(await world.takeOver())
  expect([next.startOffset, next.endOffset, next.sizeBytes]).toEqual([5, 5, 0])
  // The first purge is audited at once, and those within the next hour together.
  await world.timers.advance(3_600_000)
  await broker.maintain()
  await expect
    .poll(() => world.node.audited.map(({ detail }) => detail))
    .toEqual(['2 messages, by the retention policy', '3 messages, by the retention policy'])
})

test('retention goes by the time of the cluster, whatever the clock of the owner shows', async () => {
  const broker = await world.takeOver()
  const log = await logOf(broker)
  world.ownClockAheadMs = -30 * DAY_MS
  got(await log.append(batchOf(['a'])))
  world.ownClockAheadMs = 30 * DAY_MS
  await broker.maintain()
  expect(await readAll(log)).toEqual(['0 - a'])
})

test('the quota refuses appends until something is deleted', async () => {
  const broker = await world.takeOver({ quota: 2_500 })
  const [one, other] = [await logOf(broker, 'one'), await logOf(broker, 'other')]
  const batch = batchOf(['x'.repeat(1_000)])
  for (const log of [one, other]) got(await log.append(batch))
  expect((await other.append(batch)).error.detail).toMatch(
    /'shop' has reached its messaging quota of 2.4 KB/,
  )
  got(await broker.deleteTopic('one'))
  expect(got(await other.append(batch))).toBe(1)
})

test('the quota counts an append that is under way while the usage is counted anew', async () => {
  const broker = await world.takeOver({ quota: 1_500 })
  const log = await logOf(broker)
  const gate = Promise.withResolvers<void>()
  world.intercept = (write) => gate.promise.then(write)
  const batch = batchOf(['x'.repeat(1_000)])
  const first = log.append(batch)
  await broker.maintain()
  const second = log.append(batch)
  gate.resolve()
  expect([kindOf(await first), kindOf(await second)]).toEqual([0, 'quota-exceeded'])
})

test('compaction keeps the last record of each key, and a tombstone for a day', async () => {
  const broker = await world.takeOver()
  got(await broker.createTopic('t', { config: { 'cleanup.policy': 'compact' } }))
  const log = await logOf(broker)
  const append = async (...pairs) => {
    got(
      await log.append(
        batchOf(
          pairs.map(([key, value]) => ({ key, value })),
          { compression: 'gzip' },
        ),
      ),
    )
  }
  await append(['a', '1'], ['b', '1'], ['c', '1'])
  got(await log.seal())
  await append(['a', '2'], ['b', null])
  await append(['a', '3'], ['d', '1'])
  world.nowMs += 30 * DAY_MS
  await broker.maintain()
  await broker.namespace.clean()
  expect(await readAll(log)).toEqual(['2 c 1', '4 b -', '5 a 3', '6 d 1'])
  world.nowMs += DAY_MS
  await broker.namespace.clean()
  const next = await logOf(await world.takeOver())
  expect(await readAll(next)).toEqual(['2 c 1', '5 a 3', '6 d 1'])
  expect([next.state.segments.length, await readAll(next, 3)]).toEqual([1, ['5 a 3', '6 d 1']])
})
