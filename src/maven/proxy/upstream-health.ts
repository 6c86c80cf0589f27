import { backOffMs } from '../../base/back-off.ts'

/** After this many failures in a row the upstream is blocked. */
const FAILURES_MAX = 3

/**
 * How long a failing upstream gets no requests: this, and twice as long after each further failure.
 */
const BLOCKED = { firstMs: 10_000, maxMs: 10 * 60_000 }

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
  | { readonly kind: 'blocked' | 'rests'; readonly waitMs: number }

/**
 * A circuit breaker: decides from an upstream's answers when it gets requests. All times are those
 * of one clock, which may jump.
 */
export class UpstreamHealth {
  #failures = 0
  #blocked: Pause | undefined
  #rest: Pause | undefined
  /** The rests without a success between them. */
  #rests = 0

  /**
   * After a block one request probes the upstream; until it is answered, the others are still
   * refused.
   */
  admit(nowMs: number): Availability {
    const restMs = leftOf(this.#rest, nowMs)
    if (restMs > 0) return { kind: 'rests', waitMs: restMs }
    if (this.#blocked === undefined) return { kind: 'open' }
    const blockMs = leftOf(this.#blocked, nowMs)
    if (blockMs > 0) return { kind: 'blocked', waitMs: blockMs }
    this.#blocked = { ...this.#blocked, sinceMs: nowMs }
    return { kind: 'open' }
  }

  /** The same, without counting as a request; blocked until a probe succeeds. */
  state(nowMs: number): Availability {
    const restMs = leftOf(this.#rest, nowMs)
    if (restMs > 0) return { kind: 'rests', waitMs: restMs }
    if (this.#blocked === undefined) return { kind: 'open' }
    return { kind: 'blocked', waitMs: leftOf(this.#blocked, nowMs) }
  }

  succeed(nowMs: number): void {
    // A request that was sent before the rest does not show that the limit has ended.
    if (leftOf(this.#rest, nowMs) === 0) this.#rests = 0
    this.#failures = 0
    this.#blocked = undefined
  }

  /** True when this failure begins a block. */
  fail(nowMs: number): boolean {
    this.#failures += 1
    if (this.#failures < FAILURES_MAX) return false
    const isNew = this.#blocked === undefined
    const blockMs = backOffMs(BLOCKED, this.#failures - FAILURES_MAX + 1)
    // Jitter from the clock's last digits, so that nodes do not all retry at once.
    this.#blocked = { sinceMs: nowMs, ms: blockMs * (1 + (nowMs % 100) / 400) }
    return isNew
  }

  /** The upstream asked for a pause. Returns how long it gets no requests. */
  rest(nowMs: number, wantedMs?: number): number {
    const leftMs = leftOf(this.#rest, nowMs)
    // The requests that were under way together count once.
    if (leftMs === 0) this.#rests += 1
    const ms = Math.max(leftMs, restMsOf(this.#rests, wantedMs))
    this.#rest = { sinceMs: nowMs, ms }
    return ms
  }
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
