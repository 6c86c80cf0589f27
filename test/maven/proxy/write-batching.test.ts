import { expect, test } from 'vitest'
import { WriteBatching } from '../../../src/maven/proxy/write-batching.ts'
import { VirtualClock } from '../../twin/clock.ts'

test.each([
  ['a single fetch writes immediately', 1, [0, 10, 20, 30]],
  ['concurrent fetches write together', 16, [25, 25, 25, 55]],
])('%s', async (_, fetchCount, expectedMs) => {
  const clock = new VirtualClock()
  const startMs = clock.nowMs()
  const batching = new WriteBatching((ms) => clock.sleep(ms))
  const writtenMs = [0, 10, 20, 30].map(async (arrivalMs) => {
    await clock.sleep(arrivalMs)
    await batching.nextBatch(fetchCount)
    return clock.nowMs() - startMs
  })
  await clock.advance(100)
  expect(await Promise.all(writtenMs)).toEqual(expectedMs)
})
