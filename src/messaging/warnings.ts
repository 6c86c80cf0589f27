import type { Log } from 'aether/slice'
import type { MonotonicClock } from '../base/clock.ts'

/**
 * Default minimum interval between identical warnings. A rejected client retries many times a
 * second.
 */
const REPEAT_MS = 60_000

/** Repeat interval for conditions that persist until an operator acts. */
export const HOURLY_MS = 3_600_000

/**
 * Maximum number of warnings whose repeats are being suppressed. At the limit, new warnings are
 * dropped.
 */
const MUTED_MAX = 1_000

/** Length at which log fields are truncated. They contain client-chosen names of up to 32 KB. */
const FIELD_LENGTH_MAX = 600

/** Writes warnings to the service log, and suppresses repeats. */
export class Warnings {
  readonly #log: Log
  readonly #timers: MonotonicClock
  readonly #mutedUntilMs = new Map<string, number>()

  constructor(log: Log, timers: MonotonicClock) {
    this.#log = log
    this.#timers = timers
  }

  warn(rawFields: object, message: string, repeatMs = REPEAT_MS): void {
    const nowMs = this.#timers.nowMs()
    const fields = Object.fromEntries(Object.entries(rawFields).map(truncateField))
    const key = JSON.stringify([fields, message])
    if (nowMs < (this.#mutedUntilMs.get(key) ?? 0)) return
    for (const [other, untilMs] of this.#mutedUntilMs) {
      if (untilMs <= nowMs) this.#mutedUntilMs.delete(other)
    }
    if (this.#mutedUntilMs.size >= MUTED_MAX) return
    this.#mutedUntilMs.set(key, nowMs + repeatMs)
    this.#log.warn(fields, message)
  }
}

function truncateField([name, value]: [string, unknown]): [string, unknown] {
  return [name, typeof value === 'string' ? value.slice(0, FIELD_LENGTH_MAX) : value]
}
