/** The listeners of one event. */
export class Listeners {
  readonly #all = new Set<() => void>()

  /** The result removes the listener. */
  add(listener: () => void): () => void {
    this.#all.add(listener)
    return () => this.#all.delete(listener)
  }

  /** Calls those that were there before the call. */
  notify(): void {
    if (this.#all.size > 0) for (const listener of [...this.#all]) listener()
  }
}
