import { boundedMap } from '../../../base/bounded-map.ts'

/** Length of the window in which failures are counted. It starts with the first attempt. */
const WINDOW_MS = 5 * 60_000

/** Number of tracked keys (a few megabytes). The least recently used key is evicted first. */
const KEYS_MAX = 10_000

type Window = { readonly endMs: number; attempts: number }

/**
 * Fixed-window rate limiter for failed attempts per key. An attempt counts as failed as soon as it
 * starts, so that concurrent attempts cannot exceed the limit. The caller passes in the time.
 */
export class FailureLimit {
  readonly #failuresMax: number
  readonly #windows = boundedMap<string, Window>(KEYS_MAX)

  constructor(failuresMax: number) {
    this.#failuresMax = failuresMax
  }

  /** Returns how long the next attempt has to wait, or 0 if it is allowed now. */
  waitMs(key: string, nowMs: number): number {
    const window = this.#windows.get(key)
    if (window === undefined || window.attempts < this.#failuresMax) return 0
    return Math.max(0, window.endMs - nowMs)
  }

  /** Counts an attempt. Call the returned function if it does not fail. */
  begin(key: string, nowMs: number): () => void {
    const latest = this.#windows.get(key)
    const isOpen = latest !== undefined && nowMs < latest.endMs
    const window = isOpen ? latest : this.#openWindow(key, nowMs)
    window.attempts += 1
    return () => {
      window.attempts -= 1
    }
  }

  #openWindow(key: string, nowMs: number): Window {
    const window = { endMs: nowMs + WINDOW_MS, attempts: 0 }
    this.#windows.set(key, window)
    return window
  }
}
