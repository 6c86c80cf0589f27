import type { Log } from 'aether/slice'
import type { MonotonicClock } from '../base/clock.ts'

/** A client that is refused tries again many times a second. */
const REPEAT_MS = 60_000

/** For a state that lasts until somebody acts. */
export const HOURLY_MS = 3_600_000

/** Further kinds of warnings are dropped until one of these may be repeated. */
const REMEMBERED_MAX = 1_000

/** Fields have names that clients choose, of up to 32 KB. */
const FIELD_LENGTH_MAX = 600

/** Writes warnings to the service's log, and keeps their repetitions out of it. */
export class Warnings {
  readonly #log: Log
  readonly #timers: MonotonicClock
  readonly #mutedUntilMs = new Map<string, number>()

  constructor(log: Log, timers: MonotonicClock) {
    this.#log = log
    this.#timers = timers
  }

  warn(given: object, message: string, repeatMs = REPEAT_MS): void {
    const nowMs = this.#timers.nowMs()
    const fields = Object.fromEntries(Object.entries(given).map(shortened))
    const key = JSON.stringify([fields, message])
    if (nowMs < (this.#mutedUntilMs.get(key) ?? 0)) return
    for (const [other, untilMs] of this.#mutedUntilMs) {
      if (untilMs <= nowMs) this.#mutedUntilMs.delete(other)
    }
    if (this.#mutedUntilMs.size >= REMEMBERED_MAX) return
    this.#mutedUntilMs.set(key, nowMs + repeatMs)
    this.#log.warn(fields, message)
  }
}

function shortened([name, value]: [string, unknown]): [string, unknown] {
  return [name, typeof value === 'string' ? value.slice(0, FIELD_LENGTH_MAX) : value]
}
