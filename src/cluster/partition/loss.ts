/**
 * The table of a cluster that was recovered from one survivor. Pure.
 *
 * A partition of which the survivor had no complete copy is *lost*: its row names `LOST` as its
 * only replica, so that nothing is served from it, and keeps the survivor as its origin.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import type { PartitionRow, PartitionTable } from './table.ts'

/** No node can have this name, so none can take the place with an empty disk. */
export const LOST = '(lost)' as NodeId

/** Keeps new versions apart from those that the other nodes issued while the survivor was away. */
const EPOCH_GAP = 1_000

/** What the survivor has of a row's partitions. */
export type SurvivingCopy = {
  readonly isEmpty: boolean
  /** It was catching up. */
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
    assert(copy !== undefined, 'a copy is described for each row')
    const holder = isComplete(copy, row, survivor) ? survivor : LOST
    return rowOn(holder, Math.max(row.epoch, copy.epoch) + EPOCH_GAP, survivor)
  })
  return { factor: table.factor, version: table.version + 1, rows }
}

export function lostPartitions({ rows }: PartitionTable): number {
  return rows.filter(({ primary }) => primary === LOST).length
}

/**
 * The table in which the lost partitions go on with what the survivor has of them; empty on
 * `fallback` if the survivor is no longer among the `members`.
 */
export function withLossAccepted(
  table: PartitionTable,
  members: readonly NodeId[],
  fallback: NodeId,
): PartitionTable {
  const rows = table.rows.map((row) => {
    if (row.primary !== LOST) return row
    const holder = members.find((id) => id === row.origin) ?? fallback
    return rowOn(holder, row.epoch + 1, holder)
  })
  return { ...table, version: table.version + 1, rows }
}

function isComplete(copy: SurvivingCopy, row: PartitionRow, survivor: NodeId): boolean {
  if (copy.isPartial || !row.replicas.includes(survivor)) return false
  // A primary of several replicas begins with a write, so any other empty one was never filled.
  return !copy.isEmpty || row.replicas.length === 1 || row.origin === survivor
}

function rowOn(holder: NodeId, epoch: number, origin: NodeId): PartitionRow {
  return { replicas: [holder], primary: holder, epoch, origin }
}
