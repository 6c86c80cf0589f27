import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Batcher } from '../../src/base/batcher.ts'

function doubler(itemsMax: number) {
  const batches: { items: readonly number[]; end: () => void }[] = []
  const run = (items: readonly number[]) =>
    new Promise<number[]>((resolve) => {
      batches.push({ items, end: () => resolve(items.map((item) => 2 * item)) })
    })
  return { batches, batcher: new Batcher({ run, itemsMax, gather: async () => {} }) }
}

test('a full batch starts at once, and the rest when no batch is under way', async () => {
  const { batches, batcher } = doubler(3)
  const answers = [1, 2, 3, 4].map((item) => batcher.add(item))
  await setImmediate()
  answers.push(batcher.add(5))
  expect(batches.map(({ items }) => items)).toEqual([[1, 2, 3]])
  batches[0].end()
  await setImmediate()
  expect(batches[1].items).toEqual([4, 5])
  batches[1].end()
  expect(await Promise.all(answers)).toEqual([2, 4, 6, 8, 10])
})

test('a failed batch rejects its own items only', async () => {
  const run = async (items: readonly number[]) =>
    items.includes(0) ? Promise.reject(new Error('zero')) : items
  const batcher = new Batcher({ run, itemsMax: 2, gather: setImmediate })
  const settled = await Promise.allSettled([0, 1, 2].map((item) => batcher.add(item)))
  expect(settled.map(({ status }) => status)).toEqual(['rejected', 'rejected', 'fulfilled'])
})
