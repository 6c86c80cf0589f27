import { expect, test } from 'vitest'
import { GuessBudget, JAR_CREDIT, POM_CREDIT } from '../../../src/maven/proxy/guess-budget.ts'

test.each([
  [2, 10_000],
  [4, 796],
  [Infinity, 400],
])('if one guess in %s is used, %i of 10,000 are sent', (usedEvery, expected) => {
  const budget = new GuessBudget(POM_CREDIT)
  let sent = 0
  while (sent < 10_000 && !budget.isExhausted(sent)) {
    if (sent > 0 && sent % usedEvery === 0) budget.recordUse()
    budget.spend(sent++)
  }
  expect(sent).toBe(expected)
})

test.each([
  [10, true],
  [3, false],
])('if one jar in %i is not used, guessing goes on: %s', (unusedEvery, goesOn) => {
  const budget = new GuessBudget(JAR_CREDIT)
  for (let sent = 0; sent < 10_000 && !budget.isExhausted(0); sent++) {
    if (sent % unusedEvery > 0) budget.recordUse()
    budget.spend(0)
  }
  expect(budget.isExhausted(0)).toBe(!goesOn)
})

test('declined guesses exhaust the budget only in a row', () => {
  const budget = new GuessBudget(POM_CREDIT)
  const decline = (count) => {
    for (let left = count; left > 0; left--) budget.recordDeclined()
    return budget.isExhausted(0)
  }
  budget.spend(0)
  expect(decline(19)).toBe(false)
  budget.recordServed()
  expect([decline(19), decline(1)]).toEqual([false, true])
  budget.recordUse()
  expect(decline(0)).toBe(false)
})

test('guesses begin with few connections again after half an hour without any', () => {
  const budget = new GuessBudget(POM_CREDIT)
  budget.spend(0)
  budget.recordUse()
  expect([0, 30 * 60_000].map((nowMs) => budget.connections(nowMs))).toEqual([5, 4])
})

test('a clock that is set back does not prolong the pause', () => {
  const budget = new GuessBudget(POM_CREDIT)
  while (!budget.isExhausted(1_000)) budget.spend(1_000)
  expect(budget.isExhausted(0)).toBe(false)
})
