import type { BlobStore, DeletionClock, Log, MapSpace, RequestId } from 'aether/slice'
import type { Clock, MonotonicClock } from '../../base/clock.ts'
import type { ReadAhead } from '../consumers/read-ahead.ts'
import type { Warnings } from '../warnings.ts'
import type { BlockCache } from './block-cache.ts'
import type { TailBudget } from './tail-budget.ts'

/** What all logs of a process share. */
export type Stores = {
  readonly space: MapSpace
  readonly blobs: BlobStore
  readonly blocks: BlockCache
  readonly tails: TailBudget
  readonly readAhead: ReadAhead
  readonly clock: Clock
  /** For retention and compaction, and the stamps that they go by. */
  readonly deletionClock: DeletionClock
  readonly timers: MonotonicClock
  readonly logger: Log
  readonly warnings: Warnings
  auditPurge(subject: string, detail: string): void
  newRequestId(): RequestId
  /** 32 random hex digits. */
  newId(): string
}

/** The time for which this process owns a blueprint's topics. */
export type Term = {
  readonly isClosed: boolean
  /** The calls to the map that are under way, the oldest first. */
  readonly waits: Set<Waiting>
  /** Ends it. What is in memory may be wrong by now; the next term reads it again. */
  close(reason: string): void
}

/** `sinceMs` is by `timers`, and `reason` is why the last attempt has failed. */
export type Waiting = { readonly sinceMs: number; readonly reason: string }
