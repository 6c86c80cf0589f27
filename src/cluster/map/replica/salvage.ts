/** What a stopped node has of a partition, for the recovery of its cluster. */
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
  /** The replica has never had a write. */
  readonly isEmpty: boolean
  /**
   * The replica was catching up when the node stopped: its entries are of different states, some
   * absent.
   */
  readonly isPartial: boolean
  /** The highest epoch that it has promised or written in. */
  readonly epoch: number
}

/** Rejects with `data-damaged` when the engine has lost some of its records. */
export async function inspectReplica(
  engine: Engine,
  partition: PartitionId,
): Promise<StoredReplica> {
  const { epoch, had } = readPromise(partition, (key) => engine.get(key))
  const last = (await readHistory(engine, partition, undefined)).at(-1)?.version ?? VERSION_NONE
  return {
    isEmpty: last.seq === 0,
    isPartial: had !== undefined,
    epoch: Math.max(epoch, last.epoch),
  }
}

/**
 * The commit that declares a partial replica complete as it is. Its history becomes empty writes
 * that do not begin at 1, so a new replica fetches all entries instead of replaying the history.
 */
export function salvageOperations(
  partition: PartitionId,
  { epoch }: StoredReplica,
): EngineOperation[] {
  const records = emptyHistory(partition, { epoch: epoch + 1, seq: RECORDS_RETAINED })
  return [...records, incompleteOperation(partition, undefined)]
}

/** Replaces all records by writes of nothing, which follow the version. */
export function emptyHistory(partition: PartitionId, { epoch, seq }: Version): EngineOperation[] {
  return Array.from({ length: RECORDS_RETAINED }, (_, index): EngineOperation => {
    const version = { epoch, seq: seq + 1 + index }
    const record = { version, requestId: NO_REQUEST, space: '', partitionKey: '', sortKeys: [] }
    const key = recordKey(partition, version.seq, RECORDS_RETAINED)
    return { kind: 'put', key, value: encodeRecord(record) }
  })
}
