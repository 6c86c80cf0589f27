import { readFile, writeFile } from 'node:fs/promises'
import type { PartitionId } from '../../base/ids.ts'
import { RateLimit } from '../blob/repair/rate-limit.driver.ts'
import { PARTITION_COUNT } from '../partition/index.ts'

export type WeeklyScrubOptions = {
  /** The file that keeps the position across restarts. */
  readonly path: string
  /** Reads one partition, and awaits `throttle` with the bytes that it has read. */
  readonly scrub: (partition: PartitionId, throttle: Throttle, signal: AbortSignal) => Promise<void>
  /** Called before a round counts as finished. */
  readonly finish: (throttle: Throttle, signal: AbortSignal) => Promise<void>
}

type Throttle = (sizeBytes: number) => Promise<void>

/** Times are milliseconds since 1970. */
type Position = {
  readonly partition: number
  readonly dueMs: number
  readonly finishedMs?: number | undefined
}

const WEEK_MS = 7 * 24 * 3_600_000

/** One partition about every ten minutes. */
const STEP_MS = Math.floor(WEEK_MS / PARTITION_COUNT)

/** 19 TB in a week, and a fraction of what a slow disk reads. */
const BYTES_PER_SECOND = 32_000_000

/** Reads all partitions of this node in the course of a week. A node that was off catches up. */
export class WeeklyScrub {
  readonly #options: WeeklyScrubOptions
  readonly #rate = new RateLimit(BYTES_PER_SECOND)
  #position: Position | undefined

  constructor(options: WeeklyScrubOptions) {
    this.#options = options
  }

  /** When the last round ended; undefined before the first has. */
  get finishedMs(): number | undefined {
    return this.#position?.finishedMs
  }

  /** Scrubs the next partition if it is due. Call it regularly. */
  async advance(signal: AbortSignal): Promise<void> {
    const { path, scrub, finish } = this.#options
    this.#position ??= await this.#load()
    const { partition, dueMs, finishedMs } = this.#position
    const nowMs = Date.now()
    // A time further ahead means that the clock was set back.
    if (dueMs > nowMs && dueMs <= nowMs + STEP_MS) return
    const throttle: Throttle = (sizeBytes) => this.#rate.spend(sizeBytes)
    const isLast = partition === PARTITION_COUNT - 1
    try {
      await scrub(partition as PartitionId, throttle, signal)
      if (isLast) await finish(throttle, signal)
    } finally {
      // Also after a failure: one unreadable partition must not keep the others unread.
      if (!signal.aborted) {
        this.#position = {
          partition: (partition + 1) % PARTITION_COUNT,
          dueMs: Math.min(nowMs, Math.max(dueMs, nowMs - WEEK_MS)) + STEP_MS,
          finishedMs: isLast ? Date.now() : finishedMs,
        }
        // Without the file, on a full disk or after a power loss, the round starts over.
        await writeFile(path, JSON.stringify(this.#position)).catch(() => {})
      }
    }
  }

  async #load(): Promise<Position> {
    try {
      const { partition, dueMs, finishedMs } = JSON.parse(
        await readFile(this.#options.path, 'utf8'),
      )
      const isPartition =
        Number.isInteger(partition) && partition >= 0 && partition < PARTITION_COUNT
      if (isPartition && Number.isFinite(dueMs)) {
        return { partition, dueMs, finishedMs: Number(finishedMs) || undefined }
      }
    } catch {
      // There is none yet, or it was cut short.
    }
    return { partition: 0, dueMs: Date.now() + STEP_MS }
  }
}
