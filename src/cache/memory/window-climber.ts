/**
 * Adapts the size of the W-TinyLFU window by hill climbing: the region with more hits per entry
 * grows. The window shrinks to almost nothing if old entries stay popular, and takes over the cache
 * if only recent entries are used.
 */
export class WindowClimber {
  #windowHits = 0
  #otherHits = 0
  #misses = 0

  countHit(isInWindow: boolean): void {
    if (isInWindow) this.#windowHits++
    else this.#otherHits++
  }

  countMiss(): void {
    this.#misses++
  }

  /** Returns the window's new share of a cache that can hold `capacity` entries. */
  next(share: number, capacity: number): number {
    const sampleSize = this.#windowHits + this.#otherHits + this.#misses
    if (sampleSize < capacity * USES_PER_ENTRY) return share
    // Add one hit to each region, so that neither value is zero.
    const windowHitsPerEntry = (this.#windowHits + 1) / Math.max(1, share * capacity)
    const otherHitsPerEntry = (this.#otherHits + 1) / Math.max(1, (1 - share) * capacity)
    const advantage = Math.log(windowHitsPerEntry / otherHitsPerEntry) + WINDOW_BONUS
    this.#windowHits = 0
    this.#otherHits = 0
    this.#misses = 0
    const step = Math.max(-STEP_MAX, Math.min(STEP_MAX, advantage * STEP_SHARE))
    return Math.max(0, Math.min(1, share + step))
  }
}

/**
 * Sample size per entry, the change of the share per unit of advantage, and the largest change.
 * They are tuned on the hit ratios of `test/cache/memory/hit-ratio.slow.test.ts` and of a Zipf
 * distribution. Halving or doubling them changes the ratios by less than one percentage point.
 */
const USES_PER_ENTRY = 5
const STEP_SHARE = 0.03
const STEP_MAX = 0.1
/**
 * Bias toward the window, which adapts immediately when the working set changes. The window keeps
 * its size with half as many hits per entry as the rest of the cache.
 */
const WINDOW_BONUS = Math.LN2
