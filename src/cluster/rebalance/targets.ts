/** Converts a rebalance plan into targets for the table's rows. Pure. */
import type { NodeId } from '../../base/ids.ts'
import {
  isDraining,
  LOST,
  type PartitionRow,
  type PartitionTable,
  type Placement,
} from '../partition/index.ts'
import { type PlanMember, planRebalance } from './planner.ts'

export type TargetOptions = {
  readonly table: PartitionTable
  /** All members, including excluded members. */
  readonly members: readonly PlanMember[]
  /** Size of each partition in bytes. */
  readonly sizes: readonly number[]
}

/** Returns the rows with new targets, or undefined if the current targets need no change. */
export function retarget(options: TargetOptions): readonly PartitionRow[] | undefined {
  const { table, sizes } = options
  const { rows, factor } = table
  const members = options.members.filter(({ id }) => !table.excluded?.has(id))
  if (members.length === 0) return undefined
  const isEligible = (id: NodeId) => members.some((member) => member.id === id)
  const isPlaceholder = placeholderPredicate(options)
  const planFrom = (current: Placement, { isThorough }: { isThorough: boolean }) => {
    const plan = planRebalance({ members, factor, sizes, current, isThorough })
    const next = rows.map((row, partition) => {
      const placeholders = row.replicas.filter((id) => !isEligible(id) && isPlaceholder(id))
      const target = [...(plan[partition] ?? []), ...placeholders].slice(0, factor)
      const isSame = target.join() === (row.target ?? row.replicas).join()
      return isSame || row.primary === LOST ? row : withTarget(row, target)
    })
    return next.some((row, partition) => row !== rows[partition]) ? next : undefined
  }
  const intended = rows.map(({ replicas, target }) => target ?? replicas)
  const next = planFrom(intended, { isThorough: false })
  if (next === undefined || rows.every(({ target }) => target === undefined)) return next
  // Replan the moves that have not begun, because some may have become unnecessary.
  const withBegunMoves = rows.map((row) => {
    if (row.target !== undefined && hasMoveBegun(row)) return row.target
    return row.replicas
  })
  return planFrom(withBegunMoves, { isThorough: true })
}

/**
 * Returns a predicate for excluded and removed nodes. It reports whether the node stays in its rows
 * until another node can replace it, so that the rows count as under-replicated. Absent members
 * stay, and so do removed members unless a drain is shrinking the cluster on purpose.
 */
function placeholderPredicate({ table, members }: TargetOptions): (node: NodeId) => boolean {
  const isShrinking = members.some(({ id }) => isDraining(table, id))
  return (node) => {
    const isMember = members.some(({ id }) => id === node)
    return isMember ? !isDraining(table, node) : !isShrinking
  }
}

function withTarget(row: PartitionRow, target: readonly NodeId[]): PartitionRow {
  const isSameSet =
    target.length === row.replicas.length && target.every((id) => row.replicas.includes(id))
  // A moving row with two replicas must be completed by a move step. Reordering its replicas here
  // would lose the record of which node the row has grown from.
  const isMovingPair = row.replicas.length === 2 && row.target !== undefined
  const hasExtraCopies = row.learners !== undefined || row.former !== undefined
  if (isSameSet && !isMovingPair && !hasExtraCopies) {
    return { ...row, replicas: target, target: undefined }
  }
  return { ...row, target }
}

function hasMoveBegun({ replicas, target = [], learners, former }: PartitionRow): boolean {
  const hasAllTargets = target.every((id) => replicas.includes(id))
  return learners !== undefined || former !== undefined || hasAllTargets
}
