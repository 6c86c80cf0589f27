import { expect, test } from 'vitest'
import { Withdrawal } from '../../../src/cluster/membership/withdrawal.ts'

/** Lets a second pass, for one of three voters. */
function pass(withdrawal: Withdrawal, ownMs: number, othersMs = [0, 0]): boolean {
  withdrawal.tick(1_000, { ownMs, othersMs, voters: 3 })
  return withdrawal.isWithdrawn
}

/** The seconds for which the disk has to be fast after a stall. */
function probation(withdrawal: Withdrawal): number {
  expect(pass(withdrawal, 7_000)).toBe(true)
  let seconds = 0
  while (pass(withdrawal, 0)) seconds++
  return seconds
}

test.each([
  ['its disk has stalled', 7_000, [0, 2_000], true],
  ['its disk is only slow', 6_750, [0, 0], false],
  ['all disks have stalled, and the others report it later', 7_000, [4_000, 4_000], false],
  ['one of the two others has stalled too', 60_000, [0, 50_000], false],
  ['one of the two others is down', 60_000, [0], false],
])('whether a node withdraws when %s', (_when, ownMs, othersMs, isWithdrawn) => {
  expect(pass(new Withdrawal(), ownMs, othersMs)).toBe(isWithdrawn)
})

test('a node stays away while its disk is slow, unless the others need it', () => {
  const withdrawal = new Withdrawal()
  pass(withdrawal, 7_000)
  for (let second = 0; second < 100; second++) expect(pass(withdrawal, 3_000)).toBe(true)
  expect(pass(withdrawal, 3_000, [0])).toBe(false)
})

test('each further stall keeps it away for longer, until ten good minutes have passed', () => {
  const withdrawal = new Withdrawal()
  const seconds = Array.from({ length: 8 }, () => probation(withdrawal))
  expect(seconds).toEqual([0, 15, 30, 60, 120, 240, 300, 300])
  for (let second = 0; second < 600; second++) pass(withdrawal, 0)
  expect(probation(withdrawal)).toBe(0)
})
