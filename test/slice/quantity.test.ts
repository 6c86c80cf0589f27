import { route } from 'aether/slice'
import { expect, test } from 'vitest'
import { abbreviateDuration, parseBytes, parseDuration } from '../../src/base/quantity.ts'

type Limits = { readonly timeout?: number | string; readonly maxBody?: number | string }

/** What becomes of them; undefined when they are refused. */
function limitsOf(given: Limits) {
  try {
    return route.get('/a', given, () => undefined)
  } catch {
    return undefined
  }
}
const msOf = (timeout: number | string) => limitsOf({ timeout })?.timeoutMs
const bytesOf = (maxBody: number | string) => limitsOf({ maxBody })?.bodyBytesMax

test('authors of slices write times and sizes as operators do', () => {
  for (const text of [
    '500ms',
    '1.5s',
    '2 m',
    '3MIN',
    '1h',
    '4w',
    '1y',
    '0s',
    '-1s',
    '5',
    '',
    'soon',
  ]) {
    expect([text, msOf(text)]).toEqual([text, parseDuration(text)])
  }
  for (const text of ['512', '1.5 GB', '2Gi', '64mb', '1k', '0', '-1', '', 'large']) {
    expect([text, bytesOf(text)]).toEqual([text, parseBytes(text)])
  }
  // Numbers are milliseconds and bytes.
  expect([1_500, 0.4, 0, Number.NaN].map(msOf)).toEqual([1_500, 1, undefined, undefined])
  expect([512, 0].map(bytesOf)).toEqual([512, undefined])
})

test.each([
  ['30 days', '30d'],
  ['1 Week', '1w'],
  ['1.5 hours', '1.5h'],
  ['10 minutes', '10m'],
  ['6 months', '180d'],
  ['2years', '2y'],
  ['500ms', '500ms'],
  ['some days', 'some days'],
])('%s is abbreviated as %s', (text, abbreviated) => {
  expect(abbreviateDuration(text)).toBe(abbreviated)
})
