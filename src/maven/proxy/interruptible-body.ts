/**
 * Wraps a body so that another task can interrupt its reader. A stalled source is not cancelled,
 * and finishes later on its own.
 */
export class InterruptibleBody implements AsyncIterable<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>
  #reject: ((cause: Error) => void) | undefined
  #cause: Error | undefined

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /** Rejects the pending read, and all later reads, with this error. */
  interrupt(cause: Error): void {
    this.#cause = cause
    this.#reject?.(cause)
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return {
      next: () =>
        new Promise((resolve, reject) => {
          if (this.#cause !== undefined) return reject(this.#cause)
          this.#reject = reject
          this.#source.next().then(resolve, reject)
        }),
      return: async () => {
        // Not awaited: a generator that is waiting for data returns only after the data arrives.
        void this.#source.return?.().catch(() => {})
        return { done: true, value: undefined }
      },
    }
  }
}
