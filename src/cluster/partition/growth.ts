/**
 * Adds missing replicas in a cluster that began with fewer members than replicas. Pure.
 *
 * 1. Members are added to a row, and none is removed: the primary stays, in a new epoch, and the new replicas fetch the data from
 *    it. They get roles later, as any preferred primary does.
 * 2. Only some partitions at a time, since each waits until a majority of its new replicas is complete.
 */
import type { NodeId } from '../../base/ids.ts'
import type { RoleChange, Standing, Standings, Transition } from './leadership.ts'
import { LOST } from './loss.ts'
import { type Candidate, plan } from './placement.ts'
import type { IsBehind } from './progress.ts'
import type { PartitionRow, PartitionTable } from './table.ts'

export type GrowthOptions = {
  readonly table: PartitionTable
  /** Who may hold partitions. */
  readonly members: readonly Candidate[]
  readonly standings: Standings
  readonly isBehind: IsBehind
}

/** The partitions that get more replicas now. */
export function growing({ table, members, standings, isBehind }: GrowthOptions): readonly number[] {
  const size = Math.min(table.factor, members.length)
  const standingOf = (id: NodeId): Standing => standings.get(id) ?? 'down'
  const isNewFor = ({ replicas }: PartitionRow, id: NodeId) =>
    standingOf(id) === 'steady' && !replicas.includes(id)
  const wanted: number[] = []
  let underWay = 0
  for (const [partition, row] of table.rows.entries()) {
    if (row.primary === LOST) continue
    const standing = standingOf(row.primary)
    const canLead = standing !== 'leaving' && standing !== 'down'
    // A member that is down fetches nothing, and is not waited for.
    const isFilled = row.replicas.every(
      (id) => !isBehind(partition, id) || (id !== row.primary && standingOf(id) === 'down'),
    )
    const canGrow = row.replicas.length < size && members.some(({ id }) => isNewFor(row, id))
    if (!isFilled) underWay++
    else if (canLead && canGrow) wanted.push(partition)
  }
  return wanted.slice(0, Math.max(0, GROWING_MAX - underWay))
}

/** The table with new replicas for `partitions`. Takes as long as a plan. */
export function grown(
  { table, members, standings }: GrowthOptions,
  partitions: readonly number[],
): Transition {
  const steady = members.filter(({ id }) => standings.get(id) === 'steady')
  const current = table.rows.map(({ replicas }) => replicas)
  const placement = plan({ members: steady, factor: table.factor, current })
  const rows = [...table.rows]
  const changes = new Map<string, RoleChange>()
  for (const partition of partitions) {
    const row = rows[partition] as PartitionRow
    const next = grownRow(row, placement[partition] ?? [], table.factor)
    rows[partition] = next
    const from = row.primary
    for (const to of next.replicas.filter((id) => !row.replicas.includes(id))) {
      const count = (changes.get(`${from} ${to}`)?.partitions ?? 0) + 1
      changes.set(`${from} ${to}`, { kind: 'growth', from, to, partitions: count })
    }
  }
  return {
    table: { ...table, version: table.version + 1, rows },
    changes: [...changes.values()],
  }
}

/** A step takes about a second, or as long as the copies; a small repository is on three nodes in 15 s. */
const GROWING_MAX = 64

/** In the order of the plan, so that the preferred primaries are as it has them. */
function grownRow(row: PartitionRow, planned: readonly NodeId[], factor: number): PartitionRow {
  const { primary, epoch, origin = primary } = row
  const added = planned.filter((id) => !row.replicas.includes(id))
  const kept = new Set([...row.replicas, ...added].slice(0, factor))
  const replicas = [...new Set([...planned.filter((id) => kept.has(id)), ...kept])]
  return { ...row, replicas, epoch: epoch + 1, origin }
}
