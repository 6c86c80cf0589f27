import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { AdvisorySet } from '../../../../src/maven/advisories/osv/advisory-set.ts'
import { Dismissals } from '../../../../src/maven/advisories/osv/dismissals.ts'
import { Matcher } from '../../../../src/maven/advisories/osv/matcher.ts'

/** Makes an advisory of each interval. */
function matcherOf(intervals) {
  const set = new AdvisorySet()
  for (const [at, interval] of intervals.entries()) {
    const packages = [{ name: 'g:a', intervals: [interval], versions: [] }]
    set.add({ id: `X-${at}`, aliases: [], summary: '', severity: 'high', packages })
  }
  return new Matcher({ set, dismissals: new Dismissals([]), nowMs: () => 0 })
}

test('the upgrade is the lowest higher version without an advisory', async () => {
  const interval = fc.tuple(fc.nat(12), fc.integer({ min: 1, max: 5 }))
  await fc.assert(
    fc.property(fc.array(interval, { maxLength: 6 }), fc.nat(12), (intervals, used) => {
      let clean = used
      while (intervals.some(([from, length]) => from <= clean && clean < from + length)) clean++
      const matcher = matcherOf(
        intervals.map(([from, length]) => ({ introduced: `${from}`, fixed: `${from + length}` })),
      )
      expect(matcher.upgradeOf(`g:a:${used}`)).toEqual({
        component: `g:a:${used}`,
        to: clean === used ? undefined : `${clean}`,
        unfixed: 0,
      })
    }),
  )
})

test("keeps Guava's flavor", () => {
  const matcher = matcherOf([{ fixed: '32.0.0-android' }])
  expect(matcher.upgradeOf('g:a:30.1-jre').to).toBe('32.0.0-jre')
  expect(matcher.upgradeOf('g:a:30.1-android').to).toBe('32.0.0-android')
})

test('counts the advisories that no upgrade fixes', () => {
  const matcher = matcherOf([{ fixed: '2' }, { introduced: '1' }, { lastAffected: '1.5' }])
  expect(matcher.upgradeOf('g:a:1')).toMatchObject({ to: '2', unfixed: 1 })
  expect(matcher.upgradeOf('g:a:3')).toMatchObject({ to: undefined, unfixed: 1 })
})
