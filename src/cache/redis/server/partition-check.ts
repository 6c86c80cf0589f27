import { isPartition, PARTITIONED, UNPARTITIONED, wholeCacheOf } from '../../partitions.ts'
import type { Client } from './client.ts'

/**
 * Returns an error if the client has selected a partitioned cache as a whole, or a partition of a
 * cache that is not partitioned.
 */
export function refusalOfPartitioning({ database, cache }: Client): string | undefined {
  const isPartitioned = cache.settings.partitioned === true
  const hasSelectedPartition = isPartition(database)
  if (isPartitioned === hasSelectedPartition) return undefined
  const name = wholeCacheOf(cache.name)
  return isPartitioned
    ? `${PARTITIONED} the cache '${name}' is partitioned by key, so only slices can use it`
    : `${UNPARTITIONED} the cache '${name}' has no partitions`
}
