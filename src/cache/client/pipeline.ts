/**
 * Keeps the requests to one cache in the order of their calls. Connections do that by themselves, so
 * a request waits only if it would use other connections than the unfinished ones: after a change of
 * the partitioning, or through a handle with other options.
 */
export class Pipeline {
  readonly #waiting: { readonly connectionsOf: () => object; readonly start: () => void }[] = []
  #connections: object | undefined
  #pendingCount = 0

  run<T>(connectionsOf: () => object, request: () => Promise<T>): Promise<T> {
    if (this.#waiting.length === 0 && this.#admit(connectionsOf())) return this.#start(request)
    return new Promise((resolve) => {
      this.#waiting.push({ connectionsOf, start: () => resolve(this.#start(request)) })
    })
  }

  #admit(connections: object): boolean {
    if (this.#pendingCount === 0) this.#connections = connections
    return connections === this.#connections
  }

  async #start<T>(request: () => Promise<T>): Promise<T> {
    this.#pendingCount++
    try {
      return await request()
    } finally {
      this.#pendingCount--
      for (let [next] = this.#waiting; next; [next] = this.#waiting) {
        if (!this.#admit(next.connectionsOf())) break
        this.#waiting.shift()
        next.start()
      }
    }
  }
}
