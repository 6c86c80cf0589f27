/**
 * The commits with which a node deletes its copy of a partition that has moved away. Between the
 * first and the last it deletes the entries; meanwhile the replica is marked as incomplete.
 */
import type { PartitionId } from '../../../base/ids.ts'
import type { EngineEntry, EngineOperation } from '../../../storage/index.ts'
import { recordKey } from '../key.ts'
import { HAD_UNKNOWN, incompleteOperation, readPromise, sealOperation } from './promise.ts'
import { decodeRecord } from './record.ts'
import type { View } from './view.ts'

/**
 * Whether there is a copy, with these records, that a row of `epoch` without this node has made
 * obsolete. A copy of a later epoch stays: a node may start with an older table than it once had.
 */
export function mayRemove(
  partition: PartitionId,
  epoch: number,
  records: readonly EngineEntry[],
  view: View,
): boolean {
  const promise = readPromise(partition, view)
  if (records.length === 0 && promise.had === undefined) return false
  const written = records.map(({ value }) => decodeRecord(value).version.epoch)
  return epoch >= Math.max(promise.epoch, ...written)
}

/** The promise stays for good, so that the empty replica cannot vote in an earlier row. */
export function beginRemoval(
  partition: PartitionId,
  epoch: number,
  retained: number,
): EngineOperation[] {
  const records = Array.from({ length: retained }, (_, seq): EngineOperation => {
    return { kind: 'delete', key: recordKey(partition, seq, retained) }
  })
  return [sealOperation(partition, epoch), incompleteOperation(partition, HAD_UNKNOWN), ...records]
}

export function endRemoval(partition: PartitionId): EngineOperation[] {
  return [incompleteOperation(partition, undefined)]
}
