/**
 * Applications keep cached values, sessions and locks in one database, and say nothing about which
 * is which. An entry's shape decides how late it is evicted, so that replicas come to the same.
 */
import type { Span } from '../engine.ts'

/** Values under keys like `prices::tea`, as Spring's `@Cacheable` writes them. Evicted first. */
export const LOW = 0
export const NORMAL = 1
/** Collections (sessions, queues, Redisson's locks) and short values that expire (other locks). */
export const HIGH = 2

export type Priority = typeof LOW | typeof NORMAL | typeof HIGH

/** Entries of high priority are evicted when they take more than this share of a limit. */
export const HIGH_SHARE_MAX = 3 / 4

/** `valueSize` is 0 for a collection, `expiryMs` for an entry that does not expire. */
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

/** A lock's value names its owner: a UUID or a host and a time, perhaps serialised by Java. */
const LOCK_BYTES_MAX = 128
