import type { PartitionId } from '../../../src/base/ids.ts'
import { partitionPrefix, prefixEnd, recordPrefix } from '../../../src/cluster/map/key.ts'
import { beginRemoval, endRemoval, mayRemove } from '../../../src/cluster/map/replica/removal.ts'
import type { PartitionRow } from '../../../src/cluster/partition/index.ts'
import type { EngineTwin } from '../map/replica-node.ts'

type Removal = {
  readonly partition: PartitionId
  readonly retained: number
  readonly isInterrupted?: boolean
}

/** Deletes a node's copy as its host does; with `isInterrupted` the entries stay. */
export function removeCopy(engine: EngineTwin, row: PartitionRow, options: Removal): boolean {
  const { partition, retained, isInterrupted = false } = options
  const scan = (gte: Uint8Array) => engine.scan({ gte, lt: prefixEnd(gte), limit: Infinity })
  const view = (key: Uint8Array) => engine.get(key)
  if (!mayRemove(partition, row.epoch, scan(recordPrefix(partition)), view)) return false
  engine.commit(beginRemoval(partition, row.epoch, retained))
  if (isInterrupted) return true
  engine.commit(scan(partitionPrefix(partition)).map(({ key }) => ({ kind: 'delete', key })))
  engine.commit(endRemoval(partition))
  return true
}
