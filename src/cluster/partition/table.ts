/**
 * The partition table, which lists the replicas and the primary of each partition. It is a value in
 * the control state. The nodes of a cluster act only on the committed table.
 *
 * 1. A row's epoch increases whenever its primary, replicas or learners change. A pair
 *    (partition, epoch) therefore permanently identifies one primary and one replica set.
 * 2. A move changes the replicas by one node at a time. See `rebalance/move-step.ts`.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId, PartitionId } from '../../base/ids.ts'

export type PartitionTable = {
  /** Replicas per partition, provided that there are enough members. */
  readonly factor: number
  /** Table version, which increases by one with every change. */
  readonly version: number
  /** One row per partition. */
  readonly rows: readonly PartitionRow[]
  /** Members whose partitions are to be moved to other nodes. Undefined if there are none. */
  readonly excluded?: ReadonlyMap<NodeId, Exclusion> | undefined
}

/**
 * The reason why a member is excluded. `draining` was requested by an operator. `absent` means that
 * the member has been down for longer than `replace_after`.
 */
export type Exclusion = 'draining' | 'absent'

/** The placement of one partition. The optional lists are either undefined or non-empty. */
export type PartitionRow = {
  /** Replicas in order of preference. The first is the primary whenever possible. */
  readonly replicas: readonly NodeId[]
  /** Current primary, which is one of `replicas`. */
  readonly primary: NodeId
  /** Epoch of the row, starting at 1. */
  readonly epoch: number
  /** Replicas that the row will have after a move that is planned or in progress. */
  readonly target?: readonly NodeId[] | undefined
  /** Future replicas. They receive every write, but do not count towards any quorum. */
  readonly learners?: readonly NodeId[] | undefined
  /**
   * Replicas that the current move has removed. They keep their copy until the move is complete.
   */
  readonly former?: readonly NodeId[] | undefined
  /**
   * The only node whose replica may be empty. An empty replica on any other node has yet to fetch
   * the data. Set by a recovery, and by older releases, which add replicas without making them
   * learners first.
   */
  readonly origin?: NodeId | undefined
}

/** The replicas of each partition, the preferred primary first. */
export type Placement = readonly (readonly NodeId[])[]

/** Number of partitions. It is fixed for the life of a cluster, since keys are placed by it. */
export const PARTITION_COUNT = 1_024

/** Allowed replica counts. An even count tolerates no more failures than the odd count below it. */
export const REPLICATION_FACTORS = [3, 5] as const

export type ReplicationFactor = (typeof REPLICATION_FACTORS)[number]

/** The replica count of a new cluster. A majority remains if one node is lost. */
export const DEFAULT_FACTOR: ReplicationFactor = 3

/** The control key of the table. The `3` is fixed, and independent of the replication factor. */
export const TABLE_KEY = 'cluster/partitions/3'

/**
 * Placeholder for the only replica of a partition that was lost in a recovery. It is not a valid
 * node name, so no node with an empty disk can take its place.
 */
export const LOST = '(lost)' as NodeId

/** Creates a cluster's first table, in which each preferred primary leads in epoch 1. */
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

/** Reports whether the node is a replica or a learner, and so must hold the records and chunks. */
export function followsPartition(
  { replicas, learners }: Pick<PartitionRow, 'replicas' | 'learners'>,
  node: NodeId,
): boolean {
  return replicas.includes(node) || learners?.includes(node) === true
}

/**
 * Reports whether the node must keep its copy of the partition. The remains of a lost partition are
 * kept, because they are used when the loss is accepted.
 */
export function keepsPartition(
  row: Pick<PartitionRow, 'replicas' | 'primary' | 'learners' | 'former'>,
  node: NodeId,
): boolean {
  return followsPartition(row, node) || row.former?.includes(node) === true || row.primary === LOST
}

export function isDraining(table: PartitionTable | undefined, node: NodeId): boolean {
  return table?.excluded?.get(node) === 'draining'
}

/** Returns the number of partitions that each primary leads, sorted by node id. */
export function partitionsLed({ rows }: PartitionTable): ReadonlyMap<NodeId, number> {
  const led = new Map<NodeId, number>()
  for (const { primary } of rows) led.set(primary, (led.get(primary) ?? 0) + 1)
  return new Map([...led].sort(([a], [b]) => (a < b ? -1 : 1)))
}
