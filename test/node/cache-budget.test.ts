import { expect, test } from 'vitest'
import { cacheBudgetOf } from '../../src/node/cache-budget.ts'

const MiB = 1_024 ** 2
const GiB = 1_024 * MiB

const totalOf = ({ entryBytes, blobBytes }) => entryBytes + blobBytes

test.each([
  [512 * MiB, 32 * MiB],
  [4 * GiB, 256 * MiB],
  [256 * GiB, GiB],
])('with %d bytes of memory, the default budget is %d bytes', (memoryBytes, budgetBytes) => {
  expect(totalOf(cacheBudgetOf(undefined, memoryBytes))).toBe(budgetBytes)
})

test.each([0, 1, 64 * MiB, 8 * GiB])(
  'a setting of %d bytes limits all caches together',
  (bytes) => {
    expect(totalOf(cacheBudgetOf(bytes, 16 * GiB))).toBe(bytes)
  },
)
