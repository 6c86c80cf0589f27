import { expect, test } from 'vitest'
import { NegativeCache } from '../../../src/maven/proxy/negative-cache.ts'
import { UpstreamHealth } from '../../../src/maven/proxy/upstream-health.ts'

test('a remote that goes on failing is asked by one request at a time, ever more rarely', () => {
  const health = new UpstreamHealth()
  expect([health.fail(0), health.fail(0), health.fail(0)]).toEqual([false, false, true])
  expect(health.admit(9_999)).toMatchObject({ kind: 'blocked' })
  expect(health.state(10_000)).toEqual({ kind: 'blocked', waitMs: 0 })
  expect(health.admit(10_000)).toEqual({ kind: 'open' })
  expect(health.admit(10_001)).toMatchObject({ kind: 'blocked' })
  expect(health.fail(10_100)).toBe(false)
  expect(health.admit(30_000)).toMatchObject({ kind: 'blocked' })
  expect(health.admit(30_100)).toEqual({ kind: 'open' })
  health.succeed(30_100)
  expect(health.state(30_101)).toEqual({ kind: 'open' })
  expect(health.admit(30_101)).toEqual({ kind: 'open' })
})

test('a clock that is set back ends blocks, rests and what was believed', () => {
  const health = new UpstreamHealth()
  for (let i = 0; i < 3; i++) health.fail(1_000_000)
  health.rest(1_000_000)
  expect(health.admit(0)).toEqual({ kind: 'open' })
  const absences = new NegativeCache()
  absences.add('a', 1_000_000)
  expect(absences.countMiss('a', 1_000_001)).toBe(1)
  expect(absences.countMiss('a', 0)).toBe(0)
})

/** The pauses in seconds, if the first request after each is limited again. */
function restsS(health: UpstreamHealth, times: number, wantedMs?: number): number[] {
  let nowMs = 0
  return Array.from({ length: times }, () => {
    const ms = health.rest(nowMs, wantedMs)
    nowMs += ms
    return ms / 1_000
  })
}

test.each([
  [undefined, [10, 20, 40, 80, 160, 320, 600, 600]],
  [0, [0, 1, 2, 4]],
  [3_000, [3, 3, 3, 4, 8]],
  [1_800_000, [1_800, 1_800]],
  [86_400_000, [3_600, 3_600]],
])('repeated rate limits that ask for %s ms get pauses of %j s', (wantedMs, pauses) => {
  expect(restsS(new UpstreamHealth(), pauses.length, wantedMs)).toEqual(pauses)
})

test('answers to requests that were under way neither double, shorten nor forgive a pause', () => {
  const health = new UpstreamHealth()
  for (let i = 0; i < 20; i++) expect(health.rest(0)).toBe(10_000)
  expect(health.rest(0, 1_000)).toBe(10_000)
  expect(health.rest(0, 15_000)).toBe(15_000)
  health.succeed(1)
  expect(health.rest(15_000)).toBe(20_000)
})

test('a success after a pause makes the next pause short again', () => {
  const health = new UpstreamHealth()
  restsS(health, 3)
  health.succeed(70_000)
  expect(health.rest(70_000)).toBe(10_000)
})
