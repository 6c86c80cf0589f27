import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { matchesClaims } from '../../../../src/node/access/trust/claims.ts'

const matches = (pattern: string, value: unknown, name = 'claim') =>
  matchesClaims({ audience: 'a', claims: { [name]: pattern } }, { aud: 'a', claim: value })

test.each([
  ['true', true, true],
  ['42', 42, true],
  ['ops', ['dev', 'ops'], true],
  ['*', null, false],
  ['*', { a: 1 }, false],
  ['a.c', 'abc', false],
])('the pattern %s matches %j: %s', (pattern, value, expected) => {
  expect(matches(pattern, value)).toBe(expected)
})

test('a claim that every object inherits is not in the token', () => {
  expect(matches('*', 'any', 'constructor')).toBe(false)
})

test('a pattern matches as the regular expression with .* for each star', async () => {
  const textOf = (...letters: string[]) =>
    fc.string({ unit: fc.constantFrom(...letters), maxLength: 6 })
  await fc.assert(
    fc.property(textOf('a', 'b', '*'), textOf('a', 'b'), (pattern, text) => {
      expect(matches(pattern, text)).toBe(
        new RegExp(`^${pattern.replaceAll('*', '.*')}$`).test(text),
      )
    }),
    { numRuns: 1_000 },
  )
})
