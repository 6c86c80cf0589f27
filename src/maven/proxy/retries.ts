/**
 * Decides when a fetch retries, waits or gives up. Retrying matters because Gradle disables a
 * repository that returns 503.
 */
import { type Availability, SHORT_OUTAGE_MS } from './upstream-health.ts'

/** Number of attempts without a delay. The first may have failed on a single broken connection. */
const IMMEDIATE_ATTEMPTS = 2

/** Maximum total delay of one fetch. Gradle disconnects after 30 s without a response. */
const WAIT_MS_MAX = 20_000

/**
 * Maximum wait for a blocked upstream: the circuit breaker's first pause, plus time for its trial
 * request.
 */
const BLOCKED_MS_MAX = 2 * SHORT_OUTAGE_MS

/** Interval at which a waiting request checks whether the upstream is still blocked. */
const POLL_MS = 200

type RetryOptions = {
  /** Whether an older copy is served if the fetch fails. If so, no outage is waited out. */
  readonly hasCopy: boolean
  /** Whether a fetch of this file has failed recently. If so, there is no delayed attempt. */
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

  /**
   * Returns the delay after a failed attempt. After the immediate attempts it allows one delayed
   * attempt, if they may all have hit the same short outage.
   */
  afterFailure(isOutage: boolean, durationMs: number): number | undefined {
    const { hasCopy, hasFailed } = this.#options
    this.#failures += 1
    if (this.#failures < IMMEDIATE_ATTEMPTS) return 0
    if (this.#failures > IMMEDIATE_ATTEMPTS) return undefined
    const isWorthWaiting = isOutage && !hasCopy && !hasFailed
    if (!isWorthWaiting) return undefined
    const wasSlow = durationMs >= SHORT_OUTAGE_MS
    return wasSlow ? undefined : this.#spend(SHORT_OUTAGE_MS, WAIT_MS_MAX)
  }

  /** Returns the delay for a request that a circuit breaker or a rate limit has held back. */
  whilePaused(availability: Availability): number | undefined {
    switch (availability.kind) {
      case 'open':
        return 0
      case 'rate-limited':
        return this.#spend(availability.waitMs, WAIT_MS_MAX)
      case 'blocked':
        if (!availability.mayEndSoon || this.#options.hasCopy) return undefined
        return this.#spend(POLL_MS, BLOCKED_MS_MAX)
    }
  }

  /** Adds a delay to the total, and returns it unless the total then exceeds `totalMsMax`. */
  #spend(ms: number, totalMsMax: number): number | undefined {
    this.#waitedMs += ms
    return this.#waitedMs > totalMsMax ? undefined : ms
  }
}
