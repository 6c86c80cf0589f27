/**
 * Lost partitions, which are unavailable until an administrator accepts the loss. Pure. A partition
 * can be lost in two ways:
 *
 * - The cluster was recovered from one survivor that had no complete copy. The row lists `LOST` as
 *   its only replica, and the survivor as its origin.
 * - Members were removed by force, and the row's remaining replicas are not a majority. The status
 *   calls such a partition *stranded* if a member still has a replica.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { majority } from '../rabia/index.ts'
import { LOST, type PartitionRow, type PartitionTable } from './table.ts'

/**
 * Epoch increase in a recovery. It keeps new versions distinct from the versions that other nodes
 * issued while the survivor was offline.
 */
const EPOCH_GAP = 1_000

/** The state of the survivor's copy of one row's partitions. */
export type SurvivingCopy = {
  readonly isEmpty: boolean
  /** Whether the replica was still catching up. */
  readonly isPartial: boolean
  /** Highest epoch that the replica has promised to follow. */
  readonly epoch: number
}

/** Returns the table for a cluster recovered from `survivor`. `copies` has one entry per row. */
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
    return singleReplicaRow(holder, Math.max(row.epoch, copy.epoch) + EPOCH_GAP, survivor)
  })
  return { factor: table.factor, version: table.version + 1, rows }
}

/** Counts the partitions that have no replica on any member. */
export function lostPartitions({ rows }: PartitionTable, members: readonly NodeId[]): number {
  return rows.filter(({ replicas }) => !replicas.some((id) => members.includes(id))).length
}

/** Counts the partitions that have a replica among `nodes`, but no majority. */
export function partitionsInMinority({ rows }: PartitionTable, nodes: readonly NodeId[]): number {
  const isPresent = ({ replicas }: PartitionRow) => replicas.some((id) => nodes.includes(id))
  return rows.filter((row) => isPresent(row) && lacksMajority(row, nodes)).length
}

/**
 * Returns a table in which the lost partitions continue with the data that `members` still hold. A
 * partition without any copy restarts empty on `fallback`.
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
    return singleReplicaRow(holder, row.epoch + 1, holder)
  })
  return { ...table, version: table.version + 1, rows }
}

export function lacksMajority({ replicas }: PartitionRow, members: readonly NodeId[]): boolean {
  return replicas.filter((id) => members.includes(id)).length < majority(replicas.length)
}

function isComplete(copy: SurvivingCopy, row: PartitionRow, survivor: NodeId): boolean {
  if (copy.isPartial || !row.replicas.includes(survivor)) return false
  // With several replicas, the primary starts its epoch with a write. An empty replica that is not
  // the origin has therefore never received the data.
  return !copy.isEmpty || row.replicas.length === 1 || row.origin === survivor
}

function singleReplicaRow(holder: NodeId, epoch: number, origin: NodeId): PartitionRow {
  return { replicas: [holder], primary: holder, epoch, origin }
}
