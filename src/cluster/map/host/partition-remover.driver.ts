import { isDamage } from '../../../base/fault.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../../base/jobs.ts'
import { err } from '../../../base/result.ts'
import type { Engine, EngineOperation } from '../../../storage/index.ts'
import { keepsPartition, type PartitionRow } from '../../partition/index.ts'
import { partitionPrefix, prefixEnd, recordPrefix } from '../key.ts'
import { beginRemoval, endRemoval, mayRemove, RECORDS_RETAINED } from '../replica/index.ts'

export type PartitionRemoverOptions = {
  readonly self: NodeId
  readonly engine: Engine
  readonly jobs: Jobs
  readonly rowOf: (partition: PartitionId) => PartitionRow | undefined
  /** Closes the partition's replica if it is open. Returns false while it has pending disk I/O. */
  readonly detach: (partition: PartitionId) => boolean
  /** Called when these deletions are durable. */
  readonly deleted: (partition: PartitionId, operations: readonly EngineOperation[]) => void
  /** Called when the engine has failed. */
  readonly failed: (error: unknown) => void
}

/** Entries deleted per commit. Limited because client writes may have to wait for the commit. */
const BATCH_ENTRIES = 1_024

/** Delay before retrying a removal that found the replica busy or the disk full. */
const RETRY_MS = 1_000

/** Deletes this node's copies of the partitions that have moved away, one at a time. */
export class PartitionRemover {
  readonly #options: PartitionRemoverOptions
  /** Partitions that are not assigned to this node, each with the epoch of its latest row. */
  readonly #unassignedEpochs = new Map<PartitionId, number>()
  readonly #queue = new Set<PartitionId>()
  #currentRemoval: { readonly partition: PartitionId; readonly done: Promise<unknown> } | undefined
  readonly #job: Job
  #isClosed = false

  constructor(options: PartitionRemoverOptions) {
    this.#options = options
    this.#job = options.jobs.start({
      name: 'partition-removal',
      run: () => this.#run(),
      backOff: 'none',
    })
  }

  /**
   * Queues the partition for removal if it has moved away. Call it when its row may have changed.
   */
  check(partition: PartitionId): void {
    const row = this.#rowIfUnassigned(partition)
    if (row === undefined) {
      this.#unassignedEpochs.delete(partition)
      return
    }
    if (this.#unassignedEpochs.get(partition) === row.epoch) return
    this.#unassignedEpochs.set(partition, row.epoch)
    this.#queue.add(partition)
    this.#job.wake()
  }

  /**
   * Returns the partition's removal if it is in progress. Until it settles, the partition must not
   * be opened.
   */
  removal(partition: PartitionId): Promise<unknown> | undefined {
    return this.#currentRemoval?.partition === partition ? this.#currentRemoval.done : undefined
  }

  /** Stops the remover. An interrupted removal continues after the next start. */
  close(): Promise<void> {
    this.#isClosed = true
    return this.#job.close()
  }

  async #run(): Promise<JobResult> {
    await this.#removeAll().catch(this.#options.failed)
    if (this.#queue.size === 0) return undefined
    this.#job.wake(RETRY_MS)
    return err({
      reason:
        'cannot delete the local replica of a partition that moved to another node: the replica is still in use, or the disk is full',
    })
  }

  async #removeAll(): Promise<void> {
    const postponed: PartitionId[] = []
    for (const partition of this.#queue) {
      if (this.#isClosed) return
      this.#queue.delete(partition)
      try {
        const isDone = await this.#removeIfObsolete(partition)
        if (!isDone) postponed.push(partition)
      } catch (error) {
        // Keep a copy whose epoch is unreadable, because it may be newer than the table.
        if (!isDamage(error)) throw error
      }
    }
    for (const partition of postponed) this.#queue.add(partition)
  }

  /** Removes the local copy if it is obsolete. Returns false if the removal must be retried. */
  async #removeIfObsolete(partition: PartitionId): Promise<boolean> {
    const { engine, detach } = this.#options
    const prefix = recordPrefix(partition)
    const records = await engine.scan({
      gte: prefix,
      lt: prefixEnd(prefix),
      limit: RECORDS_RETAINED,
    })
    const row = this.#rowIfUnassigned(partition)
    if (row === undefined) return true
    if (!mayRemove(partition, row.epoch, records, (key) => engine.get(key))) return true
    if (!detach(partition)) return false
    const done = this.#delete(partition, row.epoch)
    this.#currentRemoval = { partition, done }
    try {
      return await done
    } finally {
      this.#currentRemoval = undefined
    }
  }

  /** Deletes the records and entries. Returns false if the disk is full or after `close`. */
  async #delete(partition: PartitionId, epoch: number): Promise<boolean> {
    const { engine, deleted } = this.#options
    const firstCommit = await engine.commit(beginRemoval(partition, epoch, RECORDS_RETAINED))
    if (!firstCommit.ok) return false
    let gte = partitionPrefix(partition)
    const lt = prefixEnd(gte)
    while (!this.#isClosed) {
      const entries = await engine.scan({ gte, lt, limit: BATCH_ENTRIES, keysOnly: true })
      const last = entries.at(-1)
      if (last === undefined) {
        const lastCommit = await engine.commit(endRemoval(partition))
        return lastCommit.ok
      }
      gte = last.key.slice()
      const operations = entries.map(({ key }) => ({ kind: 'delete' as const, key }))
      const batchCommit = await engine.commit(operations)
      if (!batchCommit.ok) return false
      deleted(partition, operations)
    }
    return false
  }

  #rowIfUnassigned(partition: PartitionId): PartitionRow | undefined {
    const row = this.#options.rowOf(partition)
    return row === undefined || keepsPartition(row, this.#options.self) ? undefined : row
  }
}
