/** Lets the only replica of a partition serve again after its engine has lost data. */
import { hex } from '../../../base/bytes.ts'
import { isDamage } from '../../../base/fault.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { compareWriteVersions, VERSION_NONE } from '../../../base/write-version.ts'
import type { Engine, EngineOperation } from '../../../storage/index.ts'
import { decodeEntry } from '../entry.ts'
import { keyAfter, partitionRange, prefixEnd, recordPrefix } from '../key.ts'
import { RECORDS_RETAINED } from './history.ts'
import { decodeRecord, keysOf } from './record.ts'
import { readHistory } from './recovery.ts'
import { emptyHistory } from './salvage.ts'

export type HistoryRepair = {
  /** The commit after which the history is complete; empty if it is. */
  readonly operations: readonly EngineOperation[]
  /** Entries that a retained record names, and that are absent. */
  readonly lostKeys: readonly Uint8Array[]
  /** Such entries that have an earlier value. */
  readonly outdatedKeys: readonly Uint8Array[]
  /** The last acknowledged writes, of which neither a record nor an entry is left. */
  readonly lostWrites: number
}

/** The mark lags by a second, so more versions may have been given out. None is used again. */
const SEQ_GAP = 1_000_000

const STEP_ENTRIES = 64

/** `mark`: a version known to have been durable. */
export async function repairHistory(
  engine: Engine,
  partition: PartitionId,
  mark: Version = VERSION_NONE,
): Promise<HistoryRepair> {
  const prefix = recordPrefix(partition)
  const stored = await engine.scan({ gte: prefix, lt: prefixEnd(prefix), limit: RECORDS_RETAINED })
  const records = stored
    .map(({ value }) => ({ ...decodeRecord(value), keys: keysOf(partition, value) }))
    .sort((a, b) => compareWriteVersions(a.version, b.version))
  const recorded = records.at(-1)?.version ?? VERSION_NONE
  const left = later(recorded, await newestEntry(engine, partition))
  const { epoch, seq } = later(left, mark)
  const isComplete = seq === recorded.seq && (await isProvable(engine, partition))
  const written = new Map<string, { key: Uint8Array; version: Version }>()
  for (const { keys, version, purged } of records) {
    for (const key of keys) {
      if (purged === undefined) written.set(hex(key), { key, version })
      else written.delete(hex(key))
    }
  }
  const lostKeys: Uint8Array[] = []
  const outdatedKeys: Uint8Array[] = []
  for (const { key, version } of written.values()) {
    const found = engine.get(key)
    if (found === undefined) lostKeys.push(key)
    else if (compareWriteVersions(decodeEntry(found).version, version) < 0) outdatedKeys.push(key)
  }
  return {
    operations: isComplete ? [] : emptyHistory(partition, { epoch, seq: seq + SEQ_GAP }),
    lostKeys,
    outdatedKeys,
    lostWrites: seq - left.seq,
  }
}

async function newestEntry(engine: Engine, partition: PartitionId): Promise<Version> {
  const { start, end } = partitionRange(partition)
  let newest = VERSION_NONE
  for (let gte = start; ; ) {
    const entries = await engine.scan({ gte, lt: end, limit: STEP_ENTRIES })
    const last = entries.at(-1)
    if (last === undefined) return newest
    for (const { value } of entries) newest = later(newest, decodeEntry(value).version)
    gte = keyAfter(last.key)
  }
}

async function isProvable(engine: Engine, partition: PartitionId): Promise<boolean> {
  try {
    await readHistory(engine, partition, undefined)
    return true
  } catch (error) {
    if (isDamage(error)) return false
    throw error
  }
}

function later(a: Version, b: Version): Version {
  return compareWriteVersions(a, b) >= 0 ? a : b
}
