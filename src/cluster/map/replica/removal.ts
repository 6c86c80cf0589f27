/**
 * The first and last commit with which a node deletes its copy of a partition that has moved away.
 * The entries are deleted between the two, while the replica is marked as incomplete.
 */
import type { PartitionId } from '../../../base/ids.ts'
import type { EngineEntry, EngineOperation } from '../../../storage/index.ts'
import { recordKey } from '../key.ts'
import { incompleteOperation, readPromise, sealOperation, VERSION_UNKNOWN } from './promise.ts'
import { decodeRecord } from './record.ts'
import type { View } from './view.ts'

/**
 * Reports whether this node has a copy that is obsolete, given a row of `epoch` that excludes this
 * node. A copy from a later epoch is kept, because a node can start with an outdated table.
 */
export function mayRemove(
  partition: PartitionId,
  epoch: number,
  records: readonly EngineEntry[],
  view: View,
): boolean {
  const promise = readPromise(partition, view)
  if (records.length === 0 && promise.completeUpTo === undefined) return false
  const writtenEpochs = records.map(({ value }) => decodeRecord(value).version.epoch)
  return epoch >= Math.max(promise.epoch, ...writtenEpochs)
}

/**
 * Returns the operations that start a removal. They delete the records and mark the replica as
 * incomplete. They also store a promise, which outlasts the removal, so that the empty replica
 * rejects earlier epochs.
 */
export function beginRemoval(
  partition: PartitionId,
  epoch: number,
  retained: number,
): EngineOperation[] {
  const records = Array.from({ length: retained }, (_, slot): EngineOperation => {
    return { kind: 'delete', key: recordKey(partition, slot, retained) }
  })
  return [
    sealOperation(partition, epoch),
    incompleteOperation(partition, VERSION_UNKNOWN),
    ...records,
  ]
}

export function endRemoval(partition: PartitionId): EngineOperation[] {
  return [incompleteOperation(partition, undefined)]
}
