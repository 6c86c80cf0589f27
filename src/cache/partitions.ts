/**
 * A partitioned cache `prices` distributes its entries over the caches `prices.0` to `prices.31` by
 * key hash. Each partition is placed, replicated and persisted like any other cache, and uses the
 * settings of the whole cache. The client chooses the partition. The server rejects a client that
 * is wrong about whether the cache is partitioned.
 */
import type { Bounds } from './engine.ts'
import { fnv1a } from './fnv1a.ts'

/**
 * Partitions per cache: several per node in a cluster of twelve. More partitions would spread the
 * load better, but each needs a connection.
 */
export const PARTITION_COUNT = 32

/**
 * Error codes. `PARTITIONED` rejects a request to the whole of a partitioned cache, and
 * `UNPARTITIONED` a request to a partition of an unpartitioned cache.
 */
export const PARTITIONED = 'PARTITIONED'
export const UNPARTITIONED = 'UNPARTITIONED'

/** The end of a partition's name: `.0` to `.31`. */
const SUFFIX = /\.(?:[12]?\d|3[01])$/

/** Returns a key's partition. Persistent caches rely on this mapping, so it must never change. */
export function partitionOfKey(key: string): number {
  // Mix the hash and use its high bits: the low bits of FNV-1a depend only on the low bits of each
  // character.
  const hash = Math.imul(fnv1a(key.toWellFormed()), 0x9e3779b1) >>> 0
  return Math.floor(hash / (2 ** 32 / PARTITION_COUNT))
}

export function partitionNames(cache: string): readonly string[] {
  return Array.from({ length: PARTITION_COUNT }, (_, index) => `${cache}.${index}`)
}

export function isPartition(cache: string): boolean {
  return SUFFIX.test(cache)
}

/** Returns the name of the cache that a partition belongs to. Other names are unchanged. */
export function wholeCacheOf(cache: string): string {
  return cache.replace(SUFFIX, '')
}

/** Returns the bounds of a cache. A partition gets an equal share of the limits. */
export function boundsOf(cache: string, bounds: Bounds): Bounds {
  if (!isPartition(cache)) return bounds
  const share = (limit: number | undefined) =>
    limit === undefined ? undefined : Math.max(1, Math.floor(limit / PARTITION_COUNT))
  return { ...bounds, bytesMax: share(bounds.bytesMax), entriesMax: share(bounds.entriesMax) }
}
