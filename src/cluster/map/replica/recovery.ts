import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import type { Engine, EngineOperation } from '../../../storage/index.ts'
import { isDamagedValue } from '../entry.ts'
import { prefixEnd, recordPrefix } from '../key.ts'
import { RECORDS_RETAINED, type RetainedRecord, recoverHistory } from './history.ts'
import {
  incompleteOperation,
  promiseKeys,
  readPromise,
  sealOperation,
  VERSION_UNKNOWN,
} from './promise.ts'
import { decodeRecord } from './record.ts'

/**
 * Reads a partition's history from the engine. Rejects with `data-damaged` if writes are missing.
 * `mark` is a version known to have been durable.
 */
export async function readHistory(
  engine: Engine,
  partition: PartitionId,
  mark: Version | undefined,
): Promise<RetainedRecord[]> {
  const prefix = recordPrefix(partition)
  const range = { gte: prefix, lt: prefixEnd(prefix), limit: RECORDS_RETAINED }
  const [records] = await Promise.all([engine.scan(range), engine.prefetch(promiseKeys(partition))])
  const promise = readPromise(partition, (key) => engine.get(key))
  const options = { isComplete: promise.completeUpTo === undefined, promised: promise.epoch }
  return recoverHistory(partition, records, mark, options)
}

/**
 * Returns the operations that drop a damaged history, so that the replica resyncs from the other
 * replicas. The replica keeps its entries and its promise, and is treated like a replica on a
 * replaced disk until it has caught up. Rejects with `data-damaged` if the promise is damaged.
 */
export async function dropHistory(
  engine: Engine,
  partition: PartitionId,
  mark: Version | undefined,
): Promise<EngineOperation[]> {
  const prefix = recordPrefix(partition)
  // There are only `RECORDS_RETAINED` valid keys. The higher limit also covers damaged keys.
  const range = { gte: prefix, lt: prefixEnd(prefix), limit: 2 * RECORDS_RETAINED }
  const records = await engine.scan({ ...range, includesDamaged: true })
  const promise = readPromise(partition, (key) => engine.get(key))
  const writtenEpochs = records
    .filter(({ value }) => !isDamagedValue(value))
    .map(({ value }) => decodeRecord(value).version.epoch)
  const epoch = Math.max(promise.epoch, mark?.epoch ?? 0, ...writtenEpochs)
  return [
    sealOperation(partition, epoch),
    incompleteOperation(partition, VERSION_UNKNOWN),
    ...records.map(({ key }) => ({ kind: 'delete' as const, key })),
  ]
}
