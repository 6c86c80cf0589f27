import { expect, test } from 'vitest'
import { ResetBudget } from '../../../src/routing/http2/reset-budget.ts'

test.each([
  [0, 2_048],
  [10, 3_056],
  [31, 100_000],
])('with a reset every %i ms, %i of 100,000 are allowed', (intervalMs, expected) => {
  const budget = new ResetBudget()
  let allowed = 0
  while (allowed < 100_000 && budget.take(3_600_000 + allowed * intervalMs)) allowed++
  expect(allowed).toBe(expected)
})
