/**
 * Background jobs: work that a process runs at an interval or after an event. A job never overlaps
 * itself, backs off after a failure, is awaited at shutdown, and appears in `/metrics` and the
 * console. Heartbeats and protocol ticks are not jobs.
 */
import type { JobStatus } from 'aether/slice'
import { type BackOff, backOffMs } from './back-off.ts'
import type { Clock, MonotonicClock, Timer } from './clock.ts'
import type { Result } from './result.ts'
import { errorMessage } from './text.ts'

export type JobOptions = {
  /**
   * Job name in kebab-case, such as `trash-expiry`. It is the metrics label, and must be unique on
   * a node.
   */
  readonly name: string
  /** Approximate interval between runs. If absent, the job only runs when it is woken. */
  readonly intervalMs?: number | undefined
  /**
   * Runs the job once. A rejection or an error result is a failure, and is retried. The function
   * must return soon after the signal aborts, and a failure is then ignored.
   */
  readonly run: (signal: AbortSignal) => Promise<JobResult> | Promise<void> | void
  /** Warning to log with the reason after a failure. Omit it if `run` logs its own failures. */
  readonly failure?: string
  /**
   * Delay after a failure. By default it doubles from a second to a minute. With `none`, failures
   * do not change the schedule, and a repeated reason is logged only once. Use `none` if the rest
   * of a job's work must not wait for a failing part.
   */
  readonly backOff?: BackOff | 'none' | undefined
}

/** Result of a run. Undefined counts as success. */
export type JobResult =
  Result<unknown, { readonly reason: string } | { readonly detail: string }> | undefined

export type { JobStatus }

export type JobsOptions = {
  readonly clock: MonotonicClock
  /** Clock for the timestamps in a job status. It does not affect scheduling. */
  readonly wallClock: Clock
  readonly warn: (fields: { job: string; reason: string }, message: string) => void
}

/**
 * Length limit of the error in a status, which is sent to other processes. The log has the full
 * reason.
 */
const ERROR_LENGTH_MAX = 300

const DEFAULT_BACK_OFF: BackOff = { firstMs: 1_000, maxMs: 60_000 }

/**
 * Fraction of an interval within which an upcoming run is skipped. A timer may fire slightly early,
 * and the job would otherwise run twice in a row.
 */
const EARLY_TIMER_TOLERANCE = 0.1

/** The jobs of a node or service. */
export class Jobs {
  readonly #options: JobsOptions
  readonly #jobs = new Set<Job>()

  constructor(options: JobsOptions) {
    this.#options = options
  }

  /** Adds a job, which does not run until it is started. */
  add(options: JobOptions): Job {
    return new Job(options, this.#options, this.#jobs)
  }

  /** Adds a job and starts it. */
  start(options: JobOptions, delayMs?: number): Job {
    return this.add(options).start(delayMs)
  }

  /** Returns the status of each job that is started and not closed. */
  statuses(): JobStatus[] {
    return [...this.#jobs].map((job) => job.status)
  }

  /** Runs the named job or all started jobs, and resolves with their statuses afterwards. */
  async runNow(name?: string): Promise<JobStatus[]> {
    const jobs = [...this.#jobs].filter((job) => name === undefined || job.status.name === name)
    await Promise.all(jobs.map((job) => job.runNow()))
    return jobs.map((job) => job.status)
  }

  /** Closes all started jobs. */
  async close(): Promise<void> {
    await Promise.all([...this.#jobs].map((job) => job.close()))
  }
}

export type { Job }

class Job {
  readonly #options: JobOptions
  readonly #host: JobsOptions
  readonly #startedJobs: Set<Job>
  readonly #closing = new AbortController()
  #status: JobStatus
  #dueMs = Infinity
  #timer: Timer | undefined
  #running: Promise<void> | undefined

  constructor(options: JobOptions, host: JobsOptions, startedJobs: Set<Job>) {
    this.#options = options
    this.#host = host
    this.#startedJobs = startedJobs
    this.#status = { name: options.name, failures: 0, consecutiveFailures: 0 }
  }

  get status(): JobStatus {
    return this.#status
  }

  /**
   * Schedules the first run after `delayMs`. The default is the interval. A job without an interval
   * waits to be woken.
   */
  start(delayMs = this.#options.intervalMs ?? Infinity): this {
    if (!this.#closing.signal.aborted) this.#startedJobs.add(this)
    this.wake(delayMs)
    return this
  }

  /**
   * Schedules a run within `delayMs`, or after the current run. Repeated calls are cheap and share
   * one run. Does not shorten the back-off after a failure.
   */
  wake(delayMs = 0): void {
    const isBackingOff = this.#status.consecutiveFailures > 0 && this.#options.backOff !== 'none'
    if (isBackingOff && this.#running === undefined) return
    this.#schedule(delayMs)
  }

  /** Resolves after a run that begins after this call, regardless of the schedule and back-off. */
  async runNow(): Promise<void> {
    const { signal } = this.#closing
    while (this.#running !== undefined && !signal.aborted) await this.#running
    if (signal.aborted) return
    this.#timer?.cancel()
    this.#begin()
    await this.#running
  }

  /** Stops the job, and resolves when the current run has finished. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#timer?.cancel()
    await this.#running
    this.#startedJobs.delete(this)
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#host
    const dueMs = clock.nowMs() + delayMs
    const isActive = this.#startedJobs.has(this) && !this.#closing.signal.aborted
    if (!isActive || dueMs >= this.#dueMs) return
    this.#dueMs = dueMs
    if (this.#running) return
    this.#timer?.cancel()
    this.#timer = clock.after(Math.max(0, Math.ceil(delayMs)), () => this.#begin())
  }

  #begin(): void {
    this.#dueMs = Infinity
    // Defer the run until `#running` is set, so that it can wake its own job.
    this.#running = Promise.resolve().then(() => this.#run())
  }

  async #run(): Promise<void> {
    const { name, intervalMs, failure, backOff = DEFAULT_BACK_OFF } = this.#options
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
    const previous = this.#status
    if (reason === undefined) {
      this.#status = { ...previous, lastRunMs, lastSuccessMs: lastRunMs, consecutiveFailures: 0 }
      return this.#schedule(nextInMs)
    }
    const lastError = reason.slice(0, ERROR_LENGTH_MAX)
    const failures = previous.failures + 1
    const consecutiveFailures = previous.consecutiveFailures + 1
    this.#status = { ...previous, lastRunMs, failures, consecutiveFailures, lastError }
    const isRepeated = consecutiveFailures > 1 && lastError === previous.lastError
    const isAlreadyLogged = backOff === 'none' && isRepeated
    if (failure !== undefined && !isAlreadyLogged) warn({ job: name, reason }, failure)
    this.#schedule(backOff === 'none' ? nextInMs : backOffMs(backOff, consecutiveFailures))
  }

  /** Runs the job once. Returns the reason for a failure, or undefined on success. */
  async #attempt(): Promise<string | undefined> {
    try {
      const result = await this.#options.run(this.#closing.signal)
      // A `run` function that is declared as void may return any value, which counts as success.
      if (result?.ok !== false) return undefined
      return 'reason' in result.error ? result.error.reason : result.error.detail
    } catch (cause) {
      return errorMessage(cause)
    }
  }
}

/**
 * Returns the delay until the next multiple of the interval, so that the jobs of a process share
 * their wake-ups.
 */
export function untilNextRunMs(intervalMs: number | undefined, nowMs: number): number {
  if (intervalMs === undefined) return Infinity
  const nextMultiple = Math.floor(nowMs / intervalMs + (1 + EARLY_TIMER_TOLERANCE))
  return nextMultiple * intervalMs - nowMs
}
