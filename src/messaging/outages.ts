import type { Log } from 'aether/slice'
import type { MonotonicClock } from '../base/clock.ts'

/** Delay before a disruption counts as an outage. It outlasts a takeover or a map failover. */
const TOLERATED_MS = 10_000

/** Length limit for the problem text. The node rejects a status with a longer text. */
const PROBLEM_LENGTH_MAX = 300

/**
 * The reason why a blueprint's messages are not served, and the start time on the monotonic clock.
 */
export type Disruption = { readonly sinceMs: number; readonly reason: string }

/** Tracks which of this process's blueprints have been disrupted for at least `TOLERATED_MS`. */
export class Outages {
  readonly #log: Log
  readonly #timers: MonotonicClock
  #outages: ReadonlyMap<string, Disruption> = new Map()

  constructor(log: Log, timers: MonotonicClock) {
    this.#log = log
    this.#timers = timers
  }

  /** Problem text for the service status. Undefined while there is no outage. */
  get problem(): string | undefined {
    const [first] = this.#outages
    if (first === undefined) return undefined
    const [blueprint, { reason }] = first
    const others = this.#outages.size > 1 ? ` and ${this.#outages.size - 1} more` : ''
    return `messages are delayed for ${blueprint}${others}: ${reason}`.slice(0, PROBLEM_LENGTH_MAX)
  }

  /** Updates the outages from all current disruptions, and logs when an outage begins or ends. */
  observe(disruptions: ReadonlyMap<string, Disruption>): void {
    const nowMs = this.#timers.nowMs()
    const isOutage = ({ sinceMs }: Disruption) => nowMs - sinceMs >= TOLERATED_MS
    const outages = new Map([...disruptions].filter(([, disruption]) => isOutage(disruption)))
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
