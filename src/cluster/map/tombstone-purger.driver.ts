/**
 * Purges, in batches, the tombstones of the partitions that this node leads. Deletes, listings and
 * the background comparison report the tombstones. The queue is not persisted: tombstones forgotten
 * in a restart or failover are found again by a listing or comparison.
 */
import { decodeHex, hex } from '../../base/bytes.ts'
import { concurrently } from '../../base/concurrently.ts'
import type { PartitionId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { err } from '../../base/result.ts'
import type { Engine } from '../../storage/index.ts'
import type { ReplicaHost } from './host/replica-host.driver.ts'
import { partitionRange } from './key.ts'

export type TombstonePurgerOptions = {
  readonly host: ReplicaHost
  readonly engine: Engine
  readonly jobs: Jobs
}

/** Delay before a partial batch is purged, so that many deletes share one purge. */
const DELAY_MS = 5_000

/**
 * Partitions that are purged together. Most have only a few tombstones, and their purges then share
 * their syncs and frames. Full batches do not wait for the job.
 */
const CONCURRENT_PURGES = 32

/** Size limits of one purge. Its record is retained, and takes a few milliseconds to apply. */
const BATCH_KEYS = 512
const BATCH_BYTES = 64 * 1_024

/** Limit on the size of all queued keys. With Maven file keys they take about 30 MB of memory. */
const WAITING_BYTES_MAX = 8 * 1_024 * 1_024

/**
 * Number of purged keys in a partition that makes a compaction worthwhile. A scan needs a
 * millisecond to skip this many.
 */
const COMPACTION_KEYS = 4_096

/** Minimum time between compactions, as a multiple of the last compaction's duration. */
const COMPACTION_PAUSE_FACTOR = 20

export class TombstonePurger {
  readonly #options: TombstonePurgerOptions
  /** Queued engine keys in hex, by partition. */
  readonly #waiting = new Map<PartitionId, Set<string>>()
  readonly #purging = new Set<PartitionId>()
  /** The number of keys purged since the partition's last compaction. */
  readonly #purgedCounts = new Map<PartitionId, number>()
  readonly #job: Job
  #nextCompactionMs = 0
  #waitingBytes = 0
  #isClosed = false

  constructor(options: TombstonePurgerOptions) {
    this.#options = options
    this.#job = options.jobs.start({
      name: 'tombstone-purge',
      run: () => this.#purgeAll(),
      backOff: { firstMs: DELAY_MS, maxMs: DELAY_MS },
    })
  }

  /**
   * Queues keys that had tombstones. The primary checks each key again when it orders the purge.
   */
  add(partition: PartitionId, keys: readonly Uint8Array[]): void {
    if (keys.length === 0 || this.#isClosed) return
    const waiting = this.#waiting.get(partition) ?? new Set()
    this.#waiting.set(partition, waiting)
    for (const key of keys) {
      const name = hex(key)
      if (this.#waitingBytes > WAITING_BYTES_MAX || waiting.has(name)) continue
      waiting.add(name)
      this.#waitingBytes += key.length
    }
    if (waiting.size >= BATCH_KEYS) void this.#purge(partition, BATCH_KEYS)
    this.#schedule()
  }

  /**
   * Stops purging. A purge in progress is not awaited, because other replicas may never respond.
   */
  close(): void {
    this.#isClosed = true
    void this.#job.close()
  }

  #schedule(): void {
    if (this.#waiting.size > 0 || this.#partitionToCompact() !== undefined) this.#job.wake(DELAY_MS)
  }

  async #purgeAll(): Promise<JobResult> {
    let failure: JobResult
    await concurrently([...this.#waiting.keys()], CONCURRENT_PURGES, async (partition) => {
      const result = await this.#purge(partition, 1)
      if (result !== undefined) failure = result
    })
    await this.#compact()
    this.#schedule()
    return failure
  }

  /** Compacts one partition. LevelDB keeps a marker for each deleted key until it is compacted. */
  async #compact(): Promise<void> {
    const partition = this.#partitionToCompact()
    const startMs = performance.now()
    if (partition === undefined || startMs < this.#nextCompactionMs || this.#isClosed) return
    this.#purgedCounts.delete(partition)
    const { start, end } = partitionRange(partition)
    // The error can be ignored: a failed disk also fails the next commit, which stops the node.
    await this.#options.engine.compact(start, end).catch(() => {})
    this.#nextCompactionMs = startMs + COMPACTION_PAUSE_FACTOR * (performance.now() - startMs)
  }

  #partitionToCompact(): PartitionId | undefined {
    for (const [partition, count] of this.#purgedCounts) {
      if (count >= COMPACTION_KEYS) return partition
    }
    return undefined
  }

  /** Purges batches as long as at least `keysMin` keys are queued. */
  async #purge(partition: PartitionId, keysMin: number): Promise<JobResult> {
    const waiting = this.#waiting.get(partition)
    if (waiting === undefined || this.#purging.has(partition)) return undefined
    this.#purging.add(partition)
    let failure: JobResult
    while (waiting.size >= keysMin && !this.#isClosed) {
      const keys = firstBatch(waiting)
      await this.#options.engine.prefetch(keys)
      const outcome = await this.#options.host.maintain(partition, { kind: 'purge', keys })
      if (!outcome.ok && outcome.error.kind !== 'not-primary') {
        failure = err({
          reason: `partition ${partition} rejected the purge: ${outcome.error.kind}`,
        })
        break
      }
      if (outcome.ok) {
        const purgedBefore = this.#purgedCounts.get(partition) ?? 0
        this.#purgedCounts.set(partition, purgedBefore + keys.length)
      }
      for (const key of keys) {
        waiting.delete(hex(key))
        this.#waitingBytes -= key.length
      }
    }
    if (waiting.size === 0) this.#waiting.delete(partition)
    this.#purging.delete(partition)
    return failure
  }
}

function firstBatch(waiting: ReadonlySet<string>): Uint8Array[] {
  const keys: Uint8Array[] = []
  let sizeBytes = 0
  for (const name of waiting) {
    if (keys.length >= BATCH_KEYS || sizeBytes >= BATCH_BYTES) break
    const key = decodeHex(name)
    keys.push(key)
    sizeBytes += key.length
  }
  return keys
}
