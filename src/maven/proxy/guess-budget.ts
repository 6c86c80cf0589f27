/**
 * Number of guesses that may be sent before any is used. Maven reads a plugin's POM long before
 * those of its dependencies, and a large plugin has over 200 of them.
 */
const CREDIT_MAX = 400

/** The credit that a used guess earns. Guessing thus goes on while every second guess is used. */
const CREDIT_PER_USE = 2

/** Time after the latest guess at which the credit is full again. */
const REFILL_MS = 30 * 60_000

/** Stops guessing while few guesses are used, as when a scanner requests unrelated POMs. */
export class GuessBudget {
  #credit = CREDIT_MAX
  #spentMs: number | undefined

  isExhausted(nowMs: number): boolean {
    return this.#creditAt(nowMs) <= 0
  }

  spend(nowMs: number): void {
    this.#credit = this.#creditAt(nowMs) - 1
    this.#spentMs = nowMs
  }

  recordUse(): void {
    this.#credit = Math.min(this.#credit + CREDIT_PER_USE, CREDIT_MAX)
  }

  #creditAt(nowMs: number): number {
    return isRecent(this.#spentMs, REFILL_MS, nowMs) ? this.#credit : CREDIT_MAX
  }
}

/** Reports whether `timeMs` is less than `periodMs` ago. Setting the clock back ends the period. */
export function isRecent(timeMs: number | undefined, periodMs: number, nowMs: number): boolean {
  return timeMs !== undefined && timeMs <= nowMs && nowMs - timeMs < periodMs
}
