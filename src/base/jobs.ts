/**
 * Background jobs: work that a process does by itself, at an interval or after an event. A job
 * never overlaps itself, backs off after a failure, is awaited at the stop, and shows in `/metrics`
 * and the console. Heartbeats and the ticks of protocols are no jobs.
 */
import type { JobStatus } from 'aether/slice'
import { type BackOff, backOffMs } from './back-off.ts'
import type { Clock, MonotonicClock, Timer } from './clock.ts'
import type { Result } from './result.ts'
import { errorMessage } from './text.ts'

export type JobOptions = {
  /** In kebab-case, and unique on a node: `trash-expiry`. It is the label of the metrics. */
  readonly name: string
  /** About how often it runs. Without it the job runs only when it is woken. */
  readonly intervalMs?: number | undefined
  /**
   * Fails by rejecting or by resolving with a refusal, and is then repeated. It must end soon after
   * the signal aborts; a failure does not count then.
   */
  readonly run: (signal: AbortSignal) => Promise<JobResult> | Promise<void> | void
  /** The warning in the log after a failure, beside the reason. Absent if `run` logs it. */
  readonly failure?: string
  /**
   * The pause after a failure. If absent, it doubles from a second to a minute. With `none` a
   * failure changes no time of a run, for a job whose other work must not wait for the part that
   * fails; the same reason is then logged once.
   */
  readonly backOff?: BackOff | 'none' | undefined
}

/** Undefined counts as a success. */
export type JobResult =
  | Result<unknown, { readonly reason: string } | { readonly detail: string }>
  | undefined

export type { JobStatus }

export type JobsOptions = {
  readonly clock: MonotonicClock
  /** Only for the times in a status. */
  readonly wallClock: Clock
  readonly warn: (fields: { job: string; reason: string }, message: string) => void
}

/** A status is sent to other processes. The log has the whole reason. */
const ERROR_LENGTH_MAX = 300

const BACK_OFF: BackOff = { firstMs: 1_000, maxMs: 60_000 }

/** The jobs of a node or of a service. */
export class Jobs {
  readonly #options: JobsOptions
  readonly #jobs = new Set<Job>()

  constructor(options: JobsOptions) {
    this.#options = options
  }

  /** The job does nothing until it is started. */
  add(options: JobOptions): Job {
    return new Job(options, this.#options, this.#jobs)
  }

  /** Adds a job and starts it. */
  start(options: JobOptions, delayMs?: number): Job {
    return this.add(options).start(delayMs)
  }

  /** Of the jobs that are started and not closed. */
  statuses(): JobStatus[] {
    return [...this.#jobs].map((job) => job.status)
  }

  /** Closes all jobs that are started. */
  async close(): Promise<void> {
    await Promise.all([...this.#jobs].map((job) => job.close()))
  }
}

export type { Job }

class Job {
  readonly #options: JobOptions
  readonly #host: JobsOptions
  readonly #started: Set<Job>
  readonly #closing = new AbortController()
  #status: JobStatus
  #dueMs = Infinity
  #timer: Timer | undefined
  #running: Promise<void> | undefined

  constructor(options: JobOptions, host: JobsOptions, started: Set<Job>) {
    this.#options = options
    this.#host = host
    this.#started = started
    this.#status = { name: options.name, failures: 0, consecutiveFailures: 0 }
  }

  get status(): JobStatus {
    return this.#status
  }

  /** The first run is after `delayMs`: by default after the interval, or when it is woken. */
  start(delayMs = this.#options.intervalMs ?? Infinity): this {
    if (!this.#closing.signal.aborted) this.#started.add(this)
    this.wake(delayMs)
    return this
  }

  /**
   * Has the job run after `delayMs` at the latest, or after the run under way. Cheap: many calls
   * share one run. It does not shorten the pause after a failure.
   */
  wake(delayMs = 0): void {
    const isPausing = this.#status.consecutiveFailures > 0 && this.#options.backOff !== 'none'
    if (!isPausing || this.#running) this.#schedule(delayMs)
  }

  /** Resolves when the run under way has ended. No other follows. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#timer?.cancel()
    await this.#running
    this.#started.delete(this)
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#host
    const dueMs = clock.nowMs() + delayMs
    if (dueMs >= this.#dueMs || !this.#started.has(this) || this.#closing.signal.aborted) return
    this.#dueMs = dueMs
    if (this.#running) return
    this.#timer?.cancel()
    this.#timer = clock.after(Math.max(0, Math.ceil(delayMs)), () => {
      this.#dueMs = Infinity
      // The run begins after this assignment, so that it can wake its own job.
      this.#running = Promise.resolve().then(() => this.#run())
    })
  }

  async #run(): Promise<void> {
    const { name, intervalMs, failure, backOff = BACK_OFF } = this.#options
    const { clock, wallClock, warn } = this.#host
    const reason = await this.#attempt()
    if (this.#closing.signal.aborted) return
    const lastRunMs = wallClock.nowMs()
    const nextInMs = Math.min(
      this.#dueMs - clock.nowMs(),
      untilNextRunMs(intervalMs, clock.nowMs()),
    )
    this.#running = undefined
    this.#dueMs = Infinity
    const before = this.#status
    if (reason === undefined) {
      this.#status = { ...before, lastRunMs, lastSuccessMs: lastRunMs, consecutiveFailures: 0 }
      return this.#schedule(nextInMs)
    }
    const lastError = reason.slice(0, ERROR_LENGTH_MAX)
    const failures = before.failures + 1
    const consecutiveFailures = before.consecutiveFailures + 1
    this.#status = { ...before, lastRunMs, failures, consecutiveFailures, lastError }
    const isLogged = backOff === 'none' && consecutiveFailures > 1 && lastError === before.lastError
    if (failure !== undefined && !isLogged) warn({ job: name, reason }, failure)
    this.#schedule(backOff === 'none' ? nextInMs : backOffMs(backOff, consecutiveFailures))
  }

  /** Resolves with the reason of a failure. */
  async #attempt(): Promise<string | undefined> {
    try {
      const result = await this.#options.run(this.#closing.signal)
      if (result?.ok !== false) return undefined
      return 'reason' in result.error ? result.error.reason : result.error.detail
    } catch (cause) {
      return errorMessage(cause)
    }
  }
}

/**
 * Runs fall on multiples of the interval, so that the jobs of a process share their wake-ups. A
 * multiple that is less than a tenth of it away is skipped, since timers may fire a little early.
 */
function untilNextRunMs(intervalMs: number | undefined, nowMs: number): number {
  if (intervalMs === undefined) return Infinity
  return Math.floor(nowMs / intervalMs + 1.1) * intervalMs - nowMs
}
