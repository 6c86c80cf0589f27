import { backOffMs } from '../../base/back-off.ts'

/** After this many incidents in a row the upstream is blocked. */
const INCIDENTS_MAX = 3

/** Requests wait out an outage that is shorter than this. */
export const SHORT_OUTAGE_MS = 4_000

/** The pause between trial requests, which bounds the recovery time. */
const BLOCKED = { firstMs: SHORT_OUTAGE_MS, maxMs: 10_000 }

/** After this many failed trials, about 90 seconds, fewer builds are made to wait for a trial. */
const FREQUENT_TRIALS = 10
const LONG_BLOCKED = { firstMs: 20_000, maxMs: 60_000 }

/**
 * For an upstream that asks for fewer requests without saying how long. The pause doubles, since
 * public repositories lengthen the ban of those who keep asking.
 */
const REST = { firstMs: 10_000, maxMs: 10 * 60_000 }

/** The least pause once the one that the upstream has named has proved too short. */
const REPEATED_REST = { firstMs: 1_000, maxMs: REST.maxMs }

/** A mistaken `Retry-After` must not switch an upstream off for days. */
const REST_MS_MAX = 60 * 60_000

/** Whether an upstream accepts requests now. `rests`: it asked for a pause. */
export type Availability =
  | { readonly kind: 'open' }
  | { readonly kind: 'rests'; readonly waitMs: number }
  /** `mayEndSoon`: this is the first pause, or a trial request has just been sent. */
  | { readonly kind: 'blocked'; readonly waitMs: number; readonly mayEndSoon: boolean }

/** Requests that are in flight together have the same ticket, and fail as one incident. */
export type Ticket = { readonly round: number }

/**
 * A circuit breaker: decides from an upstream's responses when it gets requests. All times are
 * those of one clock, which may jump.
 */
export class UpstreamHealth {
  #round = 0
  #incidents = 0
  #blocked: Pause | undefined
  /** How long other requests wait for the trial that is in flight. */
  #trial: Pause | undefined
  #rest: Pause | undefined
  /** The rests without a success between them. */
  #rests = 0
  #isDenied = false

  /** Whether the latest pause or incident came from a denial, such as a ban with status 403. */
  get isDenied(): boolean {
    return this.#isDenied
  }

  /** Changes with each incident and each response. */
  get round(): number {
    return this.#round
  }

  /**
   * Admits a request, or returns undefined. A blocked upstream gets one trial request after each
   * pause. The next pause starts with the trial, so a trial that hangs does not delay recovery.
   */
  admit(nowMs: number): Ticket | undefined {
    if (leftOf(this.#rest, nowMs) > 0 || leftOf(this.#blocked, nowMs) > 0) return undefined
    if (this.#blocked !== undefined) {
      this.#blocked = { ...this.#blocked, sinceMs: nowMs }
      this.#trial = { sinceMs: nowMs, ms: SHORT_OUTAGE_MS }
    }
    return { round: this.#round }
  }

  /** Returns `blocked` until a trial succeeds. */
  state(nowMs: number): Availability {
    const restMs = leftOf(this.#rest, nowMs)
    if (restMs > 0) return { kind: 'rests', waitMs: restMs }
    if (this.#blocked === undefined) return { kind: 'open' }
    const mayEndSoon = this.#incidents === INCIDENTS_MAX || leftOf(this.#trial, nowMs) > 0
    return { kind: 'blocked', waitMs: leftOf(this.#blocked, nowMs), mayEndSoon }
  }

  /** Checks whether requests are paused by a 429, or by an outage that has outlasted a trial. */
  isPausedByFailure(nowMs: number): boolean {
    const isBlocked = this.#incidents > INCIDENTS_MAX && leftOf(this.#blocked, nowMs) > 0
    return !this.#isDenied && (isBlocked || leftOf(this.#rest, nowMs) > 0)
  }

  /** Records that the server works, even if it rejects a request. */
  respond(): void {
    this.#round += 1
    this.#incidents = 0
    this.#blocked = undefined
  }

  /** Records that the server has handled a request, so that the next rest is short again. */
  succeed(nowMs: number): void {
    // A request that was sent before the rest does not show that the limit has ended.
    if (leftOf(this.#rest, nowMs) === 0) this.#rests = 0
  }

  fail({ round }: Ticket, nowMs: number, { isDenied = false } = {}): void {
    if (round !== this.#round) return
    this.#isDenied = isDenied
    this.#round += 1
    this.#incidents += 1
    this.#trial = undefined
    const failedTrials = this.#incidents - INCIDENTS_MAX
    if (failedTrials < 0) return
    this.#blocked = { sinceMs: this.#blocked?.sinceMs ?? nowMs, ms: blockMsOf(failedTrials) }
  }

  reset(): void {
    this.respond()
    this.#rest = undefined
    this.#rests = 0
  }

  /** The upstream asked for a pause. Returns how long it gets no requests. */
  rest(nowMs: number, wantedMs?: number, { isDenied = false } = {}): number {
    this.#isDenied = isDenied
    const leftMs = leftOf(this.#rest, nowMs)
    // The requests that were under way together count once.
    if (leftMs === 0) this.#rests += 1
    const ms = Math.max(leftMs, restMsOf(this.#rests, wantedMs))
    this.#rest = { sinceMs: nowMs, ms }
    return ms
  }
}

function blockMsOf(failedTrials: number): number {
  if (failedTrials <= FREQUENT_TRIALS) return backOffMs(BLOCKED, failedTrials + 1)
  return backOffMs(LONG_BLOCKED, failedTrials - FREQUENT_TRIALS)
}

function restMsOf(rests: number, wantedMs: number | undefined): number {
  if (wantedMs === undefined) return backOffMs(REST, rests)
  const leastMs = rests > 1 ? backOffMs(REPEATED_REST, rests - 1) : 0
  return Math.min(Math.max(wantedMs, leastMs), REST_MS_MAX)
}

type Pause = { readonly sinceMs: number; readonly ms: number }

/** 0 when the clock was set back, or the pause might never end. */
function leftOf(pause: Pause | undefined, nowMs: number): number {
  if (pause === undefined || nowMs < pause.sinceMs) return 0
  return Math.max(0, pause.sinceMs + pause.ms - nowMs)
}
