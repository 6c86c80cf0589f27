import type { Digest, NodeId, PartitionId } from '../../base/ids.ts'
import { partitionOf } from '../map/index.ts'
import {
  followsPartition,
  keepsPartition,
  PARTITION_COUNT,
  type PartitionRow,
} from '../partition/index.ts'
import { REFERENCE_SPACE } from './chunk-reference.ts'

/** What chunks need of a row of the partition table. */
export type ChunkRow = Pick<PartitionRow, 'replicas' | 'primary' | 'epoch' | 'learners' | 'former'>

/** All partitions that chunks and manifests fall into. */
export const PARTITIONS = Array.from({ length: PARTITION_COUNT }, (_, at) => at as PartitionId)

export function partitionOfChunk(digest: Digest): PartitionId {
  return partitionOf(REFERENCE_SPACE, digest)
}

export type ChunkPlacementOptions = {
  readonly self: NodeId
  /** Undefined while there is no table. */
  readonly row: (partition: PartitionId) => ChunkRow | undefined
  /** All members, this node included. */
  readonly members: () => readonly NodeId[]
}

/** Where chunks belong: on the replicas of the partition that their digest falls into. */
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

  /** Whether this node must hold the partition's chunks, as a replica or a learner. */
  follows(partition: PartitionId): boolean {
    const row = this.row(partition)
    return row !== undefined && followsPartition(row, this.self)
  }

  /** Whether it follows the partition, or did before a move that is not complete. */
  keeps(partition: PartitionId): boolean {
    const row = this.row(partition)
    return row !== undefined && keepsPartition(row, this.self)
  }

  /** The other members: those that the chunk's row names, and the rest. */
  sourcesOf(digest: Digest): { readonly holders: NodeId[]; readonly others: NodeId[] } {
    const { replicas = [], former = [], learners = [] } = this.rowOf(digest) ?? {}
    const named = [...replicas, ...former, ...learners]
    const peers = this.members().filter((id) => id !== this.self)
    return {
      holders: named.filter((id) => peers.includes(id)),
      others: peers.filter((id) => !named.includes(id)),
    }
  }
}
