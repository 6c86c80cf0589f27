import { afterEach, expect, test } from 'vitest'
import {
  budgeted,
  concurrentComparisons,
  divideHeap,
  SHARES,
} from '../../../src/maven/store/heap-budget.ts'

const MiB = 1_024 ** 2

afterEach(() => divideHeap(Number.MAX_SAFE_INTEGER))

const cachesBytes = () =>
  Object.entries(SHARES).reduce((sum, [name, { fullBytes }]) => sum + budgeted(name, fullBytes), 0)

test('the shares add up to the whole', () => {
  expect(Object.values(SHARES).reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(1)
})

test('in the heap of a 512 MB machine, the caches leave room for one comparison', () => {
  divideHeap(256 * MiB)
  expect(cachesBytes()).toBeLessThan(72 * MiB)
  expect(concurrentComparisons()).toBe(1)
})

test('a heap that is too small still has caches, and runs a comparison', () => {
  divideHeap(64 * MiB)
  expect(budgeted('views', 10_000)).toBeGreaterThan(500)
  expect(concurrentComparisons()).toBe(1)
})

test.each([2_048 * MiB])('with a heap of %s, nothing is limited further', (heapBytes) => {
  divideHeap(heapBytes)
  for (const name of [...Object.keys(SHARES), 'comparison'])
    expect(budgeted(name, 1_000), name).toBe(1_000)
  expect(concurrentComparisons()).toBe(2)
})
