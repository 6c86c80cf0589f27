/** `max` guesses may be sent before any is used, and each used guess earns `perUse` more. */
type Credit = { readonly max: number; readonly perUse: number }

/**
 * Maven reads a plugin's POM long before those of its dependencies, and a large plugin has over 200
 * of them. Guessing goes on while every second guess is used.
 */
export const POM_CREDIT: Credit = { max: 400, perUse: 2 }

/** A wrong jar costs far more bytes, so four in five must be used. A service has about 200 jars. */
export const JAR_CREDIT: Credit = { max: 200, perUse: 1.25 }

/** Declined guesses in a row, which show that the upstream is an Aether without these files. */
const DECLINED_MAX = 20

/**
 * Concurrent guesses. They begin with few, because some upstreams limit concurrent requests, and
 * each used guess adds one. The transport has `max` connections beyond those of other requests.
 */
const CONNECTIONS = { first: 4, max: 16 }

/** Time after the latest guess at which the budget starts afresh. */
const REFILL_MS = 30 * 60_000

/** Keeps guesses few while few are used, as when a scanner requests unrelated POMs. */
export class GuessBudget {
  readonly #limits: Credit
  #credit: number
  #declined = 0
  #connections = CONNECTIONS.first
  #spentMs: number | undefined

  constructor(limits: Credit) {
    this.#limits = limits
    this.#credit = limits.max
  }

  isExhausted(nowMs: number): boolean {
    this.#refill(nowMs)
    return this.#credit <= 0 || this.#declined >= DECLINED_MAX
  }

  connections(nowMs: number): number {
    this.#refill(nowMs)
    return this.#connections
  }

  spend(nowMs: number): void {
    this.#refill(nowMs)
    this.#credit -= 1
    this.#spentMs = nowMs
  }

  recordDeclined(): void {
    this.#declined += 1
  }

  recordServed(): void {
    this.#declined = 0
  }

  recordUse(): void {
    this.#credit = Math.min(this.#credit + this.#limits.perUse, this.#limits.max)
    this.#declined = 0
    this.#connections = Math.min(this.#connections + 1, CONNECTIONS.max)
  }

  #refill(nowMs: number): void {
    if (isRecent(this.#spentMs, REFILL_MS, nowMs)) return
    this.#credit = this.#limits.max
    this.#declined = 0
    this.#connections = CONNECTIONS.first
  }
}

/** Reports whether `timeMs` is less than `periodMs` ago. Setting the clock back ends the period. */
export function isRecent(timeMs: number | undefined, periodMs: number, nowMs: number): boolean {
  return timeMs !== undefined && timeMs <= nowMs && nowMs - timeMs < periodMs
}
