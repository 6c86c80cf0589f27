import { isPartition, PARTITIONED, UNPARTITIONED, wholeCacheOf } from '../../partitions.ts'
import type { Client } from './client.ts'

/**
 * Why the chosen cache has no entries: they are in its partitions, or it is an unused partition.
 */
export function refusalOfPartitioning({ database, cache }: Client): string | undefined {
  const isPartitioned = cache.settings.partitioned === true
  if (isPartitioned === isPartition(database)) return undefined
  const name = wholeCacheOf(cache.name)
  return isPartitioned
    ? `${PARTITIONED} the cache '${name}' is partitioned by key, so only slices can use it`
    : `${UNPARTITIONED} the cache '${name}' has no partitions`
}
