export type EventLoop = {
  /** A monotonic time. */
  nowMs(): number
  /** Resolves after pending I/O events have been handled. */
  nextTurn(): Promise<void>
  /** Waits, and returns the share of that time for which the thread was working. */
  utilizationDuring(ms: number): Promise<number>
}

/** Background work runs this long before it checks whether the node has other work. */
const WORK_MS = 40

/** The longest pause, which leaves background work a tenth of the time on a busy node. */
const PAUSE_MS_MAX = 9 * WORK_MS

/** Short probes cost an idle node little. Long probes also detect deploys that wait for the disk. */
const PROBE_MS_MIN = 2
const PROBE_MS_MAX = 64

/** An idle node stays below this utilization, and a node that serves a build exceeds it. */
const BUSY_UTILIZATION = 0.15

/**
 * Makes background work yield to requests, with which it shares one thread. All background tasks
 * use one instance and pause together, or each would mistake the others for requests.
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
    if (this.#loop.nowMs() - this.#resumedMs >= WORK_MS) this.#paused ??= this.#waitUntilIdle()
    return this.#paused ?? this.#loop.nextTurn()
  }

  async #waitUntilIdle(): Promise<void> {
    const loop = this.#loop
    const endMs = loop.nowMs() + PAUSE_MS_MAX
    do {
      const isBusy = (await loop.utilizationDuring(this.#probeMs)) > BUSY_UTILIZATION
      this.#probeMs = isBusy ? Math.min(2 * this.#probeMs, PROBE_MS_MAX) : PROBE_MS_MIN
    } while (this.isBusy && loop.nowMs() + this.#probeMs <= endMs)
    this.#resumedMs = loop.nowMs()
    this.#paused = undefined
  }
}
