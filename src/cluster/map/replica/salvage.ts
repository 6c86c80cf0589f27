/** Inspects and salvages the replicas of a stopped node, for cluster recovery. */
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { VERSION_NONE } from '../../../base/write-version.ts'
import type { Engine, EngineOperation } from '../../../storage/index.ts'
import { recordKey } from '../key.ts'
import { RECORDS_RETAINED } from './history.ts'
import { NO_REQUEST } from './log.ts'
import { incompleteOperation, readPromise } from './promise.ts'
import { encodeRecord } from './record.ts'
import { readHistory } from './recovery.ts'

export type StoredReplica = {
  /** Whether the replica has no writes. */
  readonly isEmpty: boolean
  /**
   * Whether the replica was catching up when the node stopped. Its entries then reflect different
   * versions, and some may be missing.
   */
  readonly isPartial: boolean
  /** The highest epoch that the replica has promised or written in. */
  readonly epoch: number
}

/** Returns a stored replica's state. Rejects with `data-damaged` if the engine has lost records. */
export async function inspectReplica(
  engine: Engine,
  partition: PartitionId,
): Promise<StoredReplica> {
  const { epoch, completeUpTo } = readPromise(partition, (key) => engine.get(key))
  const history = await readHistory(engine, partition, undefined)
  const last = history.at(-1)?.version ?? VERSION_NONE
  return {
    isEmpty: last.seq === 0,
    isPartial: completeUpTo !== undefined,
    epoch: Math.max(epoch, last.epoch),
  }
}

/**
 * Returns the operations that mark a partial replica as complete in its current state. Its history
 * becomes empty writes that do not start at seq 1, so a new replica fetches all entries instead of
 * replaying the history.
 */
export function salvageOperations(
  partition: PartitionId,
  { epoch }: StoredReplica,
): EngineOperation[] {
  const records = emptyHistory(partition, { epoch: epoch + 1, seq: RECORDS_RETAINED })
  return [...records, incompleteOperation(partition, undefined)]
}

/** Returns the operations that replace all records with empty writes after the given version. */
export function emptyHistory(partition: PartitionId, { epoch, seq }: Version): EngineOperation[] {
  return Array.from({ length: RECORDS_RETAINED }, (_, index): EngineOperation => {
    const version = { epoch, seq: seq + 1 + index }
    const record = { version, requestId: NO_REQUEST, space: '', partitionKey: '', sortKeys: [] }
    const key = recordKey(partition, version.seq, RECORDS_RETAINED)
    return { kind: 'put', key, value: encodeRecord(record) }
  })
}
