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
  health.succeed()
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
