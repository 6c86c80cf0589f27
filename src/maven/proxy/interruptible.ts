/**
 * A body whose reading can be ended by others. A source that is silent then ends by itself, some
 * time later.
 */
export class Interruptible implements AsyncIterable<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>
  #reject: ((cause: Error) => void) | undefined
  #cause: Error | undefined

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /** The reader gets this error. */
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
        // A generator that waits for its source would return only after that.
        void this.#source.return?.().catch(() => {})
        return { done: true, value: undefined }
      },
    }
  }
}
