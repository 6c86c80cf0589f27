import { expect, test } from 'vitest'
import { HealthyTimes } from '../../../src/platform/runner/healthy-times.ts'

test('the healthy time of an older runner is counted by its node, anew after each break', () => {
  const times = new HealthyTimes()
  const at = (nowMs, status = {}) =>
    times.complete([{ id: 'a', state: 'healthy', startedMs: 1, ...status }], nowMs)[0].healthyMs
  expect([at(100), at(600), at(700, { state: 'unhealthy' })]).toEqual([0, 500, undefined])
  expect([at(800), at(900), at(950, { startedMs: 2 })]).toEqual([0, 100, 0])
  expect(times.isRunnerOutdated).toBe(true)
  expect(at(2_000, { startedMs: 2, healthyMs: 7 })).toBe(7)
  expect(times.isRunnerOutdated).toBe(false)
})
