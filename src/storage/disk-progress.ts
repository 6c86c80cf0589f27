/**
 * Measures how long a disk takes to complete its syncs. A read in the thread pool counts as a sync.
 * Sans-IO: time advances only through `tick`, so that a pause of the whole process is not
 * attributed to the disk.
 */
export class DiskProgress {
  /** Start time of each pending sync, oldest first. */
  readonly #pending = new Map<number, number>()
  /** Recent syncs that took longer than every later sync, oldest first. */
  #longest: CompletedSync[] = []
  #lastSyncId = 0
  #nowMs = 0

  /** Records the start of a sync, and returns the id to pass to `end`. */
  begin(): number {
    this.#lastSyncId++
    this.#pending.set(this.#lastSyncId, this.#nowMs)
    return this.#lastSyncId
  }

  /** Records that a sync has completed or failed. */
  end(syncId: number): void {
    const durationMs = this.#nowMs - (this.#pending.get(syncId) ?? this.#nowMs)
    this.#pending.delete(syncId)
    if (durationMs === 0) return
    const longer = this.#longest.filter((earlier) => earlier.durationMs > durationMs)
    this.#longest = [...longer, { durationMs, endedMs: this.#nowMs }]
  }

  tick(elapsedMs: number): void {
    this.#nowMs += elapsedMs
    this.#longest = this.#longest.filter(({ endedMs }) => this.#nowMs - endedMs < RECENT_MS)
  }

  /** Longest duration of a sync that is still pending, or that completed within `RECENT_MS`. */
  get waitMs(): number {
    const [oldestStartMs = this.#nowMs] = this.#pending.values()
    const longestPendingMs = this.#nowMs - oldestStartMs
    const longestRecentMs = this.#longest[0]?.durationMs ?? 0
    return Math.max(longestPendingMs, longestRecentMs)
  }
}

type CompletedSync = { readonly durationMs: number; readonly endedMs: number }

/**
 * Sync duration at which a disk counts as stalled. Busy disks take up to a few seconds, and deploys
 * time out soon after this limit.
 */
export const STALLED_MS = 7_000

/**
 * How long a completed sync still affects `waitMs`. It is longer than the probe interval, so that a
 * slow disk never looks fast between two probes.
 */
const RECENT_MS = 5_000
