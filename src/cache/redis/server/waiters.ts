/** A blocked request that can be retried. */
export type Waiter = {
  /**
   * Identity of the awaited data. If one request still blocks, so do all others with this value.
   */
  readonly waitKey: string
  /** Retries the request, and reports whether it has finished. */
  retry(): boolean
}

/**
 * The queue of blocked requests whose keys have changed. Of the requests that one change wakes, the
 * oldest is retried first.
 */
export class Waiters {
  readonly #ready = new Set<Waiter>()
  #isServing = false

  awaken(waiter: Waiter): void {
    this.#ready.add(waiter)
  }

  forget(waiter: Waiter): void {
    this.#ready.delete(waiter)
  }

  /**
   * Retries the queued requests. Call it after each request, so that no new request overtakes them.
   */
  serve(): void {
    if (this.#ready.size === 0 || this.#isServing) return
    this.#isServing = true
    // Thousands may wait for the same data. Once a retry finds nothing, skip equivalent requests.
    const stillBlocked = new Set<string>()
    for (const waiter of this.#ready) {
      this.#ready.delete(waiter)
      if (stillBlocked.has(waiter.waitKey)) continue
      if (waiter.retry()) stillBlocked.clear()
      else stillBlocked.add(waiter.waitKey)
    }
    this.#isServing = false
  }
}
