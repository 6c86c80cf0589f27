import type { EngineEntry, EngineOperation, EngineRange } from './engine.ts'

/**
 * What the engine needs of LevelDB. Reads see the writes that have finished at the time of the
 * call. LevelDB's snapshots are not offered, since they can damage data: see `level.disk.ts`.
 */
export interface LevelStore {
  get(key: Uint8Array): Uint8Array | undefined
  scan(range: EngineRange): Promise<EngineEntry[]>
  /** All operations or none. With `sync` they survive power loss when it resolves. */
  write(operations: readonly EngineOperation[], options: { readonly sync: boolean }): Promise<void>
  /** As `Engine.compact`. */
  compact(start: Uint8Array, end: Uint8Array): Promise<void>
  close(): Promise<void>
}
