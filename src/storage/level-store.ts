import type { EngineEntry, EngineOperation, EngineRange } from './engine.ts'

/** What the engine needs of LevelDB. Reads see the state of a snapshot. */
export interface LevelStore<Snapshot = unknown> {
  get(key: Uint8Array, snapshot: Snapshot): Uint8Array | undefined
  scan(range: EngineRange, snapshot: Snapshot): Promise<EngineEntry[]>
  /** All operations or none. With `sync` they survive power loss when it resolves. */
  write(operations: readonly EngineOperation[], options: { readonly sync: boolean }): Promise<void>
  /** As `Engine.compact`. */
  compact(start: Uint8Array, end: Uint8Array): Promise<void>
  snapshot(): Snapshot
  /** The snapshot is not used for new reads; those under way may still end. */
  release(snapshot: Snapshot): void
  close(): Promise<void>
}
