import type { HostedReplica } from './hosted.ts'

/** Default tick interval. The timeouts in `BOUNDS` are counted in ticks of this length. */
const TICK_MS = 100

/** Sends periodic ticks to the replicas that have pending work. */
export class Ticker {
  readonly #tick: (hosted: HostedReplica) => void
  readonly #tickMs: number
  readonly #busy = new Set<HostedReplica>()
  #state: 'new' | 'started' | 'stopped' = 'new'
  #timer: NodeJS.Timeout | undefined

  constructor(tick: (hosted: HostedReplica) => void, tickMs = TICK_MS) {
    this.#tick = tick
    this.#tickMs = tickMs
  }

  /** Begins ticking, which a single node does not need. Does nothing after `stop`. */
  start(): void {
    if (this.#state === 'new') this.#state = 'started'
    this.#schedule()
  }

  stop(): void {
    this.#state = 'stopped'
    clearTimeout(this.#timer)
  }

  /** Ticks the replica for as long as it is busy. */
  add(hosted: HostedReplica): void {
    this.#busy.add(hosted)
    this.#schedule()
  }

  delete(hosted: HostedReplica): void {
    this.#busy.delete(hosted)
  }

  #schedule(): void {
    if (this.#state !== 'started' || this.#busy.size === 0) return
    this.#timer ??= setTimeout(() => {
      this.#tickAll()
      this.#timer = undefined
      this.#schedule()
    }, this.#tickMs).unref()
  }

  #tickAll(): void {
    for (const hosted of this.#busy) {
      if (hosted.replica.isBusy) this.#tick(hosted)
      else this.#busy.delete(hosted)
    }
  }
}
