/**
 * Unanswered requests that a connection may cancel. The burst covers a client whose open requests
 * all time out twice. The rate is nghttp2's.
 */
const RESETS_MAX = { burst: 2_048, perSecond: 33 }

/** Detects a client that makes the router start requests only to cancel them (CVE-2023-44487). */
export class ResetBudget {
  #left = RESETS_MAX.burst
  #takenAtMs = 0

  /** Counts a reset. Returns false if there were too many. `nowMs` is from a monotonic clock. */
  take(nowMs: number): boolean {
    const earned = ((nowMs - this.#takenAtMs) * RESETS_MAX.perSecond) / 1_000
    this.#left = Math.min(this.#left + earned, RESETS_MAX.burst) - 1
    this.#takenAtMs = nowMs
    return this.#left >= 0
  }
}
