import { AetherError } from '../../../base/fault.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { compareWriteVersions, VERSION_NONE } from '../../../base/write-version.ts'
import type { EngineEntry } from '../../../storage/index.ts'
import { decodeRecord, type WriteRecord } from './record.ts'

/**
 * Number of latest records that a partition keeps. They are used to detect retries, and to update a
 * replica that is at most this many writes behind. The number is small because each record takes
 * some memory.
 */
export const RECORDS_RETAINED = 128

/** The part of a record that a replica keeps in memory. */
export type RetainedRecord = Omit<WriteRecord, 'sortKeys' | 'purged'>

/**
 * Decodes a partition's stored records, verifies them, and returns them oldest first. An engine can
 * silently lose durable data (LevelDB skips damaged parts of its log), so the records are checked
 * before the partition serves. Throws an AetherError `data-damaged` unless:
 *
 * - the records are consecutive;
 * - there are exactly as many as should be retained;
 * - they reach `mark`, a version known to have been durable. This is not required if a later epoch
 *   has been `promised`, because a newer history may have replaced the marked write.
 *
 * The records of an incomplete replica only have to be consecutive.
 */
export function recoverHistory(
  partition: PartitionId,
  records: readonly EngineEntry[],
  mark: Version = VERSION_NONE,
  { isComplete = true, promised = 0, count = RECORDS_RETAINED }: HistoryOptions = {},
): RetainedRecord[] {
  const retained: RetainedRecord[] = records
    .map(({ value }) => decodeRecord(value))
    .sort((a, b) => compareWriteVersions(a.version, b.version))
  for (const [index, { version }] of retained.entries()) {
    const previous = retained[index - 1]?.version
    if (previous === undefined) continue
    if (version.seq !== previous.seq + 1 || version.epoch < previous.epoch) {
      throw damageError(
        partition,
        `the write after ${formatVersion(previous)} is ${formatVersion(version)}`,
      )
    }
  }
  if (!isComplete) return retained
  const last = retained.at(-1)?.version ?? VERSION_NONE
  const mustReachMark = promised <= mark.epoch
  if (mustReachMark && compareWriteVersions(last, mark) < 0) {
    throw damageError(
      partition,
      `writes are missing: the log ends at ${formatVersion(last)}, but it had already been saved to disk up to ${formatVersion(mark)}`,
    )
  }
  const expectedCount = Math.min(last.seq, count)
  if (retained.length !== expectedCount) {
    throw damageError(
      partition,
      `its log should have ${expectedCount} records, but has ${retained.length} (last write: ${formatVersion(last)})`,
    )
  }
  return retained
}

/**
 * Options of `recoverHistory`. `count` is the number of retained records, by default
 * `RECORDS_RETAINED`.
 */
export type HistoryOptions = {
  readonly isComplete?: boolean
  readonly promised?: number
  readonly count?: number
}

function damageError(partition: PartitionId, detail: string): AetherError {
  return new AetherError(
    'data-damaged',
    `partition ${partition} has lost acknowledged writes: ${detail}`,
    'restore the data directory from a backup, and check the disk before using it again',
  )
}

function formatVersion(version: Version): string {
  return `${version.epoch}/${version.seq}`
}
