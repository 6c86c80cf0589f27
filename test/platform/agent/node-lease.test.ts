import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import type { ClusterStatus } from '../../../src/cluster/membership/index.ts'
import { NodeLease } from '../../../src/platform/agent/node-lease.driver.ts'

test('the only member of a cluster may run what is assigned to it', async () => {
  const self = 'n1' as NodeId
  const status = { self, members: [{ id: self, role: 'voter', state: 'up' }] } as object
  const renewed = Promise.withResolvers<void>()
  const nodeLease = new NodeLease({
    isAlone: false,
    members: { status: () => status as ClusterStatus },
    sendHeartbeat: async () => false,
    read: async () => true,
    renewed: renewed.resolve,
  })
  nodeLease.open()
  await renewed.promise
  expect(nodeLease.holds).toBe(true)
  nodeLease.close()
})
