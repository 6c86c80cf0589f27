/**
 * The partition table: the replicas and the primary of each partition. It is a value of the control
 * state. Nodes never compute it for themselves; they read what was committed.
 *
 * 1. A row's epoch grows by one whenever its primary, its replicas or its learners change, and
 *    never otherwise: (partition, epoch) names one primary and one set for good.
 * 2. The replicas change by one node at a time: see `rebalance/move-step.ts`.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId, PartitionId } from '../../base/ids.ts'

export type PartitionTable = {
  /** How many replicas a partition has as soon as there are enough members. */
  readonly factor: number
  /** Grows by one with every change. */
  readonly version: number
  /** One for each partition. */
  readonly rows: readonly PartitionRow[]
  /** Members that are to hold no partitions; absent for none. */
  readonly excluded?: ReadonlyMap<NodeId, Exclusion> | undefined
}

/** `draining`: an operator has asked for it. `absent`: down for longer than `replace_after`. */
export type Exclusion = 'draining' | 'absent'

/** The optional lists are never empty. */
export type PartitionRow = {
  /** In order of preference: the first is primary whenever it can be. */
  readonly replicas: readonly NodeId[]
  /** One of `replicas`. */
  readonly primary: NodeId
  /** From 1. */
  readonly epoch: number
  /** The replicas after a move that is planned or under way. */
  readonly target?: readonly NodeId[] | undefined
  /** Future replicas: they get every write, and count in no quorum. */
  readonly learners?: readonly NodeId[] | undefined
  /** Replicas that the move under way has removed. They keep their copy until it is complete. */
  readonly former?: readonly NodeId[] | undefined
  /**
   * The only node whose replica may be empty; an empty one elsewhere has yet to fetch the data. Set
   * by a recovery, and by older releases, which add replicas without making them learners first.
   */
  readonly origin?: NodeId | undefined
}

/** The replicas of each partition, the preferred primary first. */
export type Placement = readonly (readonly NodeId[])[]

/** Fixed for the life of a cluster: every key's place depends on it. */
export const PARTITION_COUNT = 1_024

/** The replica counts that can be set: an even one survives no more failures than the one below. */
export const REPLICATION_FACTORS = [3, 5] as const

export type ReplicationFactor = (typeof REPLICATION_FACTORS)[number]

/** The replica count of a new cluster: the loss of one node leaves a majority. */
export const DEFAULT_FACTOR: ReplicationFactor = 3

/** The control key of the table, whatever its factor. */
export const TABLE_KEY = 'cluster/partitions/3'

/**
 * The only replica of a partition that a recovery has lost. No node can have this name, so none can
 * take the place with an empty disk.
 */
export const LOST = '(lost)' as NodeId

/** The first table of a cluster: each partition's preferred primary leads it in epoch 1. */
export function formTable(factor: number, placement: Placement): PartitionTable {
  assert(
    placement.length === PARTITION_COUNT,
    'the partition table needs exactly one row per partition',
  )
  const rows = placement.map((replicas): PartitionRow => {
    const [primary] = replicas
    assert(primary !== undefined, 'a partition has no replicas')
    return { replicas, primary, epoch: 1 }
  })
  return { factor, version: 1, rows }
}

export function rowOf(table: PartitionTable, partition: PartitionId): PartitionRow {
  const row = table.rows[partition]
  assert(row !== undefined, 'invalid partition number')
  return row
}

/** Whether the node is a replica or a learner, and so has to hold the records and chunks. */
export function followsPartition(
  { replicas, learners }: Pick<PartitionRow, 'replicas' | 'learners'>,
  node: NodeId,
): boolean {
  return replicas.includes(node) || learners?.includes(node) === true
}

/** Whether the node must not delete its copy. What is left of a lost partition is used later. */
export function keepsPartition(
  row: Pick<PartitionRow, 'replicas' | 'primary' | 'learners' | 'former'>,
  node: NodeId,
): boolean {
  return followsPartition(row, node) || row.former?.includes(node) === true || row.primary === LOST
}

export function isDraining(table: PartitionTable | undefined, node: NodeId): boolean {
  return table?.excluded?.get(node) === 'draining'
}

/** Partitions per primary, ascending by node id. */
export function partitionsLed({ rows }: PartitionTable): ReadonlyMap<NodeId, number> {
  const led = new Map<NodeId, number>()
  for (const { primary } of rows) led.set(primary, (led.get(primary) ?? 0) + 1)
  return new Map([...led].sort(([a], [b]) => (a < b ? -1 : 1)))
}
