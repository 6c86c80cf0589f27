import { boundedMap } from '../../../base/bounded-map.ts'

/** Failures count for this long after the first one. */
const WINDOW_MS = 5 * 60_000

/** Some megabytes. Beyond that the least recently used key is forgotten. */
const KEYS_MAX = 10_000

type Window = { readonly endMs: number; attempts: number }

/**
 * Limits the failed attempts for each key. An attempt counts as failed from its start, so that
 * attempts in parallel cannot pass the limit. Pure.
 */
export class FailureLimit {
  readonly #failuresMax: number
  readonly #windows = boundedMap<string, Window>(KEYS_MAX)

  constructor(failuresMax: number) {
    this.#failuresMax = failuresMax
  }

  /** How long the next attempt has to wait; 0 when it may begin now. */
  waitMs(key: string, nowMs: number): number {
    const window = this.#windows.get(key)
    if (window === undefined || window.attempts < this.#failuresMax) return 0
    return Math.max(0, window.endMs - nowMs)
  }

  /** Counts an attempt. Call the returned function if it does not fail. */
  begin(key: string, nowMs: number): () => void {
    const known = this.#windows.get(key)
    const window = known !== undefined && nowMs < known.endMs ? known : this.#open(key, nowMs)
    window.attempts += 1
    return () => {
      window.attempts -= 1
    }
  }

  #open(key: string, nowMs: number): Window {
    const window = { endMs: nowMs + WINDOW_MS, attempts: 0 }
    this.#windows.set(key, window)
    return window
  }
}
