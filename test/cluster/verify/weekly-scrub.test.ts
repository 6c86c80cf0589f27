import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { WeeklyScrub } from '../../../src/cluster/verify/weekly-scrub.driver.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const MINUTE_MS = 60_000
const WEEK_MS = 7 * 24 * 60 * MINUTE_MS
const { signal } = new AbortController()

let path: string
let read: number[]
let rounds: number

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'] })
  path = join(temporaryDirectory(), 'scrub.json')
  read = []
  rounds = 0
})
afterEach(() => void vi.useRealTimers())

async function open(failsAt?: number | 'finish'): Promise<WeeklyScrub> {
  const scrub = new WeeklyScrub({
    path,
    async scrub(partition) {
      read.push(partition)
      if (partition === failsAt) throw new Error('damaged')
    },
    async finish() {
      if (failsAt === 'finish') throw new Error('damaged')
      rounds++
    },
  })
  await scrub.advance(signal)
  return scrub
}

/** Lets time pass, and the scrub do all that is due. */
async function pass(scrub: WeeklyScrub, durationMs: number): Promise<void> {
  vi.setSystemTime(Date.now() + durationMs)
  for (let before = -1; read.length > before; await scrub.advance(signal).catch(() => {})) {
    before = read.length
  }
}

test('reads each partition once a week, and goes on after a restart or a failure', async () => {
  await pass(await open(2), 50 * MINUTE_MS)
  expect(read).toEqual([0, 1, 2, 3, 4])
  const restarted = await open()
  expect(restarted.finishedMs).toBeUndefined()
  await pass(restarted, WEEK_MS - 50 * MINUTE_MS)
  expect(read).toEqual(Array.from({ length: 1_024 }, (_, partition) => partition))
  expect([rounds, (await open()).finishedMs]).toEqual([1, undefined])
  // Skip to the last partition of the next round, in which nothing fails.
  const position = JSON.parse(readFileSync(path, 'utf8'))
  writeFileSync(path, JSON.stringify({ ...position, partition: 1_023 }))
  await pass(await open(), 10 * MINUTE_MS)
  expect([rounds, (await open()).finishedMs]).toEqual([2, Date.now()])
})

test.each([1_023, 'finish'])(
  'a round does not count as finished if step %s fails',
  async (step) => {
    writeFileSync(path, JSON.stringify({ partition: 1_023, dueMs: Date.now() + 1, finishedMs: 5 }))
    const scrub = await open(step)
    await pass(scrub, MINUTE_MS)
    expect([read, scrub.finishedMs]).toEqual([[1_023], 5])
  },
)

test('goes on when the clock was set back', async () => {
  const scrub = await open()
  await pass(scrub, -WEEK_MS)
  await pass(scrub, 10 * MINUTE_MS)
  expect(read).toEqual([0, 1])
})

test.each(['', '{"partition":5000,"dueMs":0}', 'null'])('starts over from %j', async (text) => {
  writeFileSync(path, text)
  await pass(await open(), 10 * MINUTE_MS)
  expect(read).toEqual([0])
})
