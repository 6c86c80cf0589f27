import type { MonotonicClock } from './clock.ts'

/** Announces changes inside a process, so that nothing has to poll for them. */
export class ChangeSignal {
  readonly #clock: MonotonicClock
  readonly #listeners = new Set<() => void>()

  constructor(clock: MonotonicClock) {
    this.#clock = clock
  }

  /** Cheap while nobody listens. */
  notify(): void {
    for (const listener of this.#listeners) listener()
  }

  /** Calls `listener` within each `notify`, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Resolves after the next change, or after `timeoutMs`. */
  next(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        timer.cancel()
        this.#listeners.delete(end)
        resolve()
      }
      const timer = this.#clock.after(timeoutMs, end)
      this.#listeners.add(end)
    })
  }

  /** Checks `holds` now and after each change. Resolves with false after `timeoutMs` without it. */
  async until(holds: () => boolean, timeoutMs: number): Promise<boolean> {
    const endMs = this.#clock.nowMs() + timeoutMs
    while (!holds()) {
      const leftMs = endMs - this.#clock.nowMs()
      if (leftMs <= 0) return false
      await this.next(Math.ceil(leftMs))
    }
    return true
  }
}
