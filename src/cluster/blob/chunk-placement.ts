import type { Digest, NodeId, PartitionId } from '../../base/ids.ts'
import { partitionOf } from '../map/index.ts'
import {
  followsPartition,
  keepsPartition,
  PARTITION_COUNT,
  type PartitionRow,
} from '../partition/index.ts'
import { REFERENCE_SPACE } from './chunk-reference.ts'

/** The fields of a partition table row that chunk placement uses. */
export type ChunkRow = Pick<PartitionRow, 'replicas' | 'primary' | 'epoch' | 'learners' | 'former'>

/** The ids of all partitions. */
export const PARTITIONS = Array.from({ length: PARTITION_COUNT }, (_, at) => at as PartitionId)

export function partitionOfChunk(digest: Digest): PartitionId {
  return partitionOf(REFERENCE_SPACE, digest)
}

export type ChunkPlacementOptions = {
  readonly self: NodeId
  /** Returns the partition's row, or undefined while there is no partition table. */
  readonly row: (partition: PartitionId) => ChunkRow | undefined
  /** Returns all members, including this node. */
  readonly members: () => readonly NodeId[]
}

/** Maps chunks to nodes. A chunk belongs on the replicas of its digest's partition. */
export class ChunkPlacement {
  readonly self: NodeId
  readonly row: ChunkPlacementOptions['row']
  readonly members: ChunkPlacementOptions['members']

  constructor({ self, row, members }: ChunkPlacementOptions) {
    this.self = self
    this.row = row
    this.members = members
  }

  get hasTable(): boolean {
    return this.row(0 as PartitionId) !== undefined
  }

  rowOf(digest: Digest): ChunkRow | undefined {
    return this.row(partitionOfChunk(digest))
  }

  leads(partition: PartitionId): boolean {
    return this.row(partition)?.primary === this.self
  }

  /** Reports whether this node must hold the partition's chunks, as a replica or a learner. */
  follows(partition: PartitionId): boolean {
    const row = this.row(partition)
    return row !== undefined && followsPartition(row, this.self)
  }

  /**
   * Reports whether this node follows the partition, or followed it before a move that is still in
   * progress.
   */
  keeps(partition: PartitionId): boolean {
    const row = this.row(partition)
    return row !== undefined && keepsPartition(row, this.self)
  }

  /** Splits the other members into `holders`, which are listed in the chunk's row, and `others`. */
  sourcesOf(digest: Digest): { readonly holders: NodeId[]; readonly others: NodeId[] } {
    const { replicas = [], former = [], learners = [] } = this.rowOf(digest) ?? {}
    const inRow = [...replicas, ...former, ...learners]
    const peers = this.members().filter((id) => id !== this.self)
    return {
      holders: inRow.filter((id) => peers.includes(id)),
      others: peers.filter((id) => !inRow.includes(id)),
    }
  }
}
