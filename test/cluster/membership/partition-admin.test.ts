import { expect, test } from 'vitest'
import { PartitionAdmin } from '../../../src/cluster/membership/partition-admin.ts'
import { PartitionDirectory } from '../../../src/cluster/partition/directory.driver.ts'

test('a single node gives final answers to partition changes, and writes no table', async () => {
  const node = { self: 'node-1', isAlone: true, report() {} }
  const directory = new PartitionDirectory({
    ...node,
    read: () => undefined,
    control: { write: () => expect.unreachable() },
    relieved() {},
  })
  const admin = new PartitionAdmin({
    ...node,
    directory,
    members: () => ['node-1'],
    canMove: () => true,
    unavailableReason: () => undefined,
  })
  expect(await admin.setDraining('node-1', true)).toEqual({ kind: 'last-member' })
  expect(await admin.setDraining('node-1', false)).toBeUndefined()
  expect(await admin.acceptLoss()).toBeUndefined()
  expect(await admin.setReplicas(5)).toEqual({ kind: 'single-node' })
  expect(await directory.change((table) => ({ ...table, factor: 5 }))).toBe(false)
})
