import { backOffMs } from '../../../base/back-off.ts'
import type { Digest } from '../../../base/ids.ts'

/** The result of counting a partition's chunks. */
export type Tally = {
  /** Total size of the chunks. */
  bytes: number
  /** Number of chunks that are missing or damaged on this node. */
  missing: number
  missingBytes: number
  /** Number of missing chunks that no node has. */
  lost: number
}

export function emptyTally(): Tally {
  return { bytes: 0, missing: 0, missingBytes: 0, lost: 0 }
}

/**
 * Maximum number of new chunks that are tracked individually. Above it, the whole partition is
 * recounted.
 */
const EXPECTED_MAX = 64

/** Back-off between fetches that leave chunks missing. */
const BACK_OFF = { firstMs: 1_000, maxMs: 300_000 }

/** The state of one partition's chunks on this node, and when they are next counted or fetched. */
export class ChunkInventory {
  tally = emptyTally()
  /** True while a count or a fetch is in progress. */
  isBusy = false
  /** New chunks that have not been seen on disk yet, each with its arrival deadline. */
  readonly expected = new Map<Digest, number>()
  /** Number of invalidations. It starts at 1, so that a new inventory is unchecked. */
  #invalidations = 1
  /** The value of `#invalidations` when the last completed count began. */
  #countedInvalidations = 0
  /** Number of calls to `markOutdated`. */
  #outdatedMarks = 0
  /** The value of `#outdatedMarks` when the last completed count began. */
  #countedOutdatedMarks = 0
  #nextFetchMs = Number.POSITIVE_INFINITY
  #failedFetches = 0

  /** True if chunks may be missing that the tally does not show. */
  get isUnchecked(): boolean {
    return this.#countedInvalidations < this.#invalidations
  }

  get needsCount(): boolean {
    const isOutdated = this.#countedOutdatedMarks < this.#outdatedMarks
    return !this.isBusy && (this.isUnchecked || isOutdated)
  }

  /**
   * True if the partition is unchecked, or has missing chunks for which no fetch was attempted yet.
   */
  get isCatchingUp(): boolean {
    return this.isUnchecked || (this.tally.missing > 0 && this.#failedFetches === 0)
  }

  needsFetch(nowMs: number): boolean {
    return !this.isBusy && this.#nextFetchMs <= nowMs
  }

  /** Marks the partition as unchecked, because chunks may be missing. */
  invalidate(): void {
    this.#invalidations++
  }

  /**
   * Schedules a recount because the tally may be too high. The partition still counts as checked.
   */
  markOutdated(): void {
    this.#outdatedMarks++
  }

  /** Records that the chunk of a new reference should arrive by `dueMs`. */
  expect(digest: Digest, sizeBytes: number, dueMs: number): void {
    if (this.expected.has(digest)) return
    this.tally.bytes += sizeBytes
    if (this.expected.size < EXPECTED_MAX) this.expected.set(digest, dueMs)
    else this.invalidate()
  }

  /** Stops waiting for the expected chunks, so that absent chunks count as missing. */
  stopExpecting(): void {
    if (this.expected.size > 0) this.invalidate()
    this.expected.clear()
  }

  /** Starts a count, and returns the function that records its result. */
  beginCount(): (tally: Tally) => void {
    const invalidations = this.#invalidations
    const outdatedMarks = this.#outdatedMarks
    return (tally) => {
      this.tally = tally
      this.#countedInvalidations = invalidations
      this.#countedOutdatedMarks = outdatedMarks
      this.#failedFetches = 0
      this.#nextFetchMs = tally.missing > 0 ? 0 : Number.POSITIVE_INFINITY
    }
  }

  /** Records the result of a fetch. `isDone` is true if no chunk needs a retry. */
  recordFetch(tally: Tally, isDone: boolean, nowMs: number): void {
    this.tally = tally
    if (isDone) {
      this.#failedFetches = 0
      this.#nextFetchMs = Number.POSITIVE_INFINITY
    } else {
      this.#failedFetches++
      this.#nextFetchMs = nowMs + backOffMs(BACK_OFF, this.#failedFetches)
    }
  }

  /** Cancels the back-off. Called when another node has reconnected. */
  retryNow(): void {
    if (this.#failedFetches === 0) return
    // Reset to 1, because 0 would make `isCatchingUp` true again.
    this.#failedFetches = 1
    this.#nextFetchMs = 0
  }
}
