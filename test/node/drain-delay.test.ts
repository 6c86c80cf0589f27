import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { DrainDelay } from '../../src/node/drain-delay.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }))
afterEach(() => void vi.useRealTimers())

function startDrain(oldestRequestMs = 0) {
  const http = { oldestRequestMs, setLeaving() {} }
  const delay = new DrainDelay({ http, stopDelayMs: () => 7_000 })
  delay.setDraining(true)
  return delay
}

test.each([
  ['during the stop delay', 6_999, 0, true],
  ['after the stop delay', 7_000, 0, false],
  ['with an upload that began during the delay', 20_000, 14_000, true],
  ['with a client that ignores readiness', 20_000, 100, false],
  ['with an upload that takes too long', 37_000, 40_000, false],
])('decides whether a drain waits %s', (_, elapsedMs, oldestRequestMs, hasClients) => {
  const delay = startDrain(oldestRequestMs)
  vi.advanceTimersByTime(elapsedMs)
  delay.setDraining(true)
  expect(delay.hasClients).toBe(hasClients)
})

test('a drain after a cancelled drain waits again', () => {
  const delay = startDrain()
  vi.advanceTimersByTime(10_000)
  delay.setDraining(false)
  expect(delay.hasClients).toBe(true)
  delay.setDraining(true)
  expect(delay.hasClients).toBe(true)
})
