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

const BITS_PER_DIGIT = 4

/** Number of digits in a non-empty `PartitionSet`. */
export const PARTITION_SET_LENGTH = PARTITION_COUNT / BITS_PER_DIGIT

export function partitionSet(partitions: ReadonlySet<PartitionId>): PartitionSet {
  if (partitions.size === 0) return ''
  const digits = new Uint8Array(PARTITION_SET_LENGTH)
  for (const partition of partitions) {
    const index = digitIndex(partition)
    digits[index] = (digits[index] ?? 0) | bitMask(partition)
  }
  return Array.from(digits, (digit) => digit.toString(16)).join('')
}

export function contains(set: PartitionSet, partition: number): boolean {
  const digit = Number.parseInt(set[digitIndex(partition)] ?? '0', 16)
  return (digit & bitMask(partition)) !== 0
}

/** Returns the index of the digit that contains the partition's bit. */
function digitIndex(partition: number): number {
  return Math.floor(partition / BITS_PER_DIGIT)
}

/** Returns the partition's bit within its digit. */
function bitMask(partition: number): number {
  return 1 << (partition % BITS_PER_DIGIT)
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
