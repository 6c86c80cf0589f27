/**
 * Plans the repair of the history of a partition's only replica, so that it can serve again after
 * data loss.
 */
import { hex, keyAfter } from '../../../base/bytes.ts'
import { isDamage } from '../../../base/fault.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { compareWriteVersions, laterOf, VERSION_NONE } from '../../../base/write-version.ts'
import type { Engine, EngineOperation } from '../../../storage/index.ts'
import { decodeEntry } from '../entry.ts'
import { partitionRange, prefixEnd, recordPrefix } from '../key.ts'
import { RECORDS_RETAINED } from './history.ts'
import { decodeEntryKeys, decodeRecord, type WriteRecord } from './record.ts'
import { readHistory } from './recovery.ts'
import { emptyHistory } from './salvage.ts'

export type HistoryRepair = {
  /** Operations that make the history complete; empty if it already is. */
  readonly operations: readonly EngineOperation[]
  /** Keys that a retained record has written, but that are missing from the engine. */
  readonly lostKeys: readonly Uint8Array[]
  /** Keys whose stored value is older than a retained record says. */
  readonly outdatedKeys: readonly Uint8Array[]
  /** Number of latest acknowledged writes that have left neither a record nor an entry. */
  readonly lostWrites: number
}

/**
 * Sequence numbers to skip so that none is reused. The high-water mark lags by a second, so later
 * versions may have been issued.
 */
const SEQ_GAP = 1_000_000

/** Number of entries read per scan. */
const SCAN_ENTRIES = 64

/** Plans the repair of a partition's history. `mark` is a version known to have been durable. */
export async function planHistoryRepair(
  engine: Engine,
  partition: PartitionId,
  mark: Version = VERSION_NONE,
): Promise<HistoryRepair> {
  const prefix = recordPrefix(partition)
  const stored = await engine.scan({ gte: prefix, lt: prefixEnd(prefix), limit: RECORDS_RETAINED })
  const records = stored
    .map(({ value }) => ({ ...decodeRecord(value), keys: decodeEntryKeys(partition, value) }))
    .sort((a, b) => compareWriteVersions(a.version, b.version))
  const lastRecorded = records.at(-1)?.version ?? VERSION_NONE
  const lastSurviving = laterOf(lastRecorded, await findNewestEntryVersion(engine, partition))
  const { epoch, seq } = laterOf(lastSurviving, mark)
  const isComplete = seq === lastRecorded.seq && (await isHistoryIntact(engine, partition))
  const { lostKeys, outdatedKeys } = checkWrittenKeys(engine, records)
  return {
    operations: isComplete ? [] : emptyHistory(partition, { epoch, seq: seq + SEQ_GAP }),
    lostKeys,
    outdatedKeys,
    lostWrites: seq - lastSurviving.seq,
  }
}

/**
 * Compares each key's entry with the last record that wrote the key. `records` must be in version
 * order. A key that was purged after its last write is not expected to have an entry.
 */
function checkWrittenKeys(
  engine: Engine,
  records: readonly (WriteRecord & { readonly keys: readonly Uint8Array[] })[],
): Pick<HistoryRepair, 'lostKeys' | 'outdatedKeys'> {
  const lastWriteByKey = new Map<string, { key: Uint8Array; version: Version }>()
  for (const { keys, version, purged } of records) {
    for (const key of keys) {
      if (purged === undefined) lastWriteByKey.set(hex(key), { key, version })
      else lastWriteByKey.delete(hex(key))
    }
  }
  const lostKeys: Uint8Array[] = []
  const outdatedKeys: Uint8Array[] = []
  for (const { key, version } of lastWriteByKey.values()) {
    const found = engine.get(key)
    if (found === undefined) lostKeys.push(key)
    else if (compareWriteVersions(decodeEntry(found).version, version) < 0) outdatedKeys.push(key)
  }
  return { lostKeys, outdatedKeys }
}

async function findNewestEntryVersion(engine: Engine, partition: PartitionId): Promise<Version> {
  const { start, end } = partitionRange(partition)
  let newest = VERSION_NONE
  for (let gte = start; ;) {
    const entries = await engine.scan({ gte, lt: end, limit: SCAN_ENTRIES })
    const last = entries.at(-1)
    if (last === undefined) return newest
    for (const { value } of entries) newest = laterOf(newest, decodeEntry(value).version)
    gte = keyAfter(last.key)
  }
}

async function isHistoryIntact(engine: Engine, partition: PartitionId): Promise<boolean> {
  try {
    await readHistory(engine, partition, undefined)
    return true
  } catch (error) {
    if (isDamage(error)) return false
    throw error
  }
}
