import { readFile, writeFile } from 'node:fs/promises'
import type { PartitionId } from '../../base/ids.ts'
import { RateLimit } from '../blob/repair/rate-limit.driver.ts'
import { PARTITION_COUNT } from '../partition/index.ts'

export type WeeklyScrubOptions = {
  /** Path of the file that stores the scrub's position across restarts. */
  readonly path: string
  /** Reads one partition, and awaits `throttle` with the number of bytes read. */
  readonly scrub: (partition: PartitionId, throttle: Throttle, signal: AbortSignal) => Promise<void>
  /** Called before a round counts as finished. */
  readonly finish: (throttle: Throttle, signal: AbortSignal) => Promise<void>
}

type Throttle = (sizeBytes: number) => Promise<void>

/** The next partition to scrub, and its due time. Times are Unix milliseconds. */
type Position = {
  readonly partition: number
  readonly dueMs: number
  readonly finishedMs?: number | undefined
  /** Whether a step of the current round has failed. Such a round does not count as finished. */
  readonly hasFailed?: boolean
}

const WEEK_MS = 7 * 24 * 3_600_000

/** Interval between two partitions, about ten minutes. */
const STEP_MS = Math.floor(WEEK_MS / PARTITION_COUNT)

/** Read rate limit. It allows 19 TB a week, and is a fraction of a slow disk's throughput. */
const BYTES_PER_SECOND = 32_000_000

/** Reads all partitions of this node once a week. A node that was offline catches up. */
export class WeeklyScrub {
  readonly #options: WeeklyScrubOptions
  readonly #rate = new RateLimit(BYTES_PER_SECOND)
  #position: Position | undefined

  constructor(options: WeeklyScrubOptions) {
    this.#options = options
  }

  /** Time at which the last round finished, or undefined if no round has finished. */
  get finishedMs(): number | undefined {
    return this.#position?.finishedMs
  }

  /** Scrubs the next partition if it is due. Call it regularly. */
  async advance(signal: AbortSignal): Promise<void> {
    const { path, scrub, finish } = this.#options
    this.#position ??= await this.#load()
    const { partition, dueMs, finishedMs } = this.#position
    const nowMs = Date.now()
    // A due time more than one step ahead means that the clock was set back, so it is ignored.
    const waitMs = dueMs - nowMs
    if (waitMs > 0 && waitMs <= STEP_MS) return
    const throttle: Throttle = (sizeBytes) => this.#rate.spend(sizeBytes)
    const isLast = partition === PARTITION_COUNT - 1
    let hasFailed = this.#position.hasFailed === true
    try {
      await scrub(partition as PartitionId, throttle, signal)
      if (isLast) await finish(throttle, signal)
    } catch (cause) {
      hasFailed = true
      throw cause
    } finally {
      // Advance even after a failure, so that one unreadable partition does not block the others.
      if (!signal.aborted) {
        this.#position = {
          partition: (partition + 1) % PARTITION_COUNT,
          dueMs: nextDueMs(dueMs, nowMs),
          finishedMs: isLast && !hasFailed ? Date.now() : finishedMs,
          hasFailed: hasFailed && !isLast,
        }
        // Ignore errors. If a full disk or a power loss destroys the file, the round restarts.
        await writeFile(path, JSON.stringify(this.#position)).catch(() => {})
      }
    }
  }

  async #load(): Promise<Position> {
    try {
      const text = await readFile(this.#options.path, 'utf8')
      const { partition, dueMs, finishedMs, hasFailed } = JSON.parse(text)
      const isPartition =
        Number.isInteger(partition) && partition >= 0 && partition < PARTITION_COUNT
      if (isPartition && Number.isFinite(dueMs)) {
        return {
          partition,
          dueMs,
          finishedMs: Number(finishedMs) || undefined,
          hasFailed: hasFailed === true,
        }
      }
    } catch {
      // The file is missing, unreadable or truncated, so start a new round.
    }
    return { partition: 0, dueMs: Date.now() + STEP_MS }
  }
}

/**
 * Returns the due time of the partition after the partition that was due at `dueMs`. A node that is
 * behind catches up by at most one round. A `dueMs` in the future counts as now.
 */
function nextDueMs(dueMs: number, nowMs: number): number {
  const notTooOldMs = Math.max(dueMs, nowMs - WEEK_MS)
  return Math.min(notTooOldMs, nowMs) + STEP_MS
}
