import { expect, test } from 'vitest'
import { decimalText, doubleText } from '../../../src/cache/redis/protocol/number.ts'

test.each([
  ['1.2345678901234568e20', '123456789012345680000'],
  ['1.2345678901234568e21', '1234567890123456800000'],
  ['-1.2345678901234568e21', '-1234567890123456800000'],
  ['1.2345678901234e21', '1.2345678901234e+21'],
  ['1e21', '1e+21'],
])('the double %s is written as %s', (given, written) => {
  expect(doubleText(Number(given))).toBe(written)
})

test('a negative decimal loses its sign only if it rounds to zero', () => {
  expect(decimalText(-1e-21)).toBe('0')
  expect(decimalText(-1e-7)).toBe('-0.0000001')
})
