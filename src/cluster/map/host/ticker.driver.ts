import type { HostedReplica } from './hosted.ts'

/** Default tick interval. The timeouts in `BOUNDS` are counted in ticks of this length. */
const TICK_MS = 100

/** Sends periodic ticks to the replicas that have pending work. */
export class Ticker {
  readonly #tick: (hosted: HostedReplica) => void
  readonly #tickMs: number
  readonly #busy = new Set<HostedReplica>()
  #timer: NodeJS.Timeout | undefined

  constructor(tick: (hosted: HostedReplica) => void, tickMs = TICK_MS) {
    this.#tick = tick
    this.#tickMs = tickMs
  }

  /**
   * Starts the timer, which a single node does not need. Later calls do nothing, even after `stop`.
   */
  start(): void {
    this.#timer ??= setInterval(() => this.#tickAll(), this.#tickMs).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** Ticks the replica for as long as it is busy. */
  add(hosted: HostedReplica): void {
    this.#busy.add(hosted)
  }

  delete(hosted: HostedReplica): void {
    this.#busy.delete(hosted)
  }

  #tickAll(): void {
    for (const hosted of this.#busy) {
      if (hosted.replica.isBusy) this.#tick(hosted)
      else this.#busy.delete(hosted)
    }
  }
}
