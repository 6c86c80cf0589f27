import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { BlobWorld } from './blob-world.ts'

test('a deleted blob frees its chunks while the sweeper rests after a slow scan', async () => {
  const world = await BlobWorld.open({ nodes: ['n1'], replicas: ['n1'] })
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => {
    vi.useRealTimers()
    return world.close()
  })
  const { store, maintenance } = world.node('n1')
  const put = async () => (await store.put(Readable.from([randomBytes(70_000)]))).value
  const [first, second, shared] = [await put(), await put(), await put()]
  await store.retain(shared.digest)
  const pass = async (seconds: number) => {
    for (let count = 0; count < seconds; count++) {
      vi.advanceTimersByTime(1_000)
      await maintenance.sweeper.advance(new AbortController().signal)
    }
  }
  // On a busy node, reading all references takes a minute.
  const partitionsWith = world.map.partitionsWith.bind(world.map)
  let fullScans = 0
  world.map.partitionsWith = (space) => {
    fullScans++
    vi.advanceTimersByTime(60_000)
    return partitionsWith(space)
  }
  await store.release(first.digest, first.reference)
  await pass(5)
  await store.release(second.digest, second.reference)
  await store.release(shared.digest, shared.reference)
  await pass(5)
  expect(await world.heldBy('n1')).toEqual([shared.digest])
  expect(fullScans).toBe(1)
})
