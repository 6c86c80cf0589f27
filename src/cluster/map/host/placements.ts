import type { NodeId, PartitionId } from '../../../base/ids.ts'
import { followsPartition, type PartitionRow } from '../../partition/index.ts'
import type { ReplicaHostOptions } from '../host-options.ts'
import { consistencyOf, rowNumberOf } from '../partitioning.ts'

/** The epoch of all partitions on a single node. */
const EPOCH_ALONE = 1

/** The replicas and primaries of partitions by the current table. */
export class Placements {
  readonly #cluster: ReplicaHostOptions['cluster']
  readonly #self: NodeId

  constructor({ cluster, self }: ReplicaHostOptions) {
    this.#cluster = cluster
    this.#self = self
  }

  /** Undefined while there is no table. */
  of(partition: PartitionId): PartitionRow | undefined {
    if (this.#cluster !== undefined) return this.#cluster.directory.row(rowNumberOf(partition))
    return { epoch: EPOCH_ALONE, primary: this.#self, replicas: [this.#self] }
  }

  /** Whether this node is the primary, and there are other replicas or learners. */
  isLedForOthers(partition: PartitionId): boolean {
    const row = this.of(partition)
    return row?.primary === this.#self && hasFollowers(row)
  }

  /**
   * Reports whether this node is behind in a row, which goes by its strong partition. A learner and
   * a single replica never are.
   */
  reportProgress(partition: PartitionId, isCurrent: boolean): void {
    if (consistencyOf(partition) !== 'strong') return
    const { replicas = [] } = this.of(partition) ?? {}
    const isShared = replicas.includes(this.#self) && replicas.length > 1
    this.#cluster?.setBehind(partition, isShared && !isCurrent)
  }

  /** Whether the table says that this node is neither a replica nor a learner. */
  isElsewhere(partition: PartitionId): boolean {
    const row = this.of(partition)
    return row !== undefined && !followsPartition(row, this.#self)
  }
}

export function hasFollowers({ replicas, learners }: PartitionRow): boolean {
  return replicas.length > 1 || learners !== undefined
}
