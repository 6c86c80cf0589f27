/** What nodes send each other on `MOVE_CHANNEL`. Control state holds the plan, not the progress. */
import { Packr } from 'msgpackr'
import { PARTITION_SET_LENGTH, type PartitionSet } from '../partition/index.ts'
import { list, maybe, record, whole, word } from '../wire/index.ts'

/** A node's part in the moves of one table. */
export type MoveReport = {
  readonly tableVersion: number
  /** The rows with a target of which it has all records up to their epoch, and their chunks. */
  readonly ready: PartitionSet
  /** The rows that it leads, and whose eventual partition a follower still lacks. */
  readonly eventualPending: PartitionSet
  /** The bytes that it has fetched of the rows in which it is a learner. */
  readonly learnedBytes: number
  /** Sent every few seconds; undefined in the reports between. */
  readonly usage: DiskUsage | undefined
}

export type DiskUsage = {
  /** For each partition the bytes of its chunks on this node. */
  readonly sizes: readonly number[]
  readonly freeBytes: number
  /** 0 while unknown. */
  readonly totalBytes: number
}

export function encodeMoveReport(report: MoveReport): Uint8Array {
  return packr.pack(fields.pack(report))
}

/** The inverse; undefined for anything else. Values that a newer node appends are ignored. */
export function decodeMoveReport(bytes: Uint8Array): MoveReport | undefined {
  try {
    const packed: unknown = packr.unpack(bytes)
    return Array.isArray(packed) ? fields.unpack(packed.slice(0, KNOWN_LENGTH)) : undefined
  } catch {
    return undefined
  }
}

const KNOWN_LENGTH = 5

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
