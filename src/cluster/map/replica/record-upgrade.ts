/**
 * Upgrades records from format 1, in which each record had its own key.
 *
 *     02 partition epoch seq → format 1, then the fields that follow the version in format 2
 */
import { assert } from '../../../base/assert.ts'
import { BinaryReader, encodeBinary } from '../../../base/binary.ts'
import { AetherError } from '../../../base/fault.ts'
import type { PartitionId } from '../../../base/ids.ts'
import { readVersion, writeVersion } from '../../../base/write-version.ts'
import type { Engine, EngineEntry, EngineOperation } from '../../../storage/index.ts'
import { recordKey } from '../key.ts'
import { RECORDS_RETAINED } from './history.ts'
import { RECORD_FORMAT } from './record.ts'

/**
 * Moves the records of an older Aether to their new keys. Nothing else may use the engine in the
 * meantime. After a crash, the next call continues the upgrade. Rejects with `no-space` if the disk
 * is full.
 */
export async function upgradeRecords(engine: Engine): Promise<void> {
  const range = {
    gte: Uint8Array.of(OLD_RECORD),
    lt: Uint8Array.of(OLD_RECORD + 1),
    limit: BATCH_RECORDS,
  }
  for (;;) {
    const found = await engine.scan(range)
    if (found.length === 0) return
    // Records are in version order, so if two map to the same new key, the later record wins.
    const committed = await engine.commit(found.flatMap(upgradeOperations))
    if (committed.ok) continue
    throw new AetherError(
      'no-space',
      'not enough disk space to convert records from an older version',
      'free up disk space and start this node again',
    )
  }
}

function upgradeOperations({ key, value }: EngineEntry): readonly EngineOperation[] {
  const reader = new BinaryReader(key.subarray(1))
  const partition = reader.uint16() as PartitionId
  const version = readVersion(reader)
  assert(
    value[0] === OLD_FORMAT,
    'cannot upgrade a record: the key is in the old format, but the value is not',
  )
  const record = encodeBinary((writer) =>
    writeVersion(writer.uint8(RECORD_FORMAT), version).bytes(value.subarray(1)),
  )
  return [
    { kind: 'delete', key },
    { kind: 'put', key: recordKey(partition, version.seq, RECORDS_RETAINED), value: record },
  ]
}

const OLD_RECORD = 0x02
const OLD_FORMAT = 1

/** Records per commit, which covers a few partitions. */
const BATCH_RECORDS = 500
