import type { NodeId, PartitionId } from '../../base/ids.ts'
import { PARTITION_COUNT, type PartitionTable } from './table.ts'

/** A node's report about its own replicas. */
export type Progress = {
  /** Version of the last table that the node has read, or 0 before the first table. */
  readonly tableVersion: number
  /** Partitions in which the node's replica is behind. */
  readonly behind: PartitionSet
}

/**
 * A set of partitions as a hexadecimal bitmap. Partition 0 is the lowest bit of the first digit.
 * The empty set is the empty string.
 */
export type PartitionSet = string

export type IsBehind = (partition: number, node: NodeId) => boolean

/** Number of digits in a non-empty `PartitionSet`. */
export const PARTITION_SET_LENGTH = PARTITION_COUNT / 4

export function partitionSet(partitions: ReadonlySet<PartitionId>): PartitionSet {
  if (partitions.size === 0) return ''
  const digits = new Uint8Array(PARTITION_SET_LENGTH)
  for (const partition of partitions) {
    digits[partition >> 2] = (digits[partition >> 2] ?? 0) | (1 << (partition & 3))
  }
  return Array.from(digits, (digit) => digit.toString(16)).join('')
}

export function contains(set: PartitionSet, partition: number): boolean {
  const digit = Number.parseInt(set[partition >> 2] ?? '0', 16)
  return ((digit >> (partition & 3)) & 1) === 1
}

/**
 * Returns a predicate for replicas that are behind, based on the nodes' reports. A node that has
 * not read `table` yet counts as behind in every partition, because it may have new replicas.
 */
export function behindIn(
  table: Pick<PartitionTable, 'version'>,
  progress: ReadonlyMap<NodeId, Progress>,
): IsBehind {
  return (partition, node) => {
    const report = progress.get(node)
    const isOutdated = (report?.tableVersion ?? 0) < table.version
    return isOutdated || contains(report?.behind ?? '', partition)
  }
}
