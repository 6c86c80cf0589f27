import { expect, onTestFinished, test } from 'vitest'
import { VALUE_BYTES_MAX } from '../../../src/base/port.ts'
import { systemJobs } from '../../../src/base/system-clock.driver.ts'
import { openReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { BatchWriter } from '../../../src/node/audit/batch-writer.ts'
import { openTwinStorage } from '../../cluster/fixture.ts'
import { DiskTwin } from '../../support/twin/disk.ts'

/** Flushes entries with the given keys and sizes, and returns the stored and the dropped keys. */
async function write(entries: [string, number][]) {
  const storage = await openTwinStorage(new DiskTwin())
  const map = await openReplicatedMap({ ...storage, self: 'node-1' })
  const space = map.space('audit')
  const dropped = []
  let count = 0
  const writer = new BatchWriter({
    newRequestId: () => `audit ${++count}`,
    jobs: systemJobs(() => {}),
    onDropped: ({ sortKey }) => dropped.push(sortKey),
  })
  onTestFinished(async () => {
    await writer.close()
    await map.close()
    await storage.close()
  })
  for (const [sortKey, size] of entries) {
    writer.add({ space, partitionKey: 'p', sortKey, value: { text: 'x'.repeat(size) } })
  }
  expect(await writer.flush()).toBeUndefined()
  const stored = []
  for (const [sortKey] of new Map(entries)) {
    if ((await space.get('p', sortKey)).value !== undefined) stored.push(sortKey)
  }
  return { stored, dropped }
}

test('an entry that is queued twice is stored with the others', async () => {
  const entries = ['a', 'b', 'a'].map((key) => [key, 1])
  expect(await write(entries)).toEqual({ stored: ['a', 'b'], dropped: [] })
})

test('large entries are split into several writes', async () => {
  const keys = Array.from({ length: 20 }, (_, at) => `${at}`)
  const entries = keys.map((key) => [key, VALUE_BYTES_MAX - 100])
  expect(await write(entries)).toEqual({ stored: keys, dropped: [] })
})

test('an entry that is too large is reported, and the others are stored', async () => {
  const entries = Object.entries({ a: 1, b: VALUE_BYTES_MAX, c: 1 })
  expect(await write(entries)).toEqual({ stored: ['a', 'c'], dropped: ['b'] })
})
