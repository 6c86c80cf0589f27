import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { ChangeBatches } from '../../../../src/maven/advisories/contents/change-batches.ts'

function openBatches(handled = async () => {}) {
  const sizes: number[] = []
  const timers: (() => void)[] = []
  const batches = new ChangeBatches({
    handle(changes) {
      sizes.push(changes.length)
      return handled()
    },
    sleep: () => new Promise((resolve) => timers.push(resolve)),
  })
  const add = () => batches.add({ repository: 'r', artifactDirectory: 'com/acme/app' })
  return { batches, add, sizes, timers }
}

test('changes that arrive one after the other are handled together', async () => {
  const { batches, add, sizes, timers } = openBatches()
  for (let at = 0; at < 10; at++) await add()
  timers[0]()
  await setImmediate()
  expect(sizes).toEqual([])
  timers[1]()
  await expect.poll(() => batches.isEmpty).toBe(true)
  expect(sizes).toEqual([10])
})

test('a steady trickle of changes is handled after five waits', async () => {
  const { add, sizes, timers } = openBatches()
  await add()
  for (let at = 0; at < 5; at++) {
    await add()
    timers[at]()
    await setImmediate()
  }
  expect(sizes).toEqual([6])
})

test('a full batch starts at once, and its timer does not cut the next batch short', async () => {
  const { add, sizes, timers } = openBatches()
  for (let at = 0; at < 70; at++) await add()
  for (const at of [0, 2]) {
    timers[at]()
    await setImmediate()
  }
  expect(sizes).toEqual([64])
})

test('a flush also waits for a batch that has already started', async () => {
  const { promise, resolve } = Promise.withResolvers<void>()
  const { batches, add } = openBatches(() => promise)
  await add()
  void batches.flush()
  const flushed = batches.flush().then(() => 'flushed')
  expect(await Promise.race([flushed, setImmediate()])).toBeUndefined()
  expect(batches.isEmpty).toBe(false)
  resolve()
  await flushed
  expect(batches.isEmpty).toBe(true)
})
