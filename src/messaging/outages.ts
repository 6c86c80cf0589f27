import type { Log } from 'aether/slice'
import type { MonotonicClock } from '../base/clock.ts'

/** Longer than a takeover, or than the map takes to replace a lost primary. */
const TOLERATED_MS = 10_000

/** The node refuses a status with a longer text. */
const PROBLEM_LENGTH_MAX = 300

/** Why a blueprint's messages are not served, and since when by the monotonic clock. */
export type Hindrance = { readonly sinceMs: number; readonly reason: string }

/** Which of the blueprints that this process owns have not been served for some time. */
export class Outages {
  readonly #log: Log
  readonly #timers: MonotonicClock
  #outages: ReadonlyMap<string, Hindrance> = new Map()

  constructor(log: Log, timers: MonotonicClock) {
    this.#log = log
    this.#timers = timers
  }

  /** A sentence for the status of the service; undefined while all are served. */
  get problem(): string | undefined {
    const [first] = this.#outages
    if (first === undefined) return undefined
    const [blueprint, { reason }] = first
    const others = this.#outages.size > 1 ? ` and ${this.#outages.size - 1} more` : ''
    return `messages are delayed for ${blueprint}${others}: ${reason}`.slice(0, PROBLEM_LENGTH_MAX)
  }

  /** Takes all that are hindered now. Logs when an outage begins and when it ends. */
  observe(hindered: ReadonlyMap<string, Hindrance>): void {
    const nowMs = this.#timers.nowMs()
    const outages = new Map([...hindered].filter(([, it]) => nowMs - it.sinceMs >= TOLERATED_MS))
    for (const [blueprint, { reason }] of outages) {
      if (this.#outages.has(blueprint)) continue
      this.#log.warn(
        { blueprint, reason },
        "a blueprint's queues, topics and streams are unavailable",
      )
    }
    for (const [blueprint, { sinceMs }] of this.#outages) {
      if (outages.has(blueprint)) continue
      const seconds = Math.round((nowMs - sinceMs) / 1_000)
      this.#log.info(
        { blueprint, seconds },
        "this node has stopped reporting an outage of a blueprint's queues, topics and streams",
      )
    }
    this.#outages = outages
  }
}
