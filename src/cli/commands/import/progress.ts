import { roughDuration } from '../../../base/duration.ts'
import type { Progress } from '../../../migration/import/observers.ts'
import { megabytes } from '../../output/progress.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import type { Session } from '../../session/session.ts'

/** A terminal needs no more than ten updates a second. */
const INTERVAL_MS = 100

/** A shorter import leaves no progress in a log file. */
const LOG_DELAY_MS = 10_000

/** The time left goes by the last one or two of these: a repeated import begins very fast. */
const WINDOW_MS = 20_000

/** Before this the rate says little. */
const ESTIMATE_AFTER_MS = 2_000

type Sample = { readonly timeMs: number; readonly done: number }

/** Estimates the time left from the recent rate. Pure. */
export class TimeLeft {
  #older: Sample
  #newer: Sample

  constructor(startMs: number) {
    this.#older = { timeMs: startMs, done: 0 }
    this.#newer = this.#older
  }

  /** Undefined while there is no rate to go by. */
  estimateMs(nowMs: number, done: number, total: number): number | undefined {
    if (nowMs - this.#newer.timeMs >= WINDOW_MS) {
      this.#older = this.#newer
      this.#newer = { timeMs: nowMs, done }
    }
    const elapsedMs = nowMs - this.#older.timeMs
    const recent = done - this.#older.done
    if (elapsedMs < ESTIMATE_AFTER_MS || recent === 0) return undefined
    return (Math.max(0, total - done) * elapsedMs) / recent
  }
}

/** The progress of an import on stderr, with the time left once the number of files is known. */
export class ImportProgress implements Progress {
  total: number | undefined
  readonly #line: TaskProgress
  #step = ''
  #timeLeft = new TimeLeft(performance.now())
  #nextMs: number

  constructor(session: Session) {
    this.#line = new TaskProgress(session)
    this.#nextMs = performance.now() + (session.environment.stderr.isTTY ? 0 : LOG_DELAY_MS)
  }

  begin(step: 'listing' | 'copying' | 'comparing'): void {
    this.#step = step
    this.#timeLeft = new TimeLeft(performance.now())
  }

  show(done: number, sizeBytes?: number): void {
    const nowMs = performance.now()
    if (nowMs < this.#nextMs) return
    this.#nextMs = nowMs + INTERVAL_MS
    const { total } = this
    const leftMs = total === undefined ? undefined : this.#timeLeft.estimateMs(nowMs, done, total)
    const parts = [
      total === undefined ? `${done} files` : `${done} of ${Math.max(done, total)} files`,
      ...(sizeBytes === undefined ? [] : [`${megabytes(sizeBytes)} MB`]),
      ...(leftMs === undefined ? [] : [`about ${roughDuration(leftMs)} left`]),
    ]
    this.#line.show({ message: `${this.#step}: ${parts.join(', ')}` })
  }

  /** Removes the line from a terminal. */
  clear(): void {
    this.#line[Symbol.dispose]()
  }
}
