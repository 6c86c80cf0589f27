import { DRAIN_MS, type HttpServer } from './http/server.ts'

export type DrainDelayOptions = {
  readonly http: Pick<HttpServer, 'setLeaving' | 'oldestRequestMs'>
  /** Returns the time that load balancers need to notice that the node is not ready. */
  readonly stopDelayMs: () => number
}

/**
 * Gives the clients of a drained node as much time as a stop does: first the stop delay, and then
 * `DRAIN_MS` for the requests that have begun. A removed node could not complete them.
 */
export class DrainDelay {
  readonly #options: DrainDelayOptions
  #delayEndMs: number | undefined

  constructor(options: DrainDelayOptions) {
    this.#options = options
  }

  setDraining(isDraining: boolean): void {
    const { http, stopDelayMs } = this.#options
    http.setLeaving(isDraining)
    if (isDraining) this.#delayEndMs ??= performance.now() + stopDelayMs()
    else this.#delayEndMs = undefined
  }

  /** Whether removing the node now could fail a request. */
  get hasClients(): boolean {
    if (this.#delayEndMs === undefined) return true
    const sinceDelayMs = performance.now() - this.#delayEndMs
    if (sinceDelayMs < 0) return true
    return sinceDelayMs < DRAIN_MS && this.#options.http.oldestRequestMs > sinceDelayMs
  }
}
