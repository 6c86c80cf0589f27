/**
 * Coalesces concurrent calls with the same key. Calls that arrive during a computation share the
 * next computation, so a result always reflects everything that happened before its call.
 */
export class SingleFlight<Value> {
  readonly #runs = new Map<string, Run<Value>>()

  run(key: string, compute: () => Promise<Value>): Promise<Value> {
    const run = this.#runs.get(key)
    if (run === undefined) return this.#start(key, compute)
    const next = () => this.#start(key, compute)
    run.following ??= run.running.then(next, next)
    return run.following
  }

  /** Reports whether `run` would start its computation at once, for that call alone. */
  isIdle(key: string): boolean {
    return !this.#runs.has(key)
  }

  #start(key: string, compute: () => Promise<Value>): Promise<Value> {
    const running = compute()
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
