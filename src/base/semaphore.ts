/** Limits how many tasks run concurrently. Further tasks wait in FIFO order. */
export class Semaphore {
  #permits: number
  readonly #waitingMax: number
  readonly #waiting: (() => void)[] = []
  #runningCount = 0

  /** Creates a semaphore that lets at most `permits` tasks run, and `waitingMax` tasks wait. */
  constructor(permits: number, waitingMax: number) {
    this.#permits = permits
    this.#waitingMax = waitingMax
  }

  /** Whether a new task would have to wait. */
  get isFull(): boolean {
    return this.#runningCount >= this.#permits
  }

  /**
   * Runs `work` once a permit is free. Returns undefined without running it if the queue is full,
   * or if `cancelled` resolves first.
   */
  async run<T>(work: () => Promise<T>, cancelled?: Promise<unknown>): Promise<T | undefined> {
    if (this.#runningCount < this.#permits) {
      this.#runningCount++
    } else {
      if (this.#waiting.length >= this.#waitingMax) return undefined
      const isGranted = await this.#waitForPermit(cancelled)
      if (!isGranted) return undefined
    }
    try {
      return await work()
    } finally {
      this.#runningCount--
      this.#grantPermits()
    }
  }

  /** Changes the number of permits. Tasks that are running continue. */
  resize(permits: number): void {
    this.#permits = permits
    this.#grantPermits()
  }

  #grantPermits(): void {
    while (this.#runningCount < this.#permits && this.#waiting.length > 0) {
      this.#runningCount++
      this.#waiting.shift()?.()
    }
  }

  /** Waits for a permit. Returns false if `cancelled` resolves first. */
  #waitForPermit(cancelled: Promise<unknown> | undefined): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const grant = () => resolve(true)
    this.#waiting.push(grant)
    void cancelled?.then(() => {
      const index = this.#waiting.indexOf(grant)
      if (index < 0) return
      this.#waiting.splice(index, 1)
      resolve(false)
    })
    return promise
  }
}
