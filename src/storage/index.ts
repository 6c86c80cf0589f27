/**
 * Public interface of the storage layer: its types, and the parts that perform no I/O. The
 * `.disk.ts` files are not exported here. Only other I/O files may use them, and import them
 * directly.
 */
export { BlobCache } from './blob-cache.ts'
export {
  CHUNK_BYTES,
  type ChunkCondition,
  type ChunkStage,
  type ChunkStore,
  type StageOutcome,
} from './chunk-store.ts'
export { takeGroup } from './commit-queue.ts'
export { STALLED_MS } from './disk-progress.ts'
export {
  type Engine,
  type EngineEntry,
  type EngineOperation,
  type EngineRange,
  type EngineSnapshot,
  entriesBytes,
  isTruncated,
} from './engine.ts'
export { FailStop } from './fail-stop.ts'
export type { Disk, TimeSync } from './file-system.ts'
export { isFull } from './free-space.ts'
export type { HighWater } from './high-water.ts'
export {
  ENTRY_OVERHEAD_BYTES,
  FRAME_PAYLOAD_BYTES_MAX,
  IDENTITY_BYTES,
  type LogEntry,
} from './log-frame.ts'
export { SEGMENT_BYTES, SegmentPool } from './segment-pool.ts'
