import type { NoSpace } from '../base/port.ts'
import type { Result } from '../base/result.ts'

export type EngineOperation =
  | { readonly kind: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: Uint8Array }

export type EngineEntry = { readonly key: Uint8Array; readonly value: Uint8Array }

/** Keys from `gte` up to and without `lt`, in the order of unsigned bytes. */
export type EngineBounds = { readonly gte: Uint8Array; readonly lt: Uint8Array }

/** No key begins with this many bytes of 0xff. */
export const ALL_KEYS: EngineBounds = { gte: new Uint8Array(), lt: new Uint8Array(8).fill(0xff) }

/** The first entries within the bounds; with `reverse`, the last ones in descending order. */
export type EngineRange = EngineBounds & {
  readonly limit: number
  /**
   * Nothing more is read when keys and values are larger than this together; unbounded if absent.
   */
  readonly bytesMax?: number
  readonly reverse?: boolean
  /** Values are not read and come back empty, so damaged entries can be found and deleted. */
  readonly keysOnly?: boolean
  /** A damaged value comes back empty instead of failing the scan. */
  readonly includesDamaged?: boolean
}

/** Whether a scan has reached its limits, so that more may follow in its range. */
export function isCut({ limit, bytesMax }: EngineRange, found: readonly EngineEntry[]): boolean {
  return found.length >= limit || (bytesMax !== undefined && entriesBytes(found) > bytesMax)
}

/** The keys and values together. */
export function entriesBytes(entries: readonly EngineEntry[]): number {
  return entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
}

/** A state that later commits do not change. Replaced values keep their space meanwhile. */
export interface EngineSnapshot {
  /**
   * `range` is within the snapshot's bounds. Undefined once the snapshot has expired, because too
   * many of its keys have changed.
   */
  scan(range: Omit<EngineRange, 'reverse'>): Promise<readonly EngineEntry[] | undefined>
  /** Call it once. Scans under way still end; none may follow. */
  release(): void
}

/**
 * An ordered, durable map from bytes to bytes, in which replicas keep their partitions.
 *
 * - `get` and `scan` show exactly the commits that have resolved, each whole: never half of one,
 *   never one in flight.
 * - Commits take effect in the order of the calls; one that resolves with ok survives power loss,
 *   and so do all before it.
 * - Every value is checksummed together with its key. A value that fails its check rejects with an
 *   AetherError `data-damaged` instead of being returned.
 * - A failed sync is final: the commit and all later ones reject with `disk-failed` and the node
 *   has to stop.
 */
export interface Engine {
  /** Synchronous, since a replica must decide on a condition and order the write in one step. */
  get(key: Uint8Array): Uint8Array | undefined
  /** The state at the moment of the call, even if commits follow before it resolves. */
  scan(range: EngineRange): Promise<readonly EngineEntry[]>
  /**
   * The state at the moment of the call, for several scans. It takes memory for each key within
   * `bounds` that changes meanwhile. Release it before `close`.
   */
  snapshot(bounds?: EngineBounds): EngineSnapshot
  /** Ownership of the bytes passes to the engine. With `no-space` nothing of it was written. */
  commit(operations: readonly EngineOperation[]): Promise<Result<void, NoSpace>>
  /**
   * Makes scans between the two bounds fast again after many deletes, which they would otherwise
   * have to skip. Neither bound may be a key. Does nothing on a full disk.
   */
  compact(start: Uint8Array, end: Uint8Array): Promise<void>
  /** Waits for commits in flight. No call may follow. */
  close(): Promise<void>
}
