import type { NodeId, PartitionId } from '../../base/ids.ts'
import type { Jobs } from '../../base/jobs.ts'
import type { Engine, HighWater } from '../../storage/index.ts'
import type { Feature } from '../feature.ts'
import type { PartitionRow } from '../partition/index.ts'
import type { PeerNetwork } from '../wire/index.ts'

export type ReplicaHostOptions = {
  /** Owned by the caller, who closes it after the host. */
  readonly engine: Engine
  /** Kept up to date by the host, which is its only user. */
  readonly highWater: HighWater
  readonly self: NodeId
  /** Absent on a single node, which leads everything. */
  readonly cluster?: HostCluster
  /** Without them background work is shown nowhere, and replicas are compared only on request. */
  readonly jobs?: Jobs
  /** Called each time that damaged data of a partition is requested. */
  readonly damaged?: (partition: PartitionId, reason: string) => void
  /** Called when records of a partition have been repaired from other replicas. */
  readonly repaired?: (partition: PartitionId, count: number) => void
  /** 100 ms if absent, for which the bounds of a replica are made. */
  readonly tickMs?: number
  /** The most bytes that may wait for the disk; 64 MiB if absent. */
  readonly waitingBytesMax?: number
}

export type HostCluster = {
  readonly directory: {
    /** Undefined while there is no table. */
    row(partition: PartitionId): PartitionRow | undefined
    /** Calls `listener` now if there is a table, and whenever it changes. */
    follow(listener: () => void): void
  }
  readonly network: PeerNetwork
  readonly isKnownByAll: (feature: Feature) => boolean
  /** As in `ReplicaOptions`. */
  readonly isFirstDisk: boolean
  /**
   * Reports whether this node's replica of a partition is known to be behind. Called for every row
   * with this node, before `follow` returns.
   */
  setBehind(partition: PartitionId, isBehind: boolean): void
}
