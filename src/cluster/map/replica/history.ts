import { AetherError } from '../../../base/fault.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { compareWriteVersions, VERSION_NONE } from '../../../base/write-version.ts'
import type { EngineEntry } from '../../../storage/index.ts'
import { decodeRecord, type WriteRecord } from './record.ts'

/**
 * How many of its latest records a partition keeps. With them it recognises retries, and updates a
 * replica that is behind by at most as many writes. Some numbers of each are in memory, so they are
 * few.
 */
export const RECORDS_RETAINED = 128

/** The part of a record that a replica keeps in memory. */
export type Retained = Omit<WriteRecord, 'sortKeys' | 'purged'>

/**
 * The records of a partition in the engine, oldest first. A storage engine may lose what it had
 * made durable and say nothing (LevelDB skips damaged parts of its log), so they are proved
 * complete before the partition serves: consecutive, exactly as many as are kept, and reaching
 * `mark`, a version known to have been durable, unless a later epoch has been `promised`: then the
 * marked write may have been replaced by a better history. Throws an AetherError `data-damaged`
 * otherwise. The records of an incomplete replica need only be consecutive.
 */
export function recoverHistory(
  partition: PartitionId,
  records: readonly EngineEntry[],
  mark: Version = VERSION_NONE,
  { isComplete = true, promised = 0, count = RECORDS_RETAINED }: HistoryOptions = {},
): Retained[] {
  const retained: Retained[] = records
    .map(({ value }) => decodeRecord(value))
    .sort((a, b) => compareWriteVersions(a.version, b.version))
  for (const [index, { version }] of retained.entries()) {
    const before = retained[index - 1]?.version
    if (before === undefined) continue
    if (version.seq !== before.seq + 1 || version.epoch < before.epoch) {
      throw damaged(partition, `the write after ${format(before)} is ${format(version)}`)
    }
  }
  if (!isComplete) return retained
  const last = retained.at(-1)?.version ?? VERSION_NONE
  if (promised <= mark.epoch && compareWriteVersions(last, mark) < 0) {
    throw damaged(
      partition,
      `writes are missing: the log ends at ${format(last)}, but it had already been saved to disk up to ${format(mark)}`,
    )
  }
  if (retained.length !== Math.min(last.seq, count)) {
    throw damaged(
      partition,
      `its log should have ${Math.min(last.seq, count)} records, but has ${retained.length} (last write: ${format(last)})`,
    )
  }
  return retained
}

/** `count`: the number of retained records, `RECORDS_RETAINED` if absent. */
export type HistoryOptions = {
  readonly isComplete?: boolean
  readonly promised?: number
  readonly count?: number
}

function damaged(partition: PartitionId, detail: string): AetherError {
  return new AetherError(
    'data-damaged',
    `partition ${partition} has lost acknowledged writes: ${detail}`,
    'restore the data directory from a backup, and check the disk before using it again',
  )
}

function format(version: Version): string {
  return `${version.epoch}/${version.seq}`
}
