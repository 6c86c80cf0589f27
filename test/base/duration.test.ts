import { expect, test } from 'vitest'
import { DAY_MS, HOUR_MS, roughDuration, showDuration } from '../../src/base/duration.ts'

test.each([
  [2_000, '2 s'],
  [119_000, '119 s'],
  [120_000, '2 min'],
  [2.9 * HOUR_MS, '2 h'],
  [47 * HOUR_MS, '47 h'],
  [400 * DAY_MS, '400 d'],
])('%d ms read %s in both formats', (durationMs, text) => {
  expect([roughDuration(durationMs), showDuration(durationMs)]).toEqual([text, text])
})

test.each([
  [-5, '0 s', '0 ms'],
  [0.256, '0 s', '0.26 ms'],
  [1_234.5, '1 s', '1,235 ms'],
])('%d ms read roughly %s, and else %s', (durationMs, rough, exact) => {
  expect([roughDuration(durationMs), showDuration(durationMs)]).toEqual([rough, exact])
})
