import type { NodeId, PartitionId } from '../../base/ids.ts'
import {
  followsPartition,
  type PartitionTable,
  partitionSet,
  ROLES_TICK_MS,
} from '../partition/index.ts'
import type { DiskUsage, MoveReport } from './move-report.ts'

/** This node's data, by row of the table. Everything is synchronous and cheap. */
export type LocalData = {
  /** Whether the node has all records up to the row's epoch. */
  hasRecords(partition: PartitionId): boolean
  /** Whether the node leads the row, and a follower still lacks its eventual partition. */
  isEventualPending(partition: PartitionId): boolean
  /** The chunks that the node's records of the row reference. */
  chunks(partition: PartitionId): {
    readonly bytes: number
    readonly missingBytes: number
    readonly isComplete: boolean
  }
  disk(): Pick<DiskUsage, 'freeBytes' | 'totalBytes'> | undefined
}

/** Often enough that the steps of a move hardly wait for reports. */
const POLL_TICKS = 120 / ROLES_TICK_MS

/** Every report is repeated after this time, with the usage of the disk. */
const USAGE_TICKS = 2_000 / ROLES_TICK_MS

/** Makes this node's reports: one after each change during moves, otherwise one now and then. */
export class MoveReporter {
  readonly #self: NodeId
  readonly #data: LocalData
  #ticks = 0
  #last = ''

  constructor(self: NodeId, data: LocalData) {
    this.#self = self
    this.#data = data
  }

  /** `ROLES_TICK_MS` have passed. Returns the report to send now, if any. */
  tick(table: PartitionTable): MoveReport | undefined {
    const ticks = this.#ticks++
    const isUsageDue = ticks % USAGE_TICKS === 0
    if (!isUsageDue && ticks % POLL_TICKS !== 0) return undefined
    const progress = this.#progress(table)
    const text = Object.values(progress).join()
    if (!isUsageDue && text === this.#last) return undefined
    this.#last = text
    return { ...progress, usage: isUsageDue ? this.#usage(table) : undefined }
  }

  /** The next tick makes a whole report. */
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
