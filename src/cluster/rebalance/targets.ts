/** Turns a plan into the targets of the table's rows. Pure. */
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
  /** All members, excluded ones too. */
  readonly members: readonly PlanMember[]
  /** The bytes of each partition. */
  readonly sizes: readonly number[]
}

/** The rows with new targets; undefined while the present ones are good. */
export function retarget(options: TargetOptions): readonly PartitionRow[] | undefined {
  const { table, sizes } = options
  const { rows, factor } = table
  const members = options.members.filter(({ id }) => !table.excluded?.has(id))
  if (members.length === 0) return undefined
  const isEligible = (id: NodeId) => members.some((member) => member.id === id)
  const keepsPlace = placeKeepers(options)
  const planFrom = (current: Placement, isThorough: boolean) => {
    const plan = planRebalance({ members, factor, sizes, current, isThorough })
    const next = rows.map((row, partition) => {
      const kept = row.replicas.filter((id) => !isEligible(id) && keepsPlace(id))
      const target = [...(plan[partition] ?? []), ...kept].slice(0, factor)
      const isSame = target.join() === (row.target ?? row.replicas).join()
      return isSame || row.primary === LOST ? row : withTarget(row, target)
    })
    return next.some((row, partition) => row !== rows[partition]) ? next : undefined
  }
  const intended = rows.map(({ replicas, target }) => target ?? replicas)
  const next = planFrom(intended, false)
  if (next === undefined || rows.every(({ target }) => target === undefined)) return next
  // Moves that have not begun are planned anew: some may no longer be needed.
  const begun = rows.map((row) => (isUnderWay(row) && row.target) || row.replicas)
  return planFrom(begun, true)
}

/**
 * The nodes that stay in their rows while no other can replace them, so that the rows count as
 * under-replicated: absent members, and removed ones unless the cluster is shrinking on purpose.
 */
function placeKeepers({ table, members }: TargetOptions): (node: NodeId) => boolean {
  const isShrinking = members.some(({ id }) => isDraining(table, id))
  return (node) => (members.some(({ id }) => id === node) ? !isDraining(table, node) : !isShrinking)
}

function withTarget(row: PartitionRow, target: readonly NodeId[]): PartitionRow {
  const isSameSet =
    target.length === row.replicas.length && target.every((id) => row.replicas.includes(id))
  // Only a step completes a move to two replicas: their order shows from which one the row grew.
  const isOpenPair = row.replicas.length === 2 && row.target !== undefined
  if (isSameSet && !isOpenPair && row.learners === undefined && row.former === undefined) {
    return { ...row, replicas: target, target: undefined }
  }
  return { ...row, target }
}

function isUnderWay({ replicas, target = [], learners, former }: PartitionRow): boolean {
  const isAdded = target.every((id) => replicas.includes(id))
  return learners !== undefined || former !== undefined || isAdded
}
