/**
 * A partitioned cache `prices` keeps its entries in the caches `prices.0` to `prices.31`, by the
 * hash of the key. Each is placed, replicated and saved like any other cache, with the settings of
 * the whole. The client chooses the partition, and the server refuses a client that is wrong about
 * whether there are any.
 */
import type { Bounds } from './engine.ts'
import { fnv1a } from './fnv1a.ts'

/** Several for each of twelve nodes. More would spread better, but each takes a connection. */
export const PARTITION_COUNT = 32

/** Reported by processes that know partitions. Until all do, every cache stays whole. */
export const PARTITIONS_FEATURE = 'partitioned-caches'

/** The codes of the errors for a request to a partitioned cache, and to a partition of another. */
export const PARTITIONED = 'PARTITIONED'
export const UNPARTITIONED = 'UNPARTITIONED'

const SUFFIX = /\.(?:[12]?\d|3[01])$/

/** The partition of a key. Persistent caches rely on it, so it never changes. */
export function partitionOfKey(key: string): number {
  // The low bits of FNV-1a depend only on the low bits of each character.
  return Math.floor(
    (Math.imul(fnv1a(key.toWellFormed()), 0x9e3779b1) >>> 0) / (2 ** 32 / PARTITION_COUNT),
  )
}

export function partitionNames(cache: string): readonly string[] {
  return Array.from({ length: PARTITION_COUNT }, (_, index) => `${cache}.${index}`)
}

export function isPartition(cache: string): boolean {
  return SUFFIX.test(cache)
}

/** The cache to which a partition belongs; any other name as it is. */
export function wholeCacheOf(cache: string): string {
  return cache.replace(SUFFIX, '')
}

/** A partition has an equal share of the limits. */
export function boundsOf(cache: string, bounds: Bounds): Bounds {
  if (!isPartition(cache)) return bounds
  const share = (limit: number | undefined) =>
    limit === undefined ? undefined : Math.max(1, Math.floor(limit / PARTITION_COUNT))
  return { ...bounds, bytesMax: share(bounds.bytesMax), entriesMax: share(bounds.entriesMax) }
}
