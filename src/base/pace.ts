export type EventLoop = {
  /** Returns the monotonic time. */
  nowMs(): number
  /** Resolves after pending I/O events have been handled. */
  nextTurn(): Promise<void>
  /** Waits for `ms`, and returns the fraction of that time for which the thread was busy. */
  utilizationDuring(ms: number): Promise<number>
}

/** Time that background work runs before it checks whether the node has other work. */
const WORK_MS = 40

/** The longest pause, which leaves background work a tenth of the time on a busy node. */
const PAUSE_MS_MAX = 9 * WORK_MS

/**
 * Range of the probe duration. Short probes cost an idle node little, and long probes also detect
 * deploys that wait for the disk.
 */
const PROBE_MS_MIN = 2
const PROBE_MS_MAX = 64

/**
 * Utilization above which a node is busy. An idle node stays below it, and serving a build exceeds
 * it.
 */
const BUSY_UTILIZATION = 0.15

/**
 * Makes background work yield to requests, which run on the same thread. Tasks must share one
 * instance, so that they pause together. They would otherwise mistake each other for requests.
 */
export class Pace {
  readonly #loop: EventLoop
  #resumedMs = 0
  #probeMs = PROBE_MS_MIN
  #paused: Promise<void> | undefined

  constructor(loop: EventLoop) {
    this.#loop = loop
  }

  /** Whether the latest probe found other work. */
  get isBusy(): boolean {
    return this.#probeMs > PROBE_MS_MIN
  }

  /** Resolves when background work may continue. Call it between steps of a few milliseconds. */
  pause(): Promise<void> {
    const workedMs = this.#loop.nowMs() - this.#resumedMs
    if (workedMs >= WORK_MS) this.#paused ??= this.#waitUntilIdle()
    return this.#paused ?? this.#loop.nextTurn()
  }

  async #waitUntilIdle(): Promise<void> {
    const loop = this.#loop
    const deadlineMs = loop.nowMs() + PAUSE_MS_MAX
    do {
      const isBusy = (await loop.utilizationDuring(this.#probeMs)) > BUSY_UTILIZATION
      this.#probeMs = isBusy ? Math.min(2 * this.#probeMs, PROBE_MS_MAX) : PROBE_MS_MIN
    } while (this.isBusy && loop.nowMs() + this.#probeMs <= deadlineMs)
    this.#resumedMs = loop.nowMs()
    this.#paused = undefined
  }
}
