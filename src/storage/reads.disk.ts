import { Semaphore } from '../base/semaphore.ts'
import { ReadPolicy } from './read-policy.ts'

/** Receives the duration of each read from the disk, and the kind of thread that waited for it. */
export type ReadMeter = (thread: 'main' | 'pool', durationMs: number) => void

export type DiskReadsOptions = {
  readonly meter?: ReadMeter | undefined
  /** See `ReadCounter`. */
  readonly mayHaveReadDisk?: () => boolean
  /** Receives each read in the pool when it begins, to notice one that never completes. */
  readonly watch?: (reading: Promise<unknown>) => void
}

/** Size of libuv's thread pool. The launcher sets the variable, and 4 is libuv's default. */
const POOL_THREADS = Number(process.env['UV_THREADPOOL_SIZE']) || 4

/** Limit on the reads in flight. The other threads stay free for commits and syncs. */
export const READS_IN_FLIGHT_MAX = Math.max(1, Math.floor((POOL_THREADS * 5) / 8))

/** Faster reads come from memory. */
const DISK_READ_MS_MIN = 0.1

/** Runs and times the reads of a data directory, including those that open a file. */
export class DiskReads {
  readonly #options: DiskReadsOptions
  readonly #policy = new ReadPolicy()
  /** The queue needs no limit of its own: each request or job waits for a few reads at most. */
  readonly #permits = new Semaphore(READS_IN_FLIGHT_MAX, Number.POSITIVE_INFINITY)

  constructor(options: DiskReadsOptions = {}) {
    this.#options = options
  }

  /** Whether recent reads were so fast that the next one should use `blocking`. */
  get mayBlock(): boolean {
    return this.#policy.mayBlock
  }

  /** Runs a synchronous read. */
  blocking<T>(read: () => T, sizeBytes = 0): T {
    const startMs = performance.now()
    const value = read()
    const durationMs = performance.now() - startMs
    if (!this.#wasFromDisk(durationMs)) return value
    this.#policy.recordBlocking(durationMs, sizeBytes)
    this.#options.meter?.('main', durationMs)
    return value
  }

  /** Runs a read that takes one thread of the pool, as soon as few enough are in flight. */
  pooled<T>(read: () => Promise<T>, sizeBytes = 0): Promise<T> {
    return this.#permits.run(() => this.urgent(read, sizeBytes)) as Promise<T>
  }

  /** Runs a read like `pooled`, but immediately. Only the one commit in progress may use it. */
  async urgent<T>(read: () => Promise<T>, sizeBytes = 0): Promise<T> {
    const startMs = performance.now()
    const startIdleMs = performance.nodeTiming.idleTime
    const reading = read()
    this.#options.watch?.(reading)
    const value = await reading
    const durationMs = performance.now() - startMs
    const wasFromDisk = this.#wasFromDisk(durationMs)
    // A busy event loop delays the result too. Only its idle time is certainly due to the read.
    const waitedMs = wasFromDisk ? performance.nodeTiming.idleTime - startIdleMs : 0
    this.#policy.recordPooled(waitedMs, sizeBytes)
    if (wasFromDisk) this.#options.meter?.('pool', durationMs)
    return value
  }

  #wasFromDisk(durationMs: number): boolean {
    return durationMs >= DISK_READ_MS_MIN && (this.#options.mayHaveReadDisk?.() ?? true)
  }
}
