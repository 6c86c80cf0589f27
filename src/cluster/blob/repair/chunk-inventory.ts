import { backOffMs } from '../../../base/back-off.ts'
import type { Digest } from '../../../base/ids.ts'

/** What a pass over the chunks of a partition has found. */
export type Tally = {
  /** The size of all of them. */
  bytes: number
  /** The chunks that are missing or damaged on this node. */
  missing: number
  missingBytes: number
  /** The missing chunks that no node has. */
  lost: number
}

export function emptyTally(): Tally {
  return { bytes: 0, missing: 0, missingBytes: 0, lost: 0 }
}

/** With more new chunks than this, the whole partition is counted instead. */
const EXPECTED_MAX = 64

/** The pause doubles between fetches that leave chunks missing. */
const BACK_OFF = { firstMs: 1_000, maxMs: 300_000 }

/** What this node knows of the chunks of one partition, and what it has to do about them. */
export class ChunkInventory {
  tally = emptyTally()
  /** A count or a fetch is under way. */
  isBusy = false
  /** New chunks that were not seen on the disk yet, with the time by which they should be. */
  readonly expected = new Map<Digest, number>()
  #invalidations = 1
  #validAt = 0
  #isOutdated = false
  #fetchAtMs = Number.POSITIVE_INFINITY
  #failedFetches = 0

  /** Chunks may be missing that the tally does not show. */
  get isUnchecked(): boolean {
    return this.#validAt < this.#invalidations
  }

  get needsCount(): boolean {
    return !this.isBusy && (this.isUnchecked || this.#isOutdated)
  }

  /** The partition is unchecked, or lacks chunks that it has not tried to fetch. */
  get isCatchingUp(): boolean {
    return this.isUnchecked || (this.tally.missing > 0 && this.#failedFetches === 0)
  }

  needsFetch(nowMs: number): boolean {
    return !this.isBusy && this.#fetchAtMs <= nowMs
  }

  /** Chunks may be missing. */
  invalidate(): void {
    this.#invalidations++
  }

  /** The tally may be too high. */
  outdate(): void {
    this.#isOutdated = true
  }

  /** A new reference has come; its chunk should be here by `dueMs`. */
  expect(digest: Digest, sizeBytes: number, dueMs: number): void {
    if (this.expected.has(digest)) return
    this.tally.bytes += sizeBytes
    if (this.expected.size < EXPECTED_MAX) this.expected.set(digest, dueMs)
    else this.invalidate()
  }

  /** Stops waiting for expected chunks: those that are not here count as missing. */
  stopExpecting(): void {
    if (this.expected.size > 0) this.invalidate()
    this.expected.clear()
  }

  /** Call it before a count; the returned function takes its result. */
  beginCount(): (tally: Tally) => void {
    const invalidations = this.#invalidations
    this.#isOutdated = false
    return (tally) => {
      this.tally = tally
      this.#validAt = invalidations
      this.#failedFetches = 0
      this.#fetchAtMs = tally.missing > 0 ? 0 : Number.POSITIVE_INFINITY
    }
  }

  /** `isDone`: no chunk is left to try again. */
  fetched(tally: Tally, isDone: boolean, nowMs: number): void {
    this.tally = tally
    this.#failedFetches = isDone ? 0 : this.#failedFetches + 1
    this.#fetchAtMs = isDone
      ? Number.POSITIVE_INFINITY
      : nowMs + backOffMs(BACK_OFF, this.#failedFetches)
  }

  /** Ends the back-off, since another node has come back. */
  retryNow(): void {
    if (this.#failedFetches === 0) return
    this.#failedFetches = 1
    this.#fetchAtMs = 0
  }
}
