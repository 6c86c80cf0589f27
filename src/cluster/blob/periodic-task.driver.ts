import type { Report } from '../report.ts'

export type PeriodicTaskOptions = {
  readonly intervalMs: number
  /** Must end soon after the signal; whatever it throws then is ignored. */
  readonly run: (signal: AbortSignal) => Promise<void>
  readonly report: Report
  /** What is logged when `run` rejects. */
  readonly failure: string
  /** `FAILURE_PAUSE_MS` if absent. */
  readonly failurePauseMs?: number
}

/** What makes background work fail, such as a damaged record, seldom passes sooner. */
const FAILURE_PAUSE_MS = 60_000

/** Runs background work at an interval, never twice at a time. */
export class PeriodicTask {
  readonly #options: PeriodicTaskOptions
  readonly #stopping = new AbortController()
  #timer: NodeJS.Timeout | undefined
  #running: Promise<void> | undefined
  #notBeforeMs = 0

  constructor(options: PeriodicTaskOptions) {
    this.#options = options
  }

  start(): void {
    this.#timer = setInterval(() => this.runNow(), this.#options.intervalMs).unref()
  }

  /** Does nothing during a run, or during the pause after a failed one. */
  runNow(): void {
    const { signal } = this.#stopping
    if (this.#running !== undefined || signal.aborted) return
    if (performance.now() < this.#notBeforeMs) return
    const { run, report, failure, failurePauseMs = FAILURE_PAUSE_MS } = this.#options
    this.#running = run(signal)
      .catch((cause: unknown) => {
        if (signal.aborted) return
        this.#notBeforeMs = performance.now() + failurePauseMs
        report('warn', failure, { reason: cause instanceof Error ? cause.message : `${cause}` })
      })
      .finally(() => {
        this.#running = undefined
      })
  }

  /** Resolves when the run under way has ended. No other follows. */
  async close(): Promise<void> {
    this.#stopping.abort()
    clearInterval(this.#timer)
    await this.#running
  }
}
