/**
 * Upgrades records from before format 2, when each had a key of its own.
 *
 *     02 partition epoch seq → format 1, then what follows the version in format 2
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
 * Moves the records of an older Aether in this engine to their new keys; nothing else may use the
 * engine meanwhile. The next call continues after a crash. Rejects with `no-space` when the disk is
 * full.
 */
export async function upgradeRecords(engine: Engine): Promise<void> {
  const range = { gte: Uint8Array.of(OLD_RECORD), lt: Uint8Array.of(OLD_RECORD + 1), limit: STEP }
  for (;;) {
    const found = await engine.scan(range)
    if (found.length === 0) return
    // In the order of their versions, so that the later one of two with the same key stays.
    const committed = await engine.commit(found.flatMap(upgraded))
    if (committed.ok) continue
    throw new AetherError(
      'no-space',
      'not enough disk space to convert records from an older version',
      'free up disk space and start this node again',
    )
  }
}

function upgraded({ key, value }: EngineEntry): readonly EngineOperation[] {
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

/** A few partitions. */
const STEP = 500
