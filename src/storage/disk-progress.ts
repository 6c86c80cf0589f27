/**
 * Measures whether a disk completes the syncs that it is given. Sans-IO: time passes only by
 * `tick`, so that a pause of the whole process is not blamed on the disk.
 */
export class DiskProgress {
  /** When each sync under way has begun, oldest first. */
  readonly #pending = new Map<number, number>()
  /** Syncs that have taken longer than all later ones, oldest first. */
  #longest: Completed[] = []
  #lastSync = 0
  #nowMs = 0

  /** A sync has begun; `end` gets the result. */
  begin(): number {
    this.#pending.set(++this.#lastSync, this.#nowMs)
    return this.#lastSync
  }

  /** The sync has completed or failed. */
  end(sync: number): void {
    const tookMs = this.#nowMs - (this.#pending.get(sync) ?? this.#nowMs)
    this.#pending.delete(sync)
    if (tookMs === 0) return
    const longer = this.#longest.filter((earlier) => earlier.tookMs > tookMs)
    this.#longest = [...longer, { tookMs, endedMs: this.#nowMs }]
  }

  tick(elapsedMs: number): void {
    this.#nowMs += elapsedMs
    this.#longest = this.#longest.filter(({ endedMs }) => this.#nowMs - endedMs < RECENT_MS)
  }

  /** The longest time that a sync has taken in the last seconds, or has been waiting until now. */
  get waitMs(): number {
    const [oldestMs = this.#nowMs] = this.#pending.values()
    return Math.max(this.#nowMs - oldestMs, this.#longest[0]?.tookMs ?? 0)
  }
}

type Completed = { readonly tookMs: number; readonly endedMs: number }

/**
 * A disk has stalled when a sync takes this long. Busy disks take up to a few seconds; deploys time
 * out soon after this.
 */
export const STALLED_MS = 7_000

/** Longer than the pause between two probes, so that a slow disk never looks fast in between. */
const RECENT_MS = 5_000
