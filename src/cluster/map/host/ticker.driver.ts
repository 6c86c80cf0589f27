import type { Hosted } from './hosted.ts'

/** `BOUNDS` counts in ticks of this length. */
const TICK_MS = 100

/** Gives ticks to the replicas that have something to do. */
export class Ticker {
  readonly #tick: (hosted: Hosted) => void
  readonly #tickMs: number
  readonly #busy = new Set<Hosted>()
  #timer: NodeJS.Timeout | undefined

  constructor(tick: (hosted: Hosted) => void, tickMs = TICK_MS) {
    this.#tick = tick
    this.#tickMs = tickMs
  }

  /** Not needed on a single node. Repeated calls have no effect, also after `stop`. */
  start(): void {
    this.#timer ??= setInterval(() => this.#tickAll(), this.#tickMs).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** The replica gets ticks until it is no longer busy. */
  add(hosted: Hosted): void {
    this.#busy.add(hosted)
  }

  delete(hosted: Hosted): void {
    this.#busy.delete(hosted)
  }

  #tickAll(): void {
    for (const hosted of this.#busy) {
      if (hosted.replica.isBusy) this.#tick(hosted)
      else this.#busy.delete(hosted)
    }
  }
}
