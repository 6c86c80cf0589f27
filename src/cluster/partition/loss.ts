/**
 * Lost partitions, which serve nothing until an administrator accepts the loss. Pure.
 *
 * - A cluster was recovered from one survivor that had no complete copy. The row names `LOST` as
 *   its only replica, and keeps the survivor as its origin.
 * - Members were removed by force, and those that remain in the row are no majority. The status
 *   calls such a partition *stranded* if a member has a replica.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { majority } from '../rabia/index.ts'
import { LOST, type PartitionRow, type PartitionTable } from './table.ts'

/** Keeps new versions apart from those that the other nodes issued while the survivor was away. */
const EPOCH_GAP = 1_000

/** What the survivor has of a row's partitions. */
export type SurvivingCopy = {
  readonly isEmpty: boolean
  /** The replica was catching up. */
  readonly isPartial: boolean
  /** The highest that it has promised. */
  readonly epoch: number
}

/** `copies` has one for each row. */
export function recoveredTable(
  table: PartitionTable,
  survivor: NodeId,
  copies: readonly SurvivingCopy[],
): PartitionTable {
  const rows = table.rows.map((row, partition) => {
    const copy = copies[partition]
    assert(
      copy !== undefined,
      'cannot recover a partition: the surviving node reported no replica status',
    )
    const holder = isComplete(copy, row, survivor) ? survivor : LOST
    return rowOn(holder, Math.max(row.epoch, copy.epoch) + EPOCH_GAP, survivor)
  })
  return { factor: table.factor, version: table.version + 1, rows }
}

/** Counts the partitions of which no member has a replica. */
export function lostPartitions({ rows }: PartitionTable, members: readonly NodeId[]): number {
  return rows.filter(({ replicas }) => !replicas.some((id) => members.includes(id))).length
}

/** Counts the partitions that have a replica among `nodes`, but no majority. */
export function partitionsInMinority({ rows }: PartitionTable, nodes: readonly NodeId[]): number {
  const isPresent = ({ replicas }: PartitionRow) => replicas.some((id) => nodes.includes(id))
  return rows.filter((row) => isPresent(row) && lacksMajority(row, nodes)).length
}

/**
 * The table in which the lost partitions go on with what the `members` have of them; empty on
 * `fallback` if none has a copy.
 */
export function withLossAccepted(
  table: PartitionTable,
  members: readonly NodeId[],
  fallback: NodeId,
): PartitionTable {
  const rows = table.rows.map((row) => {
    if (!lacksMajority(row, members)) return row
    const isMember = (id: NodeId | undefined) => id !== undefined && members.includes(id)
    const replicas = row.replicas.filter(isMember)
    const [primary] = replicas
    if (primary !== undefined) return { replicas, primary, epoch: row.epoch + 1 }
    const holder = [row.origin, ...(row.former ?? [])].find(isMember) ?? fallback
    return rowOn(holder, row.epoch + 1, holder)
  })
  return { ...table, version: table.version + 1, rows }
}

export function lacksMajority({ replicas }: PartitionRow, members: readonly NodeId[]): boolean {
  return replicas.filter((id) => members.includes(id)).length < majority(replicas.length)
}

function isComplete(copy: SurvivingCopy, row: PartitionRow, survivor: NodeId): boolean {
  if (copy.isPartial || !row.replicas.includes(survivor)) return false
  // A primary of several replicas begins with a write, so any other empty one was never filled.
  return !copy.isEmpty || row.replicas.length === 1 || row.origin === survivor
}

function rowOn(holder: NodeId, epoch: number, origin: NodeId): PartitionRow {
  return { replicas: [holder], primary: holder, epoch, origin }
}
