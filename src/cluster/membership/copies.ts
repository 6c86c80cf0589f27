/** How many copies the data has, from the table and the members' heartbeats. Pure. */
import type { NodeId } from '../../base/ids.ts'
import { behindIn, isDraining, type PartitionTable } from '../partition/index.ts'
import type { StorageVitals } from '../wire/index.ts'
import { progressOf } from './member-condition.ts'
import type { MemberHealth } from './member-health.ts'

/** This many partitions or chunks have this number of good copies on members that are up. */
export type CopyCount = { readonly copies: number; readonly count: number }

export type CopyStatus = {
  /** False until all members run a release that counts chunks, and old chunks have references. */
  readonly isCounted: boolean
  /**
   * The partitions that lack copies, the fewest copies first. Records have the copies of their
   * partition.
   */
  readonly partitions: readonly CopyCount[]
  readonly chunks: readonly CopyCount[]
  /** How old the oldest count in `chunks` is; absent when there is none, or no age is known. */
  readonly chunksAgeMs?: number
  /** Records that a member has found damaged, and could not repair. */
  readonly damagedRecords: number
  /** The size of the blobs from before blobs had references; it never comes back. */
  readonly unreferencedBytes: number
}

export function copyStatus(
  table: PartitionTable | undefined,
  health: readonly MemberHealth[],
): CopyStatus {
  const reports = storageReports(health)
  const known = reports.filter((report) => report !== undefined)
  const chunks: number[] = []
  for (const { chunksByCopies } of known) {
    for (const [copies, count] of chunksByCopies.entries()) add(chunks, copies, count)
  }
  const up = health.filter(({ state }) => state !== 'down')
  const ages = up.flatMap(({ vitals }) => vitals?.censusAgeMs ?? [])
  return {
    isCounted: known.length > 0 && reports.every((report) => report?.isIndexed === true),
    partitions: listed(table === undefined ? [] : partitionsByCopies(table, health)),
    chunks: listed(chunks),
    ...(ages.length > 0 && { chunksAgeMs: Math.max(...ages) }),
    damagedRecords: known.reduce((sum, { damagedRecords }) => sum + damagedRecords, 0),
    unreferencedBytes: Math.max(0, ...known.map(({ unreferencedBytes }) => unreferencedBytes)),
  }
}

/** The chunks that no other member that is up has, and that this one has or may have. */
export function lastChunkCopies(health: readonly MemberHealth[], id: NodeId): number {
  return storageReports(health)
    .flatMap((report) => report?.lastCopies ?? [])
    .reduce((sum, { node, chunks }) => sum + (node === id ? chunks : 0), 0)
}

function storageReports(health: readonly MemberHealth[]): (StorageVitals | undefined)[] {
  return health.filter(({ state }) => state !== 'down').map(({ vitals }) => vitals?.storage)
}

function partitionsByCopies(table: PartitionTable, health: readonly MemberHealth[]): number[] {
  const up = new Set(health.filter(({ state }) => state !== 'down').map(({ id }) => id))
  const isBehind = behindIn(table, progressOf(health))
  const size = Math.min(table.factor, health.filter(({ id }) => !isDraining(table, id)).length)
  const counts: number[] = []
  table.rows.forEach(({ replicas }, partition) => {
    const copies = replicas.filter((id) => up.has(id) && !isBehind(partition, id)).length
    if (copies < size) add(counts, copies, 1)
  })
  return counts
}

function add(counts: number[], copies: number, count: number): void {
  counts[copies] = (counts[copies] ?? 0) + count
}

function listed(counts: readonly number[]): CopyCount[] {
  return counts.flatMap((count, copies) => (count > 0 ? [{ copies, count }] : []))
}
