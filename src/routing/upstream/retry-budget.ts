/**
 * The part of all requests that may be sent again, and how many a second at any rate: the defaults
 * of Linkerd.
 */
const RATIO = 0.2
const LEAST_PER_S = 10
const WINDOW_MS = 10_000

/**
 * How often requests for one slice may be sent again. Its programs may fail because of their load,
 * to which retries add; without a limit they would keep it up.
 */
export class RetryBudget {
  #requests = 0
  #retries = 0

  count(): void {
    this.#requests++
  }

  /** False when there were too many retries of late. */
  take(): boolean {
    if (this.#retries >= RATIO * this.#requests + (LEAST_PER_S * WINDOW_MS) / 1_000) return false
    this.#retries++
    return true
  }

  /** To be called every `periodMs`: the longer ago, the less a request counts. */
  tick(periodMs: number): void {
    const kept = 1 - periodMs / WINDOW_MS
    this.#requests *= kept
    this.#retries *= kept
  }
}
