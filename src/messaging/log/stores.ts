import type { BlobStore, DeletionClock, Log, MapSpace, RequestId } from 'aether/slice'
import type { Clock, MonotonicClock } from '../../base/clock.ts'
import type { ReadAhead } from '../consumers/read-ahead.ts'
import type { Warnings } from '../warnings.ts'
import type { BlockCache } from './block-cache.ts'
import type { TailBudget } from './tail-budget.ts'

/** Dependencies shared by all logs in a process. */
export type Stores = {
  readonly space: MapSpace
  readonly blobs: BlobStore
  readonly blocks: BlockCache
  readonly tails: TailBudget
  readonly readAhead: ReadAhead
  readonly clock: Clock
  /** Clock for retention and compaction, and for the timestamps that they compare. */
  readonly deletionClock: DeletionClock
  readonly timers: MonotonicClock
  readonly logger: Log
  readonly warnings: Warnings
  auditPurge(subject: string, detail: string): void
  newRequestId(): RequestId
  /** Returns 32 random hex digits. */
  newId(): string
}

/** The period during which this process owns a blueprint's topics. */
export type Term = {
  readonly isClosed: boolean
  /** Map calls in progress, oldest first. */
  readonly waits: Set<PendingCall>
  /** Closes the term. In-memory state may be stale at this point, so the next term reloads it. */
  close(reason: string): void
}

/** A pending map call: its start time on the `timers` clock, and why its last attempt failed. */
export type PendingCall = { readonly sinceMs: number; readonly reason: string }
