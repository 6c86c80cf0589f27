import { expect, test } from 'vitest'
import { FAILOVER_WAIT_MS, FailoverWait } from '../../../src/cluster/partition/index.ts'

test('a request waits 20 seconds on a node that has a quorum', () => {
  const wait = new FailoverWait(1_000, FAILOVER_WAIT_MS)
  wait.observe(2_000, true)
  expect(wait.remainingMs(20_000)).toBe(1_000)
})

test('a request waits five seconds from the time that the quorum is missing', () => {
  const wait = new FailoverWait(0, FAILOVER_WAIT_MS)
  wait.observe(2_000, false)
  wait.observe(6_000, false)
  expect(wait.remainingMs(6_000)).toBe(1_000)
})

test('the full wait applies again when the quorum returns, and is never exceeded', () => {
  const wait = new FailoverWait(0, FAILOVER_WAIT_MS)
  wait.observe(0, false)
  wait.observe(4_000, true)
  expect(wait.remainingMs(4_000)).toBe(16_000)
  wait.observe(19_000, false)
  expect(wait.remainingMs(19_000)).toBe(1_000)
})
