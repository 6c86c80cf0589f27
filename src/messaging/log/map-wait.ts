import { backOffMs } from '../../base/back-off.ts'
import type { MonotonicClock } from '../../base/clock.ts'
import type { PendingCall, Term } from './stores.ts'

/** Retry delays. They double, so that retries do not add to the load of a busy map. */
const BACK_OFF = { firstMs: 50, maxMs: 500 }

/**
 * After this long, a failing write also tries a read, to tell a slow map from an unreachable map.
 */
const LONG_WAIT_MS = 1_000

/**
 * Time for which reads may fail before the term is closed and clients try another node. It is
 * longer than the map takes to replace a lost primary.
 */
const UNREACHABLE_MS = 10_000

/**
 * Limit on the total wait. Requests queued behind the call use memory, and their clients have given
 * up by then.
 */
const WAIT_MS_MAX = 300_000

/**
 * Retry state of one map call. It gives up by closing the `Term`, which adds the load of reopening
 * all topics. It therefore gives up only if even reads keep failing, or after `WAIT_MS_MAX`.
 */
export class MapWait implements PendingCall {
  readonly sinceMs: number
  reason = 'a request to the data store is still pending'
  readonly #timers: MonotonicClock
  readonly #term: Term
  #failures = 0
  #unreadableSinceMs: number | undefined

  constructor(timers: MonotonicClock, term: Term) {
    this.sinceMs = timers.nowMs()
    this.#timers = timers
    this.#term = term
    term.waits.add(this)
  }

  get isLong(): boolean {
    return this.#timers.nowMs() - this.sinceMs >= LONG_WAIT_MS
  }

  async read<Read extends { readonly ok: boolean }>(call: () => Promise<Read>): Promise<Read> {
    const read = await call()
    if (read.ok) this.#unreadableSinceMs = undefined
    else this.#unreadableSinceMs ??= this.#timers.nowMs()
    return read
  }

  /** Waits before the next attempt, or closes the term if a time limit has passed. */
  async pause(reason: string): Promise<void> {
    this.reason = reason
    const nowMs = this.#timers.nowMs()
    const unreadableMs = this.#unreadableSinceMs === undefined ? 0 : nowMs - this.#unreadableSinceMs
    if (unreadableMs > UNREACHABLE_MS) {
      this.#term.close(`the cluster's data store cannot be reached: ${reason}`)
    } else if (nowMs - this.sinceMs > WAIT_MS_MAX) {
      this.#term.close(`the cluster's data store is not accepting writes: ${reason}`)
    } else {
      this.#failures++
      const pauseMs = backOffMs(BACK_OFF, this.#failures)
      await new Promise<void>((resolve) => this.#timers.after(pauseMs, resolve))
    }
  }

  [Symbol.dispose](): void {
    this.#term.waits.delete(this)
  }
}
