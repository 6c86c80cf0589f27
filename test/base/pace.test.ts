import { expect, test } from 'vitest'
import { systemEventLoop } from '../../src/base/event-loop.driver.ts'
import { Pace } from '../../src/base/pace.ts'

const RUN_MS = 10_000
const STEP_MS = 2

/** Runs background tasks in virtual time, and returns the share of the time that each task got. */
async function sharesOf(taskCount: number, utilizationAt: (nowMs: number) => number) {
  let nowMs = 0
  const pace = new Pace({
    nowMs: () => nowMs,
    nextTurn: async () => {},
    async utilizationDuring(ms) {
      nowMs += ms
      return utilizationAt(nowMs)
    },
  })
  const task = async () => {
    let workedMs = 0
    while (nowMs < RUN_MS) {
      nowMs += STEP_MS
      workedMs += STEP_MS
      await pace.pause()
    }
    return workedMs / nowMs
  }
  return Promise.all(Array.from({ length: taskCount }, task))
}

test('background work gets nearly all the time of an idle node', async () => {
  const [share] = await sharesOf(1, () => 0.05)
  expect(share).toBeGreaterThan(0.9)
})

test.each([1, 3])('%i tasks share a tenth of the time of a busy node', async (taskCount) => {
  for (const share of await sharesOf(taskCount, () => 1)) {
    expect(share * taskCount).toBeGreaterThanOrEqual(0.1)
    expect(share * taskCount).toBeLessThan(0.14)
  }
})

test('background work returns to full speed when the builds finish', async () => {
  const [share] = await sharesOf(1, (nowMs) => (nowMs < RUN_MS / 2 ? 0.3 : 0))
  expect(share).toBeCloseTo(0.53, 1)
})

test('a pause detects a saturated event loop, and still ends', async () => {
  const pace = new Pace(systemEventLoop)
  let load = setImmediate(function spin() {
    load = setImmediate(spin)
  })
  await pace.pause()
  clearImmediate(load)
  expect(pace.isBusy).toBe(true)
})
