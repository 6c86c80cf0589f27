import { roughDuration } from '../../../base/duration.ts'
import { showBytes } from '../../../base/quantity.ts'
import type { Progress } from '../../../migration/import/observers.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import type { Session } from '../../session/session.ts'

/** Minimum time between progress updates. Ten updates a second are enough for a terminal. */
const INTERVAL_MS = 100

/** Delay before the first update if stderr is not a terminal, so short imports log no progress. */
const LOG_DELAY_MS = 10_000

/**
 * Sampling window for the rate. The rate is measured over the last one to two windows only, because
 * a repeated import starts very fast, which would distort an overall average.
 */
const WINDOW_MS = 20_000

/** Minimum sampling time. The rate of a shorter period is unreliable. */
const ESTIMATE_AFTER_MS = 2_000

type Sample = { readonly timeMs: number; readonly done: number }

/** Estimates the remaining time from the recent rate. The caller supplies the clock readings. */
export class TimeLeft {
  #older: Sample
  #newer: Sample

  constructor(startMs: number) {
    this.#older = { timeMs: startMs, done: 0 }
    this.#newer = this.#older
  }

  /** Returns the estimated remaining time, or undefined if no rate can be measured yet. */
  estimateMs(nowMs: number, done: number, total: number): number | undefined {
    if (nowMs - this.#newer.timeMs >= WINDOW_MS) {
      this.#older = this.#newer
      this.#newer = { timeMs: nowMs, done }
    }
    const elapsedMs = nowMs - this.#older.timeMs
    const recentlyDone = done - this.#older.done
    if (elapsedMs < ESTIMATE_AFTER_MS || recentlyDone === 0) return undefined
    return (Math.max(0, total - done) * elapsedMs) / recentlyDone
  }
}

/** Shows the progress of an import on stderr, with the remaining time once the total is known. */
export class ImportProgress implements Progress {
  total: number | undefined
  readonly #line: TaskProgress
  #step = ''
  #timeLeft = new TimeLeft(performance.now())
  #nextUpdateMs: number

  constructor(session: Session) {
    this.#line = new TaskProgress(session)
    this.#nextUpdateMs = performance.now() + (session.environment.stderr.isTTY ? 0 : LOG_DELAY_MS)
  }

  begin(step: 'listing' | 'copying' | 'comparing'): void {
    this.#step = step
    this.#timeLeft = new TimeLeft(performance.now())
  }

  show(done: number, sizeBytes?: number): void {
    const nowMs = performance.now()
    if (nowMs < this.#nextUpdateMs) return
    this.#nextUpdateMs = nowMs + INTERVAL_MS
    const { total } = this
    const leftMs = total === undefined ? undefined : this.#timeLeft.estimateMs(nowMs, done, total)
    const parts = [
      total === undefined ? `${done} files` : `${done} of ${Math.max(done, total)} files`,
      ...(sizeBytes === undefined ? [] : [showBytes(sizeBytes)]),
      ...(leftMs === undefined ? [] : [`about ${roughDuration(leftMs)} left`]),
    ]
    this.#line.show({ message: `${this.#step}: ${parts.join(', ')}` })
  }

  /** Clears the progress line from the terminal. */
  clear(): void {
    this.#line[Symbol.dispose]()
  }
}
