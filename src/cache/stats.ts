import type { CacheStats } from 'aether/slice'

/** Sums the statistics of a cache's partitions. */
export function totalOf(parts: readonly CacheStats[]): CacheStats {
  const sum = (field: keyof CacheStats) => parts.reduce((total, part) => total + part[field], 0)
  return {
    entries: sum('entries'),
    sizeBytes: sum('sizeBytes'),
    hits: sum('hits'),
    misses: sum('misses'),
    evictions: sum('evictions'),
    expirations: sum('expirations'),
  }
}
