import type { CacheStats } from 'aether/slice'

/** The figures of a cache from those of its partitions. */
export function totalOf(parts: readonly CacheStats[]): CacheStats {
  const sum = (figure: keyof CacheStats) => parts.reduce((total, part) => total + part[figure], 0)
  return {
    entries: sum('entries'),
    sizeBytes: sum('sizeBytes'),
    hits: sum('hits'),
    misses: sum('misses'),
    evictions: sum('evictions'),
    expirations: sum('expirations'),
  }
}
