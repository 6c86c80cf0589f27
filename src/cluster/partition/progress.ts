import type { NodeId, PartitionId } from '../../base/ids.ts'
import { PARTITION_COUNT, type PartitionTable } from './table.ts'

/** A node's report about its own replicas. */
export type Progress = {
  /** The version of the last table that the node has read; 0 before the first. */
  readonly tableVersion: number
  /** The partitions in which the node is behind. */
  readonly behind: PartitionSet
}

/**
 * A set of partitions as text: a bit for each, the first in the lowest bit of the first hexadecimal
 * digit. Empty for none.
 */
export type PartitionSet = string

export type IsBehind = (partition: number, node: NodeId) => boolean

/** How many digits every set but the empty one has. */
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
 * By the reports of the nodes for this table. A node that has not read it yet counts as behind
 * everywhere, since it may have got new replicas.
 */
export function behindIn(
  table: Pick<PartitionTable, 'version'>,
  progress: ReadonlyMap<NodeId, Progress>,
): IsBehind {
  return (partition, node) => {
    const report = progress.get(node)
    return (report?.tableVersion ?? 0) < table.version || contains(report?.behind ?? '', partition)
  }
}
