import { expect, test } from 'vitest'
import { outagesOf, unexplainedMs } from './outages.ts'

test('a success ends an outage', () => {
  const failures = ['a', 'b', undefined, undefined, 'c']
  expect(outagesOf(failures.map((failure, sentMs) => ({ sentMs, failure })))).toEqual([
    { fromMs: 0, toMs: 1, failure: 'b' },
    { fromMs: 4, toMs: 4, failure: 'c' },
  ])
})

test.each([
  [[], 30],
  [[5, 45], 30],
  [[15, 20, 35], 15],
  [[12, 14], 26],
])('an outage from 10 to 40 that is explained at %j is unexplained for %d', (moments, ms) => {
  expect(unexplainedMs({ fromMs: 10, toMs: 40, failure: '' }, moments)).toBe(ms)
})
