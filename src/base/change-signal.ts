import type { MonotonicClock } from './clock.ts'

/** Announces changes inside a process, so that nothing has to poll for them. */
export class ChangeSignal {
  readonly #clock: MonotonicClock
  readonly #listeners = new Set<() => void>()

  constructor(clock: MonotonicClock) {
    this.#clock = clock
  }

  /** Calls all listeners. Cheap if there are none. */
  notify(): void {
    for (const listener of this.#listeners) listener()
  }

  /** Calls `listener` synchronously on each `notify`, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Resolves after the next change, or after `timeoutMs`. */
  next(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = () => {
        timer.cancel()
        this.#listeners.delete(finish)
        resolve()
      }
      const timer = this.#clock.after(timeoutMs, finish)
      this.#listeners.add(finish)
    })
  }

  /**
   * Waits until `condition` is true, checking now and after each change. Returns false after
   * `timeoutMs`.
   */
  async until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const deadlineMs = this.#clock.nowMs() + timeoutMs
    while (!condition()) {
      const remainingMs = deadlineMs - this.#clock.nowMs()
      if (remainingMs <= 0) return false
      await this.next(Math.ceil(remainingMs))
    }
    return true
  }
}
