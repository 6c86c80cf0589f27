import type { NodeId, PartitionId } from '../base/ids.ts'
import type { ReplicatedMap } from './map/map.driver.ts'
import type { ClusterMember } from './membership/member.driver.ts'
import type { NodeBlobs } from './node-blobs.driver.ts'
import { PARTITION_COUNT } from './partition/index.ts'
import type { LocalData } from './rebalance/index.ts'
import type { Vitals } from './wire/index.ts'

export type LocalDataParts = {
  readonly self: NodeId
  readonly member: ClusterMember
  readonly map: ReplicatedMap
  readonly blobs: NodeBlobs
  readonly vitals: { readonly last: Vitals | undefined }
}

/** Returns the view of this node's records, chunks and disk that partition moves need. */
export function localDataOf({ self, member, map, blobs, vitals }: LocalDataParts): LocalData {
  const { replicas } = map
  const { network, roles } = member
  /** Returns the replica if it is open. Otherwise starts opening it and returns undefined. */
  const replicaIfOpen = (partition: PartitionId) => {
    const replica = replicas.replica(partition)
    if (!(replica instanceof Promise)) return replica
    // A replica that fails to open is never ready. Callers that need its data report the error.
    replica.catch(() => {})
    return undefined
  }
  return {
    chunks: (partition) => blobs.partitionChunks(partition),
    hasRecords: (partition) => replicaIfOpen(partition)?.hasReachedEpoch === true,
    isEventualPending(partition) {
      const row = roles.partitions.row(partition)
      const eventual = (PARTITION_COUNT + partition) as PartitionId
      if (row?.primary !== self || !replicas.isUsed(eventual)) return false
      const isConnectedTarget = (id: NodeId) =>
        row.target?.includes(id) === true && network.isConnected(id)
      const unacknowledged = replicaIfOpen(eventual)?.unacknowledged()
      // The replica is still opening, or has not become the primary yet.
      if (unacknowledged === undefined) return true
      return unacknowledged.some(isConnectedTarget)
    },
    disk() {
      const { last } = vitals
      return last && { freeBytes: last.diskFreeBytes, totalBytes: last.diskTotalBytes }
    },
  }
}
