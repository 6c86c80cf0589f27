/** The listeners of one event. */
export class Listeners {
  readonly #all = new Set<() => void>()

  /** Adds a listener, and returns a function that removes it. */
  add(listener: () => void): () => void {
    this.#all.add(listener)
    return () => this.#all.delete(listener)
  }

  /** Calls the current listeners. Listeners added during the call are not notified. */
  notify(): void {
    if (this.#all.size === 0) return
    for (const listener of [...this.#all]) listener()
  }
}
