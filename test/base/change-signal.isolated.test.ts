import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { ChangeSignal } from '../../src/base/change-signal.ts'
import { systemClock } from '../../src/base/system-clock.driver.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test('a condition is checked after each change and at its deadline, and never in between', async () => {
  const changes = new ChangeSignal(systemClock)
  const checkedMs = []
  const never = changes.until(() => checkedMs.push(performance.now()) < 0, 1_000)
  const soon = changes.until(() => performance.now() > 0, 5_000)
  await vi.advanceTimersByTimeAsync(300)
  changes.notify()
  expect(await soon).toBe(true)
  await vi.advanceTimersByTimeAsync(700)
  expect([await never, checkedMs, vi.getTimerCount()]).toEqual([false, [0, 300, 1_000], 0])
})
