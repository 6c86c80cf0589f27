/** Counts the copies of the data, from the partition table and the members' heartbeats. */
import type { NodeId } from '../../base/ids.ts'
import { behindIn, isDraining, type PartitionTable } from '../partition/index.ts'
import type { StorageVitals } from '../wire/index.ts'
import { progressOf } from './member-condition.ts'
import type { MemberHealth } from './member-health.ts'

/**
 * A histogram bucket: `count` partitions or chunks have `copies` intact copies on running members.
 */
export type CopyCount = { readonly copies: number; readonly count: number }

export type CopyStatus = {
  /**
   * False until all members run a release that counts chunks, and all old chunks have references.
   */
  readonly isCounted: boolean
  /**
   * The partitions with too few copies, fewest copies first. A record has as many copies as its
   * partition.
   */
  readonly partitions: readonly CopyCount[]
  readonly chunks: readonly CopyCount[]
  /** Age of the oldest count in `chunks`; absent if there is no count or its age is unknown. */
  readonly chunksAgeMs?: number
  /** Number of records that a member has found damaged and could not repair. */
  readonly damagedRecords: number
  /** Size of the blobs stored before blobs had references. This space is never reclaimed. */
  readonly unreferencedBytes: number
}

export function copyStatus(
  table: PartitionTable | undefined,
  health: readonly MemberHealth[],
): CopyStatus {
  const reports = storageReports(health)
  const receivedReports = reports.filter((report) => report !== undefined)
  const chunks: number[] = []
  for (const { chunksByCopies } of receivedReports) {
    for (const [copies, count] of chunksByCopies.entries()) addCount(chunks, copies, count)
  }
  const running = health.filter(({ state }) => state !== 'down')
  const ages = running.flatMap(({ vitals }) => vitals?.censusAgeMs ?? [])
  return {
    isCounted: receivedReports.length > 0 && reports.every((report) => report?.isIndexed === true),
    partitions: toCopyCounts(table === undefined ? [] : partitionsByCopies(table, health)),
    chunks: toCopyCounts(chunks),
    ...(ages.length > 0 && { chunksAgeMs: Math.max(...ages) }),
    damagedRecords: receivedReports.reduce((sum, { damagedRecords }) => sum + damagedRecords, 0),
    unreferencedBytes: Math.max(
      0,
      ...receivedReports.map(({ unreferencedBytes }) => unreferencedBytes),
    ),
  }
}

/**
 * Returns the number of chunks that this member has or may have, and no other running member has.
 */
export function lastChunkCopies(health: readonly MemberHealth[], id: NodeId): number {
  return storageReports(health)
    .flatMap((report) => report?.lastCopies ?? [])
    .reduce((sum, { node, chunks }) => sum + (node === id ? chunks : 0), 0)
}

/** Returns each running member's storage report, which is undefined if it has sent none. */
function storageReports(health: readonly MemberHealth[]): (StorageVitals | undefined)[] {
  return health.filter(({ state }) => state !== 'down').map(({ vitals }) => vitals?.storage)
}

/** Counts the partitions with too few copies. The array index is the number of copies. */
function partitionsByCopies(table: PartitionTable, health: readonly MemberHealth[]): number[] {
  const running = new Set(health.filter(({ state }) => state !== 'down').map(({ id }) => id))
  const isBehind = behindIn(table, progressOf(health))
  const staying = health.filter(({ id }) => !isDraining(table, id))
  const targetCopies = Math.min(table.factor, staying.length)
  const counts: number[] = []
  table.rows.forEach(({ replicas }, partition) => {
    const copies = replicas.filter((id) => running.has(id) && !isBehind(partition, id)).length
    if (copies < targetCopies) addCount(counts, copies, 1)
  })
  return counts
}

function addCount(counts: number[], copies: number, count: number): void {
  counts[copies] = (counts[copies] ?? 0) + count
}

function toCopyCounts(counts: readonly number[]): CopyCount[] {
  return counts.flatMap((count, copies) => (count > 0 ? [{ copies, count }] : []))
}
