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
  /** Closes the partition's replica if it is open; false while it is busy with the disk. */
  readonly detach: (partition: PartitionId) => boolean
  /** These deletions are durable. */
  readonly deleted: (partition: PartitionId, operations: readonly EngineOperation[]) => void
  /** The engine has failed. */
  readonly failed: (fault: unknown) => void
}

/** Entries deleted in one commit, which writes of clients may have to wait for. */
const BATCH_ENTRIES = 1_024

/** The pause before a removal is tried again that found the replica busy or the disk full. */
const RETRY_MS = 1_000

/** Deletes this node's copies of the partitions that have moved away, one at a time. */
export class PartitionRemover {
  readonly #options: PartitionRemoverOptions
  /**
   * Partitions that the table does not give this node, with the epoch in which it first said so.
   */
  readonly #unwanted = new Map<PartitionId, number>()
  readonly #queue = new Set<PartitionId>()
  #current: { readonly partition: PartitionId; readonly ended: Promise<unknown> } | undefined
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

  /** The partition's row may have changed. */
  check(partition: PartitionId): void {
    const row = this.#unwantedRow(partition)
    if (row === undefined) this.#unwanted.delete(partition)
    else if (this.#unwanted.get(partition) !== row.epoch) {
      this.#unwanted.set(partition, row.epoch)
      this.#queue.add(partition)
      this.#job.wake()
    }
  }

  /** The removal of this partition that is under way, if any. It must not be opened meanwhile. */
  removal(partition: PartitionId): Promise<unknown> | undefined {
    return this.#current?.partition === partition ? this.#current.ended : undefined
  }

  /** An interrupted removal goes on after the next start. */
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
        if (!(await this.#remove(partition))) postponed.push(partition)
      } catch (fault) {
        // A copy whose epoch cannot be read stays, since it may be a newer one.
        if (!isDamage(fault)) throw fault
      }
    }
    for (const partition of postponed) this.#queue.add(partition)
  }

  /** False when it has to be tried again. */
  async #remove(partition: PartitionId): Promise<boolean> {
    const { engine, detach } = this.#options
    const prefix = recordPrefix(partition)
    const records = await engine.scan({
      gte: prefix,
      lt: prefixEnd(prefix),
      limit: RECORDS_RETAINED,
    })
    const row = this.#unwantedRow(partition)
    if (row === undefined) return true
    if (!mayRemove(partition, row.epoch, records, (key) => engine.get(key))) return true
    if (!detach(partition)) return false
    const ended = this.#delete(partition, row.epoch)
    this.#current = { partition, ended }
    try {
      return await ended
    } finally {
      this.#current = undefined
    }
  }

  async #delete(partition: PartitionId, epoch: number): Promise<boolean> {
    const { engine, deleted } = this.#options
    if (!(await engine.commit(beginRemoval(partition, epoch, RECORDS_RETAINED))).ok) return false
    let gte = partitionPrefix(partition)
    const lt = prefixEnd(gte)
    while (!this.#isClosed) {
      const entries = await engine.scan({ gte, lt, limit: BATCH_ENTRIES, keysOnly: true })
      const last = entries.at(-1)
      if (last === undefined) return (await engine.commit(endRemoval(partition))).ok
      gte = last.key.slice()
      const operations = entries.map(({ key }) => ({ kind: 'delete' as const, key }))
      if (!(await engine.commit(operations)).ok) return false
      deleted(partition, operations)
    }
    return false
  }

  #unwantedRow(partition: PartitionId): PartitionRow | undefined {
    const row = this.#options.rowOf(partition)
    return row === undefined || keepsPartition(row, this.#options.self) ? undefined : row
  }
}
