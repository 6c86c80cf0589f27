/** A request that waits until there is something for it. */
export type Waiter = {
  /** Equal for requests that are answered in the same way. */
  readonly about: string
  /** Whether it was answered. */
  retry(): boolean
}

/**
 * The requests whose keys have changed, in the order in which they will be tried again: who has
 * waited for longest comes first.
 */
export class Waiters {
  readonly #awoken = new Set<Waiter>()
  #isAtWork = false

  awaken(waiter: Waiter): void {
    this.#awoken.add(waiter)
  }

  forget(waiter: Waiter): void {
    this.#awoken.delete(waiter)
  }

  /** Call it after each request, so that no other comes between. */
  serve(): void {
    if (this.#awoken.size === 0 || this.#isAtWork) return
    this.#isAtWork = true
    // Thousands may wait for the same, and one has got it.
    const unanswered = new Set<string>()
    for (const waiter of this.#awoken) {
      this.#awoken.delete(waiter)
      if (unanswered.has(waiter.about)) continue
      if (waiter.retry()) unanswered.clear()
      else unanswered.add(waiter.about)
    }
    this.#isAtWork = false
  }
}
