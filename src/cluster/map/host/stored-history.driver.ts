import { isDamage } from '../../../base/fault.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import type { Engine } from '../../../storage/index.ts'
import type { ReplicaHostOptions } from '../host-options.ts'
import { recordKey } from '../key.ts'
import { consistencyOf, rowNumberOf } from '../partitioning.ts'
import {
  dropHistory,
  findRecord,
  RECORDS_RETAINED,
  readHistory,
  readOrEmpty,
} from '../replica/index.ts'

/**
 * The history with which a replica opens. When it has lost writes, it is dropped so that the
 * replica catches up from the others; the only replica of a partition rejects with `data-damaged`.
 */
export async function openHistory(
  { engine, cluster, damaged }: ReplicaHostOptions,
  partition: PartitionId,
  mark: Version | undefined,
): ReturnType<typeof readHistory> {
  try {
    return await readHistory(engine, partition, mark)
  } catch (fault) {
    const row = cluster?.directory.row(rowNumberOf(partition))
    if (!isDamage(fault) || cluster === undefined || row?.replicas.length === 1) throw fault
    const committed = await engine.commit(await dropHistory(engine, partition, mark))
    if (!committed.ok) throw fault
    damaged?.(partition, fault.message)
    return []
  }
}

/** Whether the engine has the record of this write, intact. */
export function hasRecord(engine: Engine, partition: PartitionId, version: Version): boolean {
  const view = (key: Uint8Array) => readOrEmpty((key) => engine.get(key), key)
  return findRecord(view, partition, version, RECORDS_RETAINED) !== undefined
}

/** Few eventual partitions are ever used, and opening one would make its primary write to it. */
export function isUnused(engine: Engine, partition: PartitionId): boolean {
  if (consistencyOf(partition) === 'strong') return false
  // The first write's record is only ever replaced by a later one.
  return (
    readOrEmpty((key) => engine.get(key), recordKey(partition, 1, RECORDS_RETAINED)) === undefined
  )
}
