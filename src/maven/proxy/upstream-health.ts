import { backOffMs } from '../../base/back-off.ts'

/** After this many failures in a row the upstream is blocked. */
const FAILURES_MAX = 3

/**
 * How long a failing upstream gets no requests: this, and twice as long after each further failure.
 */
const BLOCKED = { firstMs: 10_000, maxMs: 10 * 60_000 }

/** For an upstream that asks for fewer requests without saying how long. */
const REST_MS = 10_000
const REST_MS_MAX = 60 * 60_000

/** Whether an upstream accepts requests now. `rests`: it asked for a pause. */
export type Admission =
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

  /**
   * After a block one request probes the upstream; until it is answered, the others are still
   * refused.
   */
  admit(nowMs: number): Admission {
    const restMs = leftOf(this.#rest, nowMs)
    if (restMs > 0) return { kind: 'rests', waitMs: restMs }
    if (this.#blocked === undefined) return { kind: 'open' }
    const blockMs = leftOf(this.#blocked, nowMs)
    if (blockMs > 0) return { kind: 'blocked', waitMs: blockMs }
    this.#blocked = { ...this.#blocked, sinceMs: nowMs }
    return { kind: 'open' }
  }

  /** The same, without counting as a request; blocked until a probe succeeds. */
  state(nowMs: number): Admission {
    const restMs = leftOf(this.#rest, nowMs)
    if (restMs > 0) return { kind: 'rests', waitMs: restMs }
    if (this.#blocked === undefined) return { kind: 'open' }
    return { kind: 'blocked', waitMs: leftOf(this.#blocked, nowMs) }
  }

  succeed(): void {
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
  rest(nowMs: number, wantedMs = REST_MS): number {
    const ms = Math.min(wantedMs, REST_MS_MAX)
    this.#rest = { sinceMs: nowMs, ms }
    return ms
  }
}

type Pause = { readonly sinceMs: number; readonly ms: number }

/** 0 when the clock was set back, or the pause might never end. */
function leftOf(pause: Pause | undefined, nowMs: number): number {
  if (pause === undefined || nowMs < pause.sinceMs) return 0
  return Math.max(0, pause.sinceMs + pause.ms - nowMs)
}
