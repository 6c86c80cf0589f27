import type { EngineEntry, EngineOperation, EngineRange } from './engine.ts'

/**
 * The LevelDB operations that the engine needs. Reads see the writes that have completed at the
 * time of the call. LevelDB's snapshots are not exposed, since they can corrupt data: see
 * `level.disk.ts`.
 */
export interface LevelStore {
  get(key: Uint8Array): Uint8Array | undefined
  /**
   * Reads the keys in the background, so that `get` finds them in memory. Returns undefined if
   * reads are fast anyway. Never rejects: `get` reports the error. A prefetch `isForWrite` does not
   * queue behind other reads, and only one may run at a time.
   */
  prefetch(
    keys: readonly Uint8Array[],
    options?: { readonly isForWrite: boolean },
  ): Promise<void> | undefined
  scan(range: EngineRange): Promise<EngineEntry[]>
  /** Applies the operations atomically. With `sync`, they are durable once the call resolves. */
  write(operations: readonly EngineOperation[], options: { readonly sync: boolean }): Promise<void>
  /** Compacts a key range. See `Engine.compact`. */
  compact(start: Uint8Array, end: Uint8Array): Promise<void>
  close(): Promise<void>
}
