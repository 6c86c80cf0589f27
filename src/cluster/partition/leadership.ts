/**
 * Chooses new primaries when members fail, are about to stop, or return. Pure. No data is moved:
 * the replicas of a partition only change roles, and only the affected partitions get a new epoch.
 */
import type { NodeId } from '../../base/ids.ts'
import { majority } from '../rabia/index.ts'
import type { IsBehind } from './progress.ts'
import { type PartitionRow, type PartitionTable, partitionsLed } from './table.ts'

/** Interval at which a node reviews the members and the partition table. */
export const ROLES_TICK_MS = 40

/**
 * A node's suitability as a primary. `steady` nodes have been in contact for a while, and are
 * preferred. `present` nodes are the second choice. Nodes with a `slow` or `full` disk are the last
 * resort.
 */
export type MemberCondition = 'steady' | 'present' | 'slow' | 'full' | 'leaving' | 'down'

/** The condition of each member. Members without an entry are down. */
export type MemberConditions = ReadonlyMap<NodeId, MemberCondition>

/**
 * A number of partitions whose primary changes between two nodes, and the cause:
 *
 * - `failover`: `from` is down.
 * - `hand-over`: `from` is about to stop.
 * - `relief`: the disk of `from` is full, and the other replicas can write without it.
 * - `slow-disk`: the disk of `from` is slow, and the other replicas can write without it.
 * - `return`: `to` is the preferred primary, is steady, and has caught up.
 */
export type RoleChange = {
  readonly kind: 'failover' | 'hand-over' | 'relief' | 'slow-disk' | 'return'
  readonly from: NodeId
  readonly to: NodeId
  readonly partitions: number
}

export type Transition = {
  readonly table: PartitionTable
  /** One entry for each kind and pair of nodes. */
  readonly changes: readonly RoleChange[]
}

/**
 * Returns the next table and its role changes, or undefined if no primary changes. A replica that
 * is behind becomes primary only in a failover without a better candidate, because it must first
 * fetch the missing writes. Unless `mayRelieve` is set, members with full disks keep their
 * partitions.
 */
export function transition(
  table: PartitionTable,
  conditions: MemberConditions,
  isBehind: IsBehind = () => false,
  mayRelieve = true,
): Transition | undefined {
  const causes = table.rows.map((row, partition) => {
    const cause = causeOf(row, conditions, (id) => isBehind(partition, id))
    return cause === 'relief' && !mayRelieve ? undefined : cause
  })
  if (causes.every((cause) => cause === undefined)) return undefined
  const led = new Map(partitionsLed(table))
  const changes = new Map<string, RoleChange>()
  const rows = table.rows.map((row, partition) => {
    const kind = causes[partition]
    if (kind === undefined) return row
    const caughtUp = row.replicas.filter((id) => !isBehind(partition, id))
    const eligible = kind === 'failover' ? row.replicas : caughtUp
    const find = (candidates: readonly NodeId[], ranks: readonly MemberCondition[]) =>
      chooseSuccessor({ preferred: row.replicas[0], candidates, ranks, conditions, led })
    // Having disk space takes priority over having caught up.
    const to =
      find(caughtUp, WITH_ROOM) ??
      find(eligible, WITH_ROOM) ??
      find(caughtUp, FULL) ??
      find(eligible, FULL)
    if (to === undefined) return row
    const from = row.primary
    led.set(from, (led.get(from) ?? 0) - 1)
    led.set(to, (led.get(to) ?? 0) + 1)
    const key = `${kind} ${from} ${to}`
    const partitions = (changes.get(key)?.partitions ?? 0) + 1
    changes.set(key, { kind, from, to, partitions })
    return { ...row, primary: to, epoch: row.epoch + 1 }
  })
  if (changes.size === 0) return undefined
  const next = { ...table, version: table.version + 1, rows }
  return { table: next, changes: [...changes.values()] }
}

/**
 * Counts the partitions that have fewer than `size` replicas, or a replica that is behind or down.
 */
export function underReplicated(
  { rows }: PartitionTable,
  size: number,
  conditions: MemberConditions,
  isBehind: IsBehind,
): number {
  const isMissing = (partition: number, id: NodeId) =>
    conditionOf(id, conditions) === 'down' || isBehind(partition, id)
  return rows.filter(
    ({ replicas }, partition) =>
      replicas.length < size || replicas.some((id) => isMissing(partition, id)),
  ).length
}

/** Returns the reason why the row needs a new primary, if any. */
function causeOf(
  row: PartitionRow,
  conditions: MemberConditions,
  isBehind: (id: NodeId) => boolean,
): RoleChange['kind'] | undefined {
  const { replicas, primary } = row
  const condition = conditionOf(primary, conditions)
  if (condition === 'down') return 'failover'
  if (condition === 'leaving') return 'hand-over'
  // A new epoch begins with a write. Unless a quorum has disk space for it, the new primary could
  // not even serve reads, whereas the current primary can.
  const writers = replicas.filter((id) => !isBehind(id) && hasRoom(id, conditions))
  if (writers.length < majority(replicas.length)) return undefined
  if (condition === 'full') return 'relief'
  if (condition === 'slow') {
    const fast = writers.filter((id) => conditionOf(id, conditions) !== 'slow')
    return fast.length >= majority(replicas.length) ? 'slow-disk' : undefined
  }
  const [preferred] = replicas
  if (preferred === undefined || preferred === primary) return undefined
  const isBack = conditionOf(preferred, conditions) === 'steady' && !isBehind(preferred)
  return isBack ? 'return' : undefined
}

/**
 * Chooses the next primary. The preferred primary wins if it is steady. Otherwise the choice is the
 * candidate that leads the fewest partitions among the candidates in the best condition.
 */
function chooseSuccessor({ preferred, candidates, ranks, conditions, led }: SuccessorOptions) {
  for (const rank of ranks) {
    const best = candidates.filter((id) => conditionOf(id, conditions) === rank)
    if (best.length === 0) continue
    if (rank === 'steady' && preferred !== undefined && best.includes(preferred)) return preferred
    const ledCount = (id: NodeId) => led.get(id) ?? 0
    const fewest = Math.min(...best.map(ledCount))
    return best.find((id) => ledCount(id) === fewest)
  }
  return undefined
}

type SuccessorOptions = {
  readonly preferred: NodeId | undefined
  readonly candidates: readonly NodeId[]
  /** Acceptable conditions, best first. */
  readonly ranks: readonly MemberCondition[]
  readonly conditions: MemberConditions
  readonly led: ReadonlyMap<NodeId, number>
}

const WITH_ROOM = ['steady', 'present', 'slow'] as const

const FULL = ['full'] as const

function hasRoom(id: NodeId, conditions: MemberConditions): boolean {
  return WITH_ROOM.some((condition) => condition === conditionOf(id, conditions))
}

function conditionOf(id: NodeId, conditions: MemberConditions): MemberCondition {
  return conditions.get(id) ?? 'down'
}
