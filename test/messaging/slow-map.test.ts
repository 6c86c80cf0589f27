/** A map under heavy load refuses calls for a while, loses answers, and forgets requests. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { err } from '../../src/base/result.ts'
import { batchOf, got, logOf, readAll, World } from './fixture.ts'

let world: World
beforeEach(async () => {
  world = await World.open()
})
afterEach(() => world.node.close())

const BUSY = err({ kind: 'unavailable', reason: 'too many writes' })
const pass = (call) => call()

/** Lets time go by until the work is done. */
async function settled(work) {
  let result: unknown
  void work.then((it) => {
    result = it
  })
  while (result === undefined) await world.timers.advance(50)
  return result
}

/** The next write happens, but its answer is lost, and the map forgets its id. */
function loseNextAnswer(meanwhile = async () => {}): void {
  world.intercept = async (write) => {
    world.intercept = pass
    got(await write(crypto.randomUUID()))
    await meanwhile()
    return err({ kind: 'outcome-unknown', reason: 'no answer' })
  }
}

test('writes wait for a busy map, the topics stay open, and the service says so', async () => {
  const brokers = world.process()
  const broker = got(await brokers.get('shop'))
  const log = await logOf(broker)
  world.intercept = async () => BUSY
  const appended = log.append(batchOf(['a']))
  const problemAfter = async (ms) => {
    await world.timers.advance(ms)
    brokers.maintain()
    return brokers.outages.problem
  }
  expect(await problemAfter(9_000)).toBeUndefined()
  expect(await problemAfter(60_000)).toBe(
    "messages are delayed for shop: the cluster's data store is slow: too many writes",
  )
  world.intercept = pass
  expect(got(await settled(appended))).toBe(0)
  expect([broker.isClosed, await problemAfter(0)]).toEqual([false, undefined])
  expect(world.logged).toEqual([expect.stringMatching(/are unavailable.*too many writes/)])
})

test('topics are closed when the map cannot even be read, and the service says why', async () => {
  const brokers = world.process()
  const broker = got(await brokers.get('shop'))
  const log = await logOf(broker)
  world.intercept = world.interceptRead = async () => err({ kind: 'unavailable', reason: 'alone' })
  expect((await settled(log.append(batchOf(['a'])))).error.kind).toBe('unavailable')
  expect(broker.isClosed).toBe(true)
  expect(world.timers.nowMs()).toBeLessThan(15_000)
  const maintaining = world.timers.every(1_000, () => brokers.maintain())
  await world.timers.advance(30_000)
  expect(brokers.outages.problem).toContain("the cluster's data store cannot be reached: alone")
  world.intercept = world.interceptRead = pass
  await settled(brokers.get('shop'))
  maintaining.cancel()
  brokers.maintain()
  expect(brokers.outages.problem).toBeUndefined()
})

test('a takeover goes on when single reads fail', async () => {
  got(await (await logOf(await world.takeOver())).append(batchOf(['a'])))
  let count = 0
  world.interceptRead = async (read) => (count++ % 2 === 0 ? BUSY : read())
  expect(await readAll(await logOf(await settled(world.takeOver())))).toEqual(['0 - a'])
})

test('a repetition that conflicts with its own first attempt is no takeover', async () => {
  const broker = await world.takeOver()
  const log = await logOf(broker)
  for (const change of [() => log.append(batchOf(['a', 'b'])), () => log.deleteBefore(1)]) {
    loseNextAnswer()
    got(await settled(change()))
  }
  got(await log.append(batchOf(['c'])))
  expect(await readAll(await logOf(await world.takeOver()))).toEqual(['1 - b', '2 - c'])
})
