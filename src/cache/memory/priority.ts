/**
 * Eviction priorities. Applications keep cached values, sessions and locks in one database without
 * labeling them. The priority is derived only from an entry's shape, so that all replicas compute
 * the same priority.
 */
import type { Span } from '../engine.ts'

/**
 * Values under keys like `prices::tea`, as Spring's `@Cacheable` writes them. Normally evicted
 * first.
 */
export const LOW = 0
export const NORMAL = 1
/** Collections (sessions, queues, Redisson's locks) and short values that expire (other locks). */
export const HIGH = 2

export type Priority = typeof LOW | typeof NORMAL | typeof HIGH

/** High-priority entries lose their protection when they take more than this share of a limit. */
export const HIGH_SHARE_MAX = 3 / 4

/**
 * Returns an entry's priority. `valueSize` is 0 for a collection, so an empty string gets the same
 * priority as a collection. `expiryMs` is 0 for an entry that does not expire.
 */
export function priorityOf(key: Span, valueSize: number, expiryMs: number): Priority {
  if (valueSize === 0) return HIGH
  if (hasDoubleColon(key)) return LOW
  return expiryMs !== 0 && valueSize <= LOCK_BYTES_MAX ? HIGH : NORMAL
}

function hasDoubleColon({ bytes, start, end }: Span): boolean {
  for (let at = start + 1; at < end; at++) {
    if (bytes[at] === COLON && bytes[at - 1] === COLON) return true
  }
  return false
}

const COLON = 0x3a

/**
 * Maximum size of a lock's value, which names its owner: a UUID, or a host and a time, possibly in
 * Java serialization format.
 */
const LOCK_BYTES_MAX = 128
