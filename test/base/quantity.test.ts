import { expect, test } from 'vitest'
import { showBytes, showPercent } from '../../src/base/quantity.ts'
import { showCount, showNumber } from '../../src/base/text.ts'

test.each([
  [0, '0 B'],
  [1_000, '1000 B'],
  [1_536, '1.5 KB'],
  [50_000_000, '48 MB'],
  [2 ** 30, '1.0 GB'],
  [2 ** 50, '1024 TB'],
])('%d bytes read %s', (bytes, text) => expect(showBytes(bytes)).toBe(text))

test.each([
  [0, '0%'],
  [0.000_01, '<0.1%'],
  [0.004, '0.4%'],
  [2 / 3, '66.7%'],
  [0.75, '75%'],
  [0.996, '99.6%'],
  [0.999_99, '>99.9%'],
  [1, '100%'],
  [12.5, '1,250%'],
])('the ratio %d reads %s', (ratio, text) => expect(showPercent(ratio)).toBe(text))

test('numbers have thousands separators and at most two decimals', () => {
  expect([1_234_567, 0.126, 2.5].map(showNumber)).toEqual(['1,234,567', '0.13', '2.5'])
  expect([showCount(1, 'file'), showCount(12_345, 'file')]).toEqual(['1 file', '12,345 files'])
})
