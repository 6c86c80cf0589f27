/**
 * The progress reports that nodes exchange on `MOVE_CHANNEL`. The control state holds only the
 * plan.
 */
import { Packr } from 'msgpackr'
import { PARTITION_SET_LENGTH, type PartitionSet } from '../partition/index.ts'
import { list, maybe, record, whole, word } from '../wire/index.ts'

/** A node's progress in the moves of one table version. */
export type MoveReport = {
  readonly tableVersion: number
  /** Moving rows for which the node has all records up to the row's epoch, and their chunks. */
  readonly ready: PartitionSet
  /**
   * Rows that the node leads, and whose eventual partition a follower is still missing. That is the
   * row's second partition, which holds the eventually consistent spaces.
   */
  readonly eventualPending: PartitionSet
  /** Bytes that the node has fetched for the rows in which it is a learner. */
  readonly learnedBytes: number
  /** Disk usage. It is sent every few seconds, and is undefined in the reports in between. */
  readonly usage: DiskUsage | undefined
}

export type DiskUsage = {
  /** Chunk bytes on this node, by partition. */
  readonly sizes: readonly number[]
  readonly freeBytes: number
  /** Disk size, or 0 while it is unknown. */
  readonly totalBytes: number
}

export function encodeMoveReport(report: MoveReport): Uint8Array {
  return packr.pack(fields.pack(report))
}

/** Decodes a report, or returns undefined if it is malformed. Ignores fields from newer nodes. */
export function decodeMoveReport(bytes: Uint8Array): MoveReport | undefined {
  try {
    const packed: unknown = packr.unpack(bytes)
    return Array.isArray(packed) ? fields.unpack(packed.slice(0, KNOWN_FIELD_COUNT)) : undefined
  } catch {
    return undefined
  }
}

/** Number of entries in `fields`. Newer releases may append more. */
const KNOWN_FIELD_COUNT = 5

const packr = new Packr({ useRecords: false })

const usage = record<DiskUsage>({
  sizes: list(whole(0)),
  freeBytes: whole(0),
  totalBytes: whole(0),
})

const fields = record<MoveReport>({
  tableVersion: whole(0),
  ready: word(0, PARTITION_SET_LENGTH),
  eventualPending: word(0, PARTITION_SET_LENGTH),
  learnedBytes: whole(0),
  usage: maybe(usage, undefined),
})
