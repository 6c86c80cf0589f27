import type { NodeId, PartitionId } from '../../base/ids.ts'
import {
  followsPartition,
  type PartitionTable,
  partitionSet,
  ROLES_TICK_MS,
} from '../partition/index.ts'
import type { DiskUsage, MoveReport } from './move-report.ts'

/** The state of this node's data, by table row. All methods are synchronous and cheap. */
export type LocalData = {
  /** Reports whether the node has all records up to the row's epoch. */
  hasRecords(partition: PartitionId): boolean
  /**
   * Reports whether the node leads the row, and a follower is missing the row's partition for
   * eventually consistent spaces.
   */
  isEventualPending(partition: PartitionId): boolean
  /** Returns totals for the chunks that the node's records in this row reference. */
  chunks(partition: PartitionId): {
    readonly bytes: number
    readonly missingBytes: number
    readonly isComplete: boolean
  }
  disk(): Pick<DiskUsage, 'freeBytes' | 'totalBytes'> | undefined
}

/** Poll interval for progress. It is short, so that move steps rarely wait for reports. */
const POLL_TICKS = 120 / ROLES_TICK_MS

/** Interval at which a report with the disk usage is sent, even if nothing has changed. */
const USAGE_TICKS = 2_000 / ROLES_TICK_MS

/** Creates this node's move reports: after each change during moves, and otherwise periodically. */
export class MoveReporter {
  readonly #self: NodeId
  readonly #data: LocalData
  #ticks = 0
  #lastFingerprint = ''

  constructor(self: NodeId, data: LocalData) {
    this.#self = self
    this.#data = data
  }

  /** Returns the report to send, if one is due. Call it every `ROLES_TICK_MS`. */
  tick(table: PartitionTable): MoveReport | undefined {
    const ticks = this.#ticks++
    const isUsageDue = ticks % USAGE_TICKS === 0
    if (!isUsageDue && ticks % POLL_TICKS !== 0) return undefined
    const progress = this.#progress(table)
    const fingerprint = Object.values(progress).join()
    if (!isUsageDue && fingerprint === this.#lastFingerprint) return undefined
    this.#lastFingerprint = fingerprint
    return { ...progress, usage: isUsageDue ? this.#usage(table) : undefined }
  }

  /** Makes the next tick return a report with the disk usage, even if nothing has changed. */
  repeat(): void {
    this.#ticks = 0
  }

  #progress({ rows, version }: PartitionTable): Omit<MoveReport, 'usage'> {
    const ready = new Set<PartitionId>()
    const eventualPending = new Set<PartitionId>()
    let learnedBytes = 0
    for (const [index, row] of rows.entries()) {
      if (row.target === undefined || !followsPartition(row, this.#self)) continue
      const partition = index as PartitionId
      const { bytes, missingBytes, isComplete } = this.#data.chunks(partition)
      if (isComplete && this.#data.hasRecords(partition)) ready.add(partition)
      if (this.#data.isEventualPending(partition)) eventualPending.add(partition)
      if (row.learners?.includes(this.#self)) learnedBytes += bytes - missingBytes
    }
    return {
      tableVersion: version,
      ready: partitionSet(ready),
      eventualPending: partitionSet(eventualPending),
      learnedBytes,
    }
  }

  #usage({ rows }: PartitionTable): DiskUsage {
    const sizes = rows.map((row, partition) => {
      if (!followsPartition(row, this.#self)) return 0
      const { bytes, missingBytes } = this.#data.chunks(partition as PartitionId)
      return bytes - missingBytes
    })
    const { freeBytes = 0, totalBytes = 0 } = this.#data.disk() ?? {}
    return { sizes, freeBytes, totalBytes }
  }
}
