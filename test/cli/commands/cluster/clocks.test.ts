import { expect, test } from 'vitest'
import { describeClocks } from '../../../../src/safeguards/doctor/clocks.ts'

const DAY_MS = 86_400_000
const linesOf = (clocks) => describeClocks({ hasQuorum: true, clocks })
const offsets = (...all: number[]) => all.map((aheadMs, at) => ({ node: `n${at + 1}`, aheadMs }))

test('says nothing of clocks that agree, or of an older server', () => {
  expect(linesOf({ isKnown: true, offsets: offsets(0, 900, -3_000) })).toEqual([])
  expect(linesOf(undefined)).toEqual([])
})

test('names each clock that differs', () => {
  const [line] = linesOf({ isKnown: true, offsets: offsets(30 * DAY_MS, 0, -45_000) })
  expect(line).toContain('out of sync (n1 is 30 d ahead, n3 is 45 s behind).')
})

test('says how long a single node waits after a jump', () => {
  const [line] = linesOf({ isKnown: true, offsets: [], jump: { byMs: 9 * DAY_MS, waitMs: DAY_MS } })
  expect(line).toMatch(/JUMPED 9 d forward.*for another 24 h/)
})

test('says when the time is unknown', () => {
  expect(linesOf({ isKnown: false, offsets: [] })[0]).toContain('has paused deleting data by age')
})
