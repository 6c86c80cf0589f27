/**
 * Purges the tombstones of the partitions that this node leads, in batches. It learns of them from
 * deletes, from listings and from the background comparison. It keeps nothing on disk: what it
 * forgets in a restart or a failover, one of the last two finds again.
 */
import { bytesOfHex, hex } from '../../base/bytes.ts'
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
  /** Whether all members know purges. */
  readonly isAllowed: () => boolean
}

/** A batch that is not full waits this long, so that many deletes share one purge. */
const DELAY_MS = 5_000

/** One purge. Its record is retained like any other, and takes some milliseconds to apply. */
const BATCH_KEYS = 512
const BATCH_BYTES = 64 * 1_024

/** Keys that wait, in all partitions: some 30 MB with the keys of Maven files. */
const WAITING_BYTES_MAX = 8 * 1_024 * 1_024

/**
 * Purged keys of a partition that make a compaction worthwhile: a scan skips them in a millisecond.
 */
const COMPACTION_KEYS = 4_096

/** After a compaction, the next one waits this many times as long as it took. */
const COMPACTION_PAUSE_FACTOR = 20

export class TombstonePurger {
  readonly #options: TombstonePurgerOptions
  /** Engine keys in hex. */
  readonly #waiting = new Map<PartitionId, Set<string>>()
  readonly #purging = new Set<PartitionId>()
  /** The number of keys purged since the partition's last compaction. */
  readonly #purged = new Map<PartitionId, number>()
  readonly #job: Job
  #compactsAtMs = 0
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

  /** These engine keys had tombstones. The primary checks each again when it orders the purge. */
  add(partition: PartitionId, keys: readonly Uint8Array[]): void {
    if (keys.length === 0 || this.#isClosed || !this.#options.isAllowed()) return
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

  /** Starts no further purge. One under way is not awaited: other replicas may never answer. */
  close(): void {
    this.#isClosed = true
    void this.#job.close()
  }

  #schedule(): void {
    if (this.#waiting.size > 0 || this.#toCompact() !== undefined) this.#job.wake(DELAY_MS)
  }

  /** One partition at a time, which leaves the disk to the clients' writes. */
  async #purgeAll(): Promise<JobResult> {
    let failure: JobResult
    for (const partition of [...this.#waiting.keys()]) {
      failure = (await this.#purge(partition, 1)) ?? failure
    }
    await this.#compact()
    this.#schedule()
    return failure
  }

  /** LevelDB keeps a marker for each removed key until it compacts that range. */
  async #compact(): Promise<void> {
    const partition = this.#toCompact()
    const startMs = performance.now()
    if (partition === undefined || startMs < this.#compactsAtMs || this.#isClosed) return
    this.#purged.delete(partition)
    const { start, end } = partitionRange(partition)
    // A failed disk fails the next commit too, which stops the node.
    await this.#options.engine.compact(start, end).catch(() => {})
    this.#compactsAtMs = startMs + COMPACTION_PAUSE_FACTOR * (performance.now() - startMs)
  }

  #toCompact(): PartitionId | undefined {
    return [...this.#purged].find(([, count]) => count >= COMPACTION_KEYS)?.[0]
  }

  /** Purges batches for as long as at least `keysMin` keys wait. */
  async #purge(partition: PartitionId, keysMin: number): Promise<JobResult> {
    const waiting = this.#waiting.get(partition)
    if (waiting === undefined || this.#purging.has(partition)) return undefined
    this.#purging.add(partition)
    let failure: JobResult
    while (waiting.size >= keysMin && !this.#isClosed) {
      const keys = firstBatch(waiting)
      const outcome = await this.#options.host.maintain(partition, { kind: 'purge', keys })
      if (!outcome.ok && outcome.error.kind !== 'not-primary') {
        failure = err({
          reason: `partition ${partition} rejected the purge: ${outcome.error.kind}`,
        })
        break
      }
      if (outcome.ok) this.#purged.set(partition, (this.#purged.get(partition) ?? 0) + keys.length)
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
    keys.push(bytesOfHex(name))
    sizeBytes += name.length / 2
  }
  return keys
}
