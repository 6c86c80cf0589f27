/** One run of a function that peeks. `waiting` is set by the first peek that needs the disk. */
type Attempt = {
  /** The names of what earlier attempts have loaded. */
  readonly loaded: readonly string[]
  waiting: { readonly name: string; readonly loading: Promise<unknown> } | undefined
}

/** Implements `MapSpace.withoutBlocking`: runs a function until none of its peeks had to wait. */
export class PeekRetries {
  #attempt: Attempt | undefined

  run<T>(read: () => T, loaded: readonly string[] = []): T | Promise<T> {
    // The outer call repeats this function too.
    if (this.#attempt !== undefined) return read()
    const attempt: Attempt = { loaded, waiting: undefined }
    this.#attempt = attempt
    try {
      const value = read()
      if (attempt.waiting === undefined) return value
    } finally {
      this.#attempt = undefined
    }
    const { name, loading } = attempt.waiting
    return loading.then(() => this.run(read, [...loaded, name]))
  }

  /**
   * Reports whether a peek must return undefined, because its function will run again. `load`
   * returns undefined if the entry can be read without waiting.
   */
  defers(name: string, load: () => Promise<unknown> | undefined): boolean {
    const attempt = this.#attempt
    if (attempt === undefined) return false
    // Later peeks may depend on the missing result, so their entries are not worth loading.
    if (attempt.waiting !== undefined) return true
    const loading = attempt.loaded.includes(name) ? undefined : load()
    if (loading !== undefined) attempt.waiting = { name, loading }
    return loading !== undefined
  }
}
