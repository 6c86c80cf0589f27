/**
 * Joins concurrent calls for the same result. A call that comes while a result is being computed
 * shares the next one, so its result includes everything that existed when it was made.
 */
export class SingleFlight<Value> {
  readonly #runs = new Map<string, Run<Value>>()

  of(key: string, make: () => Promise<Value>): Promise<Value> {
    const run = this.#runs.get(key)
    if (run === undefined) return this.#start(key, make)
    const next = () => this.#start(key, make)
    run.following ??= run.running.then(next, next)
    return run.following
  }

  #start(key: string, make: () => Promise<Value>): Promise<Value> {
    const running = make()
    const run: Run<Value> = { running }
    this.#runs.set(key, run)
    const finish = () => {
      if (run.following === undefined) this.#runs.delete(key)
    }
    running.then(finish, finish)
    return running
  }
}

type Run<Value> = { readonly running: Promise<Value>; following?: Promise<Value> }
