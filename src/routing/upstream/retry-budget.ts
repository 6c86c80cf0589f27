/** Fraction of requests that may be retried. This and the values below are Linkerd's defaults. */
const RETRY_RATIO = 0.2
const MIN_RETRIES_PER_S = 10
const WINDOW_MS = 10_000

/**
 * Limits the retries of requests to one slice. Its programs may be failing from overload, which
 * unlimited retries would prolong.
 */
export class RetryBudget {
  #requests = 0
  #retries = 0

  count(): void {
    this.#requests++
  }

  /** Takes one retry from the budget. Returns false if there were too many recent retries. */
  take(): boolean {
    const allowed = RETRY_RATIO * this.#requests + (MIN_RETRIES_PER_S * WINDOW_MS) / 1_000
    if (this.#retries >= allowed) return false
    this.#retries++
    return true
  }

  /** Decays the counters, so that older requests weigh less. Call it every `periodMs`. */
  tick(periodMs: number): void {
    const decay = 1 - periodMs / WINDOW_MS
    this.#requests *= decay
    this.#retries *= decay
  }
}
