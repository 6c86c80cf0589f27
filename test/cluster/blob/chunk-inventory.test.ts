import { expect, test } from 'vitest'
import { ChunkInventory, emptyTally } from '../../../src/cluster/blob/repair/chunk-inventory.ts'

test('an outdated partition needs a count until a later count completes', () => {
  const inventory = new ChunkInventory()
  const finishEarlierCount = inventory.beginCount()
  inventory.markOutdated()
  finishEarlierCount(emptyTally())
  expect(inventory.needsCount).toBe(true)
  // A failed count never records its result.
  inventory.beginCount()
  expect(inventory.needsCount).toBe(true)
  inventory.beginCount()(emptyTally())
  expect(inventory.needsCount).toBe(false)
})
