import { setImmediate as turn } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { compareMethods } from '../../../src/maven/compare/compare-admin.ts'
import { divideHeap } from '../../../src/maven/store/heap-budget.ts'
import { openRepository } from '../fixture.ts'
import { noPause } from './fixture.ts'

/** Starts comparisons of local jars, each of which runs until `end` closes its empty body. */
async function startComparisons(heapMiB: number, length: number) {
  const repository = await openRepository('any')
  onTestFinished(repository.close)
  divideHeap(heapMiB * 1_024 ** 2)
  onTestFinished(() => divideHeap(Number.MAX_SAFE_INTEGER))
  const parts = { ...repository, pace: { pause: noPause }, noteGarbage() {} }
  const method = compareMethods(() => parts).find((it) => it.describe().name === 'compare-jar')
  const calls = Array.from({ length }, () => {
    const upload = new TransformStream()
    const call = { state: 'sent', end: () => upload.writable.close() }
    const result = method.invoke(
      {},
      {
        signal: new AbortController().signal,
        progress: () => Object.assign(call, { state: 'waiting' }),
        body: () => Object.assign(call, { state: 'running' }) && upload.readable,
      },
    )
    return Object.assign(call, { result })
  })
  const states = () => turn().then(() => calls.map(({ state }) => state))
  return { calls, states, pass: repository.pass }
}

test('a large heap runs two comparisons at a time', async () => {
  const { states } = await startComparisons(2_048, 3)
  expect(await states()).toEqual(['running', 'running', 'waiting'])
})

test('in a small heap a second comparison waits its turn, for up to five minutes', async () => {
  const { calls, states, pass } = await startComparisons(256, 3)
  expect(await states()).toEqual(['running', 'waiting', 'waiting'])
  pass(4)
  await calls[0].end()
  expect(await states()).toEqual(['running', 'running', 'waiting'])
  pass(4)
  await calls[1].end()
  expect(await calls[2].result).toMatchObject({ error: { kind: 'unavailable' } })
})
