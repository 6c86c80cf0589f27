/** Limits how many tasks run at once; the others wait in order. */
export class Semaphore {
  readonly #turnsMax: number
  readonly #waitingMax: number
  readonly #waiting: (() => void)[] = []
  #taken = 0

  /** At most `turnsMax` tasks run and `waitingMax` wait. */
  constructor(turnsMax: number, waitingMax: number) {
    this.#turnsMax = turnsMax
    this.#waitingMax = waitingMax
  }

  /**
   * Does the work when its turn comes. Undefined when too many wait already, or when `givenUp`
   * resolves before the turn comes.
   */
  async take<T>(work: () => Promise<T>, givenUp?: Promise<unknown>): Promise<T | undefined> {
    if (this.#taken < this.#turnsMax) this.#taken++
    else if (this.#waiting.length >= this.#waitingMax) return undefined
    else if (!(await this.#turn(givenUp))) return undefined
    try {
      return await work()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#taken--
      else next()
    }
  }

  /** False when it was given up. */
  #turn(givenUp: Promise<unknown> | undefined): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const turn = () => resolve(true)
    this.#waiting.push(turn)
    void givenUp?.then(() => {
      const place = this.#waiting.indexOf(turn)
      if (place < 0) return
      this.#waiting.splice(place, 1)
      resolve(false)
    })
    return promise
  }
}
