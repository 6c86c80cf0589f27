import { encodeBinary } from '../../base/binary.ts'
import { sha256 } from '../../base/hash.ts'
import type { PartitionId } from '../../base/ids.ts'
import { PARTITION_COUNT } from '../partition/index.ts'
import type { Consistency } from './quorum.ts'

/**
 * Returns the partition that holds all entries of `partitionKey`: the first 10 bits of the SHA-256
 * of the space and the key, each prefixed with its length in four bytes. A partition has a single
 * consistency level, so eventual spaces use separate partitions, numbered after the strong
 * partitions. `test/cluster/map/partitioning.test.ts` has test vectors for all implementations.
 */
export function partitionOf(
  space: string,
  partitionKey: string,
  consistency: Consistency = 'strong',
): PartitionId {
  const digest = sha256(encodeBinary((writer) => writer.sizedText(space).sizedText(partitionKey)))
  const row = (((digest[0] as number) << 2) | ((digest[1] as number) >> 6)) % PARTITION_COUNT
  return (consistency === 'strong' ? row : PARTITION_COUNT + row) as PartitionId
}

/** Total number of strong and eventual partitions. */
export const PARTITIONS_MAX = 2 * PARTITION_COUNT

/** Returns the consistency level of all spaces in this partition. */
export function consistencyOf(partition: PartitionId): Consistency {
  return partition < PARTITION_COUNT ? 'strong' : 'eventual'
}

/** Returns the number of the partition's row in the partition table. */
export function rowNumberOf(partition: PartitionId): PartitionId {
  return (partition % PARTITION_COUNT) as PartitionId
}
