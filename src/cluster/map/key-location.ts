import type { PartitionId } from '../../base/ids.ts'
import { entryPrefix } from './key.ts'
import { partitionOf } from './partitioning.ts'
import type { Consistency } from './quorum.ts'

/** The location of a partition key's entries. `keys` is the common prefix of their engine keys. */
export type KeyLocation = {
  readonly space: string
  readonly partitionKey: string
  readonly partition: PartitionId
  readonly keys: Uint8Array
}

export function locationOf(
  space: string,
  partitionKey: string,
  consistency: Consistency,
): KeyLocation {
  const partition = partitionOf(space, partitionKey, consistency)
  return { space, partitionKey, partition, keys: entryPrefix(partition, space, partitionKey) }
}
