/** When a fetch tries again, waits or gives up. Gradle disables a repository that returns 503. */
import { type Availability, SHORT_OUTAGE_MS } from './upstream-health.ts'

/** The second attempt follows at once, since a single connection may have broken. */
const IMMEDIATE_ATTEMPTS = 2

/** Gradle disconnects after 30 s without a response. */
const WAIT_MS_MAX = 20_000

/** The circuit breaker's first pause, and time for the trial request after it. */
const BLOCKED_MS_MAX = 2 * SHORT_OUTAGE_MS

/** A waiting request checks this often whether the circuit breaker has closed. */
const POLL_MS = 200

type RetryOptions = {
  /** An older copy is served if the fetch fails, so nobody should wait for an outage to end. */
  readonly hasCopy: boolean
  /** A delayed attempt for this file has failed recently. */
  readonly hasFailed: boolean
}

/** The retry budget of one fetch. Its methods return a delay, or undefined to give up. */
export class Retries {
  readonly #options: RetryOptions
  #failures = 0
  #waitedMs = 0

  constructor(options: RetryOptions) {
    this.#options = options
  }

  /** Grants one delayed attempt if the immediate attempts may all have hit a short outage. */
  afterFailure(isOutage: boolean, durationMs: number): number | undefined {
    const { hasCopy, hasFailed } = this.#options
    this.#failures += 1
    if (this.#failures < IMMEDIATE_ATTEMPTS) return 0
    if (this.#failures > IMMEDIATE_ATTEMPTS || !isOutage || hasCopy || hasFailed) return undefined
    const isTimeout = durationMs >= SHORT_OUTAGE_MS
    return isTimeout ? undefined : this.#spend(SHORT_OUTAGE_MS, WAIT_MS_MAX)
  }

  /** Decides for a request that was not sent. */
  whilePaused(availability: Availability): number | undefined {
    switch (availability.kind) {
      case 'open':
        return 0
      case 'rests':
        return this.#spend(availability.waitMs, WAIT_MS_MAX)
      case 'blocked':
        if (!availability.mayEndSoon || this.#options.hasCopy) return undefined
        return this.#spend(POLL_MS, BLOCKED_MS_MAX)
    }
  }

  #spend(ms: number, totalMsMax: number): number | undefined {
    this.#waitedMs += ms
    return this.#waitedMs > totalMsMax ? undefined : ms
  }
}
