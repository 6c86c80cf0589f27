import { backOffMs } from '../../base/back-off.ts'

/**
 * Number of consecutive incidents after which the upstream is blocked. An incident is a request
 * that finds an outage, or several such requests that ran concurrently.
 */
const INCIDENTS_MAX = 3

/** A request without an older copy to fall back on waits out an outage shorter than this. */
export const SHORT_OUTAGE_MS = 4_000

/**
 * An upstream that takes this long to fail, with a timeout or a 504, is hanging. Requests wait
 * only this long for its trials: an upstream that has recovered is usually faster, and must not be
 * skipped because of an old failure.
 */
export const HANGING_MS = 1_000

/** The pause between the trial requests to a blocked upstream, which bounds the recovery time. */
const BLOCK_BACKOFF = { firstMs: SHORT_OUTAGE_MS, maxMs: 10_000 }

/**
 * Number of failed trials, about 90 seconds, after which `LONG_BLOCK_BACKOFF` applies. With its
 * longer pauses, fewer builds have to wait for a trial.
 */
const FREQUENT_TRIALS = 10
const LONG_BLOCK_BACKOFF = { firstMs: 20_000, maxMs: 60_000 }

/**
 * The pause for a rate limit without `Retry-After`. It doubles each time, because public
 * repositories extend the ban of clients that keep sending requests.
 */
const RATE_LIMIT_BACKOFF = { firstMs: 10_000, maxMs: 10 * 60_000 }

/** The minimum pause for a repeated rate limit, which shows that `Retry-After` was too short. */
const REPEATED_RATE_LIMIT_BACKOFF = { firstMs: 1_000, maxMs: RATE_LIMIT_BACKOFF.maxMs }

/** Maximum rate-limit pause, so that a wrong `Retry-After` cannot disable an upstream for days. */
const RATE_LIMIT_MS_MAX = 60 * 60_000

/**
 * The state of an upstream. `open`: it accepts requests. `rate-limited`: it has asked for a pause.
 * `blocked`: the circuit breaker has tripped.
 */
export type Availability =
  | { readonly kind: 'open' }
  | { readonly kind: 'rate-limited'; readonly waitMs: number }
  /**
   * `mayEndSoon` is true just after a trial request was sent, and during the first pause unless the
   * upstream hangs.
   */
  | { readonly kind: 'blocked'; readonly waitMs: number; readonly mayEndSoon: boolean }

/** The permit for a request. Concurrent requests have the same round, and fail as one incident. */
export type Ticket = {
  readonly round: number
  readonly issuedMs: number
  /** Whether the request is a trial of an upstream that hangs. */
  readonly mayHang: boolean
}

/**
 * A circuit breaker, which decides from an upstream's responses when to send it requests. All times
 * come from one clock, which may jump.
 */
export class UpstreamHealth {
  #round = 0
  #incidents = 0
  #blocked: Pause | undefined
  /** The period during which other requests wait for the trial that is in flight. */
  #trial: Pause | undefined
  #rateLimit: Pause | undefined
  /** Number of rate-limit pauses since the last success. */
  #rateLimitCount = 0
  #isDenied = false
  /** Whether the upstream is blocked, and its latest failure took `HANGING_MS` or longer. */
  #isHanging = false

  /** Whether the latest pause or incident came from a denial, such as a ban with status 403. */
  get isDenied(): boolean {
    return this.#isDenied
  }

  /** A counter that grows with each incident and each response. */
  get round(): number {
    return this.#round
  }

  /**
   * Admits a request, or returns undefined. A blocked upstream gets one trial request after each
   * pause. The next pause starts with the trial, so a trial that hangs does not delay recovery.
   */
  admit(nowMs: number): Ticket | undefined {
    if (remainingMsOf(this.#rateLimit, nowMs) > 0 || remainingMsOf(this.#blocked, nowMs) > 0) {
      return undefined
    }
    if (this.#blocked !== undefined) {
      this.#blocked = { ...this.#blocked, sinceMs: nowMs }
      this.#trial = { sinceMs: nowMs, ms: this.#isHanging ? HANGING_MS : SHORT_OUTAGE_MS }
    }
    return { round: this.#round, issuedMs: nowMs, mayHang: this.#isHanging }
  }

  /**
   * Returns the upstream's availability. It stays `blocked` after the pause, until a response is
   * recorded.
   */
  state(nowMs: number): Availability {
    const rateLimitMs = remainingMsOf(this.#rateLimit, nowMs)
    if (rateLimitMs > 0) return { kind: 'rate-limited', waitMs: rateLimitMs }
    if (this.#blocked === undefined) return { kind: 'open' }
    const mayEndSoon = !this.#isLongOutage || remainingMsOf(this.#trial, nowMs) > 0
    return { kind: 'blocked', waitMs: remainingMsOf(this.#blocked, nowMs), mayEndSoon }
  }

  /**
   * Reports whether requests are paused by a rate limit, or by a long outage. A pause that came
   * from a denial does not count.
   */
  isPausedByFailure(nowMs: number): boolean {
    const isBlocked = this.#isLongOutage && remainingMsOf(this.#blocked, nowMs) > 0
    return !this.#isDenied && (isBlocked || remainingMsOf(this.#rateLimit, nowMs) > 0)
  }

  /** Whether the upstream hangs, or its outage has outlasted a trial. */
  get #isLongOutage(): boolean {
    return this.#isHanging || this.#incidents > INCIDENTS_MAX
  }

  /** Records that the server works, even if it rejects a request. */
  recordResponse(): void {
    this.#round += 1
    this.#incidents = 0
    this.#blocked = undefined
    this.#isHanging = false
  }

  /** Records that the server has handled a request, which resets the rate-limit backoff. */
  succeed(nowMs: number): void {
    // A request that was sent before the pause does not show that the rate limit has expired.
    if (remainingMsOf(this.#rateLimit, nowMs) === 0) this.#rateLimitCount = 0
  }

  /** Records an incident, unless another result has been recorded since the ticket was issued. */
  fail({ round, issuedMs }: Ticket, nowMs: number, { isDenied = false } = {}): void {
    if (round !== this.#round) return
    this.#isDenied = isDenied
    this.#round += 1
    this.#incidents += 1
    this.#trial = undefined
    const failedTrials = this.#incidents - INCIDENTS_MAX
    if (failedTrials < 0) return
    this.#isHanging = nowMs - issuedMs >= HANGING_MS
    this.#blocked = { sinceMs: this.#blocked?.sinceMs ?? nowMs, ms: blockMsOf(failedTrials) }
  }

  reset(): void {
    this.recordResponse()
    this.#rateLimit = undefined
    this.#rateLimitCount = 0
  }

  /** Pauses requests because the upstream is rate limiting. Returns the pause in milliseconds. */
  pauseForRateLimit(nowMs: number, retryAfterMs?: number, { isDenied = false } = {}): number {
    this.#isDenied = isDenied
    const remainingMs = remainingMsOf(this.#rateLimit, nowMs)
    // Concurrent requests that hit the same rate limit count once.
    if (remainingMs === 0) this.#rateLimitCount += 1
    const ms = Math.max(remainingMs, rateLimitMsOf(this.#rateLimitCount, retryAfterMs))
    this.#rateLimit = { sinceMs: nowMs, ms }
    return ms
  }
}

function blockMsOf(failedTrials: number): number {
  if (failedTrials <= FREQUENT_TRIALS) return backOffMs(BLOCK_BACKOFF, failedTrials + 1)
  return backOffMs(LONG_BLOCK_BACKOFF, failedTrials - FREQUENT_TRIALS)
}

function rateLimitMsOf(rateLimitCount: number, retryAfterMs: number | undefined): number {
  if (retryAfterMs === undefined) return backOffMs(RATE_LIMIT_BACKOFF, rateLimitCount)
  const minMs = rateLimitCount > 1 ? backOffMs(REPEATED_RATE_LIMIT_BACKOFF, rateLimitCount - 1) : 0
  return Math.min(Math.max(retryAfterMs, minMs), RATE_LIMIT_MS_MAX)
}

type Pause = { readonly sinceMs: number; readonly ms: number }

/** Returns the rest of a pause. Returns 0 if the clock was set back, so that the pause ends. */
function remainingMsOf(pause: Pause | undefined, nowMs: number): number {
  if (pause === undefined || nowMs < pause.sinceMs) return 0
  return Math.max(0, pause.sinceMs + pause.ms - nowMs)
}
