import { expect, test } from 'vitest'
import { retryOnConflict } from '../../src/base/retry-on-conflict.ts'

test.each([
  [0, 0],
  [63, 63],
  [64, 'contended'],
])('after %i conflicts it resolves with %s', async (count, expected) => {
  const attempt = async (conflicts) => (conflicts < count ? 'conflict' : conflicts)
  expect(await retryOnConflict('contended', attempt)).toBe(expected)
})
