import { expect, test } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import { ChunkPlacement } from '../../../src/cluster/blob/chunk-placement.ts'
import { encodeReference, withOffloaded } from '../../../src/cluster/blob/chunk-reference.ts'
import { MissingStore } from '../../../src/cluster/blob/offload/missing-store.driver.ts'
import { ChunkCatalog } from '../../../src/cluster/blob/repair/index.ts'

test('scans a partition again after its references could not be read', async () => {
  const digest = 'a'.repeat(64)
  const entry = { digest, sizeBytes: 1, format: 2, checksums: [0] }
  const value = withOffloaded(encodeReference(entry, 0), true)
  let isDamaged = true
  const map = {
    async *entriesHere() {
      if (isDamaged) throw new Error('a record is damaged')
      yield { partitionKey: digest, sortKey: `${digest}/${'b'.repeat(32)}`, value }
    },
  }
  const row = { replicas: ['n1'], primary: 'n1', epoch: 1 }
  const placement = new ChunkPlacement({ self: 'n1', row: () => row, members: () => ['n1'] })
  const catalog = new ChunkCatalog({ map, placement, isIndexed: () => true })
  const control = { get: async () => ok(undefined) }
  const missingStore = new MissingStore({ catalog, control, report: () => {} })
  const { signal } = new AbortController()
  await missingStore.advance(signal)

  missingStore.referenceChanged(0, value)
  await expect(missingStore.advance(signal)).rejects.toThrow('a record is damaged')
  isDamaged = false
  await missingStore.advance(signal)
  expect(missingStore.status.failure).toBeDefined()
})
