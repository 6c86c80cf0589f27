import { expect, test } from 'vitest'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { NegativeCache } from '../../../src/maven/proxy/negative-cache.ts'
import { UpstreamHealth } from '../../../src/maven/proxy/upstream-health.ts'

function blockedAt(nowMs: number): UpstreamHealth {
  const health = new UpstreamHealth()
  for (let i = 0; i < 3; i++) health.fail(health.admit(nowMs), nowMs)
  return health
}

test('requests that fail together are one incident', () => {
  const health = new UpstreamHealth()
  const states = [1, 2, 3].map(() => {
    const tickets = Array.from({ length: 20 }, () => health.admit(0))
    for (const ticket of tickets) health.fail(ticket, 0)
    return health.state(0)
  })
  expect(states).toMatchObject([{ kind: 'open' }, { kind: 'open' }, { waitMs: 4_000 }])
})

test('only a failed trial lengthens the pause, which begins when the trial is sent', () => {
  const health = blockedAt(0)
  const trialsS = []
  for (let second = 0; second < 300; second++) {
    const ticket = health.admit(second * 1_000)
    if (ticket === undefined) continue
    trialsS.push(second)
    expect(health.admit(second * 1_000)).toBeUndefined()
    health.fail(ticket, second * 1_000 + 900)
  }
  expect(trialsS).toEqual([4, 12, 22, 32, 42, 52, 62, 72, 82, 92, 102, 122, 162, 222, 282])
  health.recordResponse()
  expect(health.state(300_000)).toEqual({ kind: 'open' })
})

test('a clock that is set back ends blocks, rests and what was believed', () => {
  const health = blockedAt(1_000_000)
  health.pauseForRateLimit(1_000_000)
  expect(health.admit(0)).toBeDefined()
  const absences = new NegativeCache()
  absences.add('a', parseLayout('a'), 1_000_000)
  expect(absences.consecutiveMisses('a', 1_000_001)).toBe(1)
  expect(absences.consecutiveMisses('a', 0)).toBe(0)
})

/** The pauses in seconds, if the first request after each is limited again. */
function restsS(health: UpstreamHealth, times: number, wantedMs?: number): number[] {
  let nowMs = 0
  return Array.from({ length: times }, () => {
    const ms = health.pauseForRateLimit(nowMs, wantedMs)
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
  for (let i = 0; i < 20; i++) expect(health.pauseForRateLimit(0)).toBe(10_000)
  expect(health.pauseForRateLimit(0, 1_000)).toBe(10_000)
  expect(health.pauseForRateLimit(0, 15_000)).toBe(15_000)
  health.succeed(1)
  expect(health.pauseForRateLimit(15_000)).toBe(20_000)
})

test('a success after a pause makes the next pause short again', () => {
  const health = new UpstreamHealth()
  restsS(health, 3)
  health.succeed(70_000)
  expect(health.pauseForRateLimit(70_000)).toBe(10_000)
})
