import type { NoSpace } from '../base/port.ts'
import type { Result } from '../base/result.ts'

export type EngineOperation =
  | { readonly kind: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: Uint8Array }

export type EngineEntry = { readonly key: Uint8Array; readonly value: Uint8Array }

/** Key range from `gte` (inclusive) to `lt` (exclusive), compared as unsigned bytes. */
export type EngineBounds = { readonly gte: Uint8Array; readonly lt: Uint8Array }

/** Bounds that cover all keys. No key begins with eight 0xff bytes. */
export const ALL_KEYS: EngineBounds = { gte: new Uint8Array(), lt: new Uint8Array(8).fill(0xff) }

/** Selects the first entries within the bounds or, with `reverse`, the last in descending order. */
export type EngineRange = EngineBounds & {
  readonly limit: number
  /** Total size of keys and values above which the scan stops. Unlimited if absent. */
  readonly bytesMax?: number
  readonly reverse?: boolean
  /** Whether to return every value as empty, so that damaged entries can be found and deleted. */
  readonly keysOnly?: boolean
  /** Whether to return a damaged value as empty instead of failing the scan. */
  readonly includesDamaged?: boolean
}

/** Reports whether a scan has reached a limit, so that its range may have more entries. */
export function isTruncated(
  { limit, bytesMax }: EngineRange,
  entries: readonly EngineEntry[],
): boolean {
  if (entries.length >= limit) return true
  return bytesMax !== undefined && entriesBytes(entries) > bytesMax
}

/** Returns the total size of the keys and values. */
export function entriesBytes(entries: readonly EngineEntry[]): number {
  return entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
}

/** A view that later commits do not change. Replaced values keep their space while it is open. */
export interface EngineSnapshot {
  /**
   * Scans `range`, which must be within the snapshot's bounds. Returns undefined if the snapshot
   * has expired, because too many of its keys have changed or a replaced value was unreadable.
   */
  scan(range: Omit<EngineRange, 'reverse'>): Promise<readonly EngineEntry[] | undefined>
  /**
   * Releases the snapshot. Call it once. Scans in progress still complete, but no new scan may
   * start.
   */
  release(): void
}

/**
 * An ordered, durable map from bytes to bytes, in which replicas keep their partitions.
 *
 * - `get` and `scan` see exactly the commits that have resolved. They never see a partial commit or
 *   a commit in flight.
 * - Commits take effect in call order. A commit that resolves with ok survives power loss, and so
 *   do all earlier commits.
 * - Every value is checksummed together with its key. Reading a value that fails the check raises
 *   the AetherError `data-damaged`.
 * - A failed sync is final: that commit and all later commits reject with `disk-failed`, and the
 *   node must stop.
 */
export interface Engine {
  /**
   * Returns the value of a key. Synchronous, since a replica must check a condition and order the
   * write in one step. Call `prefetch` first, unless the key was used a moment ago.
   */
  get(key: Uint8Array): Uint8Array | undefined
  /**
   * Reads the keys in the background, so that a following `get` does not block on the disk. Returns
   * undefined if reads are fast anyway. It only warms caches, and never rejects.
   */
  prefetch(keys: readonly Uint8Array[]): Promise<void> | undefined
  /** Returns the entries as of the call, even if commits follow before it resolves. */
  scan(range: EngineRange): Promise<readonly EngineEntry[]>
  /**
   * Takes a snapshot for several scans. It uses memory for each key within `bounds` that changes
   * while it is open. Release it before `close`.
   */
  snapshot(bounds?: EngineBounds): EngineSnapshot
  /**
   * Commits the operations, and takes ownership of their bytes. On `no-space` nothing was written.
   */
  commit(operations: readonly EngineOperation[]): Promise<Result<void, NoSpace>>
  /**
   * Compacts a range after many deletes, which scans would otherwise have to skip. Neither bound
   * may be an existing key. Does nothing on a full disk.
   */
  compact(start: Uint8Array, end: Uint8Array): Promise<void>
  /** Waits for commits in flight, and closes the engine. No call may follow. */
  close(): Promise<void>
}
