import { backOffMs } from '../../base/back-off.ts'
import type { MonotonicClock } from '../../base/clock.ts'
import type { Term, Waiting } from './stores.ts'

/** The pauses double, so that repetitions do not add to the load of a busy map. */
const BACK_OFF = { firstMs: 50, maxMs: 500 }

/** From then on a write that fails also reads, to tell a slow map from one that is out of reach. */
const LONG_MS = 1_000

/** Longer than the map takes to replace a lost primary. Clients then look for another node. */
const UNREACHABLE_MS = 10_000

/** The requests that queue behind a call take memory, and their clients have given up by then. */
const WAIT_MS_MAX = 300_000

/**
 * The repetitions of one call to the map. Ending the term would add the load of opening all topics
 * again, so it ends only when the map does not even answer reads.
 */
export class MapWait implements Waiting {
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
    return this.#timers.nowMs() - this.sinceMs >= LONG_MS
  }

  async read<Read extends { readonly ok: boolean }>(call: () => Promise<Read>): Promise<Read> {
    const read = await call()
    this.#unreadableSinceMs = read.ok
      ? undefined
      : (this.#unreadableSinceMs ?? this.#timers.nowMs())
    return read
  }

  /** Waits before the next attempt, or ends the term. */
  async pause(reason: string): Promise<void> {
    this.reason = reason
    const nowMs = this.#timers.nowMs()
    if (nowMs - (this.#unreadableSinceMs ?? nowMs) > UNREACHABLE_MS) {
      this.#term.close(`the cluster's data store cannot be reached: ${reason}`)
    } else if (nowMs - this.sinceMs > WAIT_MS_MAX) {
      this.#term.close(`the cluster's data store is not accepting writes: ${reason}`)
    } else {
      const pauseMs = backOffMs(BACK_OFF, ++this.#failures)
      await new Promise<void>((resolve) => this.#timers.after(pauseMs, resolve))
    }
  }

  [Symbol.dispose](): void {
    this.#term.waits.delete(this)
  }
}
