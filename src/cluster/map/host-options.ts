import type { NodeId, PartitionId } from '../../base/ids.ts'
import type { Jobs } from '../../base/jobs.ts'
import type { Engine, HighWater } from '../../storage/index.ts'
import type { PartitionRow } from '../partition/index.ts'
import type { PeerNetwork } from '../wire/index.ts'

export type ReplicaHostOptions = {
  /** The storage engine. The caller owns it, and closes it after the host. */
  readonly engine: Engine
  /** The high-water marks. The host is their only user, and keeps them up to date. */
  readonly highWater: HighWater
  readonly self: NodeId
  /** Absent on a single node, which is the primary of every partition. */
  readonly cluster?: HostCluster | undefined
  /** If absent, background work is not reported, and replicas are compared only on request. */
  readonly jobs?: Jobs | undefined
  /** Called each time that damaged data of a partition is requested. */
  readonly damaged?: ((partition: PartitionId, reason: string) => void) | undefined
  /** Called when records of a partition have been repaired from other replicas. */
  readonly repaired?: ((partition: PartitionId, count: number) => void) | undefined
  /** Tick interval. Defaults to 100 ms, which the replica bounds assume. */
  readonly tickMs?: number | undefined
  /** Maximum size of the writes queued for the disk. Defaults to 64 MiB. */
  readonly waitingBytesMax?: number | undefined
}

export type HostCluster = {
  readonly directory: {
    /** Returns the partition's row, or undefined while there is no partition table. */
    row(partition: PartitionId): PartitionRow | undefined
    /** Calls `listener` immediately if there is a table, and whenever the table changes. */
    follow(listener: () => void): void
  }
  readonly network: PeerNetwork
  /** A removed node stays in its rows until another node can replace it. */
  isRemoved?(node: NodeId): boolean
  /**
   * Whether this node has had the same disk since its partitions were created. If so, an empty
   * replica means that there never was any data.
   */
  readonly isFirstDisk: boolean
  /**
   * Records whether this node's replica of a partition is known to be behind. Called for every row
   * that includes this node, before `follow` returns.
   */
  setBehind(partition: PartitionId, isBehind: boolean): void
}
