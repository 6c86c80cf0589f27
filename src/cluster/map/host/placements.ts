import type { NodeId, PartitionId } from '../../../base/ids.ts'
import { followsPartition, type PartitionRow } from '../../partition/index.ts'
import type { ReplicaHostOptions } from '../host-options.ts'
import { consistencyOf, rowNumberOf } from '../partitioning.ts'

/** The epoch of all partitions on a single node. */
const SINGLE_NODE_EPOCH = 1

/** Looks up the replicas and the primary of a partition in the current partition table. */
export class Placements {
  readonly #cluster: ReplicaHostOptions['cluster']
  readonly #self: NodeId

  constructor({ cluster, self }: ReplicaHostOptions) {
    this.#cluster = cluster
    this.#self = self
  }

  /** Returns the partition's row, or undefined while there is no table. */
  of(partition: PartitionId): PartitionRow | undefined {
    if (this.#cluster !== undefined) return this.#cluster.directory.row(rowNumberOf(partition))
    return { epoch: SINGLE_NODE_EPOCH, primary: this.#self, replicas: [this.#self] }
  }

  /** Reports whether this node is the primary and the partition has other replicas or learners. */
  leadsFollowers(partition: PartitionId): boolean {
    const row = this.of(partition)
    return row?.primary === this.#self && hasFollowers(row)
  }

  /**
   * Tells the cluster whether this node is behind in a row. Only the row's strong partition counts.
   * A learner or a sole replica is never reported as behind.
   */
  reportProgress(partition: PartitionId, isCurrent: boolean): void {
    if (consistencyOf(partition) !== 'strong') return
    const { replicas = [] } = this.of(partition) ?? {}
    const isReplicated = replicas.includes(this.#self) && replicas.length > 1
    this.#cluster?.setBehind(partition, isReplicated && !isCurrent)
  }

  /** Reports whether the table lists this node as neither a replica nor a learner. */
  isElsewhere(partition: PartitionId): boolean {
    const row = this.of(partition)
    return row !== undefined && !followsPartition(row, this.#self)
  }
}

export function hasFollowers({ replicas, learners }: PartitionRow): boolean {
  return replicas.length > 1 || learners !== undefined
}
