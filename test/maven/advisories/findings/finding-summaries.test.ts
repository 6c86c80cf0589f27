import { expect, test } from 'vitest'
import { err, ok } from '../../../../src/base/result.ts'
import { FindingSummaries } from '../../../../src/maven/advisories/findings/finding-summaries.ts'
import { createPrincipal } from '../../../../src/slice/principal.ts'

const readerOf = (name, groupId) =>
  createPrincipal({ name, isAnonymous: false, permissions: [{ action: 'read', groupId }] })
const [ANN, BOB, GUEST] = [readerOf('ann', 'com'), readerOf('bob', 'com'), readerOf('guest', 'org')]

/** Every listing takes `durationMs`, and finds one library more than the last. */
function setUp(durationMs: number) {
  const clock = { nowMs: 0 }
  const summaries = new FindingSummaries(() => clock.nowMs)
  const libraries = []
  const list = async () => {
    clock.nowMs += durationMs
    libraries.push({ severity: 'high' })
    return ok({ libraries, doubts: [] })
  }
  const count = async (principal) => (await summaries.of(principal, list)).value.libraries
  return { clock, summaries, count }
}

test('a fast listing is repeated for every visit', async () => {
  const { count } = setUp(50)
  expect([await count(ANN), await count(ANN)]).toEqual([1, 2])
})

test('each library counts once, under its worst severity', async () => {
  const libraries = ['critical', 'critical', 'low'].map((severity) => ({ severity }))
  const { value } = await setUp(50).summaries.of(ANN, async () => ok({ libraries, doubts: [] }))
  expect(value.bySeverity).toEqual([
    { severity: 'critical', libraries: 2 },
    { severity: 'low', libraries: 1 },
  ])
})

test('a slow listing is shared for a while, only among users with equal permissions', async () => {
  const { clock, count } = setUp(10_000)
  expect(await Promise.all([ANN, BOB, ANN].map(count))).toEqual([1, 1, 1])
  expect(await count(GUEST)).toBe(2)
  clock.nowMs += 600_000
  expect(await count(BOB)).toBe(3)
})

test('a failed listing gives no summary, and is not reused', async () => {
  const { summaries, count } = setUp(10_000)
  const failure = err({ kind: 'unavailable' })
  expect(await summaries.of(ANN, async () => failure)).toEqual(failure)
  expect(await count(ANN)).toBe(1)
})
