/**
 * The replica's interface to the rest of the map: its state machine, inputs and effects, and
 * functions that read its records.
 */
export { BOUNDS } from './bound.ts'
export type {
  ClientReply,
  Forgotten,
  Maintenance,
  MapRead,
  MapWrite,
  NotServing,
  Placement,
  ReplicaEffect,
  ReplicaInput,
  Role,
  Witness,
} from './effect.ts'
export { readsBeforeChanging, WHOLE_PARTITION } from './effect.ts'
export { RECORDS_RETAINED } from './history.ts'
export { planHistoryRepair } from './history-repair.ts'
export type { Run } from './log.ts'
export {
  type Append,
  type Appended,
  type AppendedWrite,
  type FetchRequest,
  isFetchRequest,
  isForDisk,
  isPage,
  type RecordPage,
  type ReplicaMessage,
} from './message.ts'
export {
  compareRanges,
  coveredBy,
  type Difference,
  differencesOf,
  type EntrySummary,
  endOfScan,
  entriesIn,
  hashRanges,
  type KeyWindow,
  RANGE_HASH_BYTES,
  type RangeDifferences,
  type RangeHashes,
  takeBatch,
  windowOf,
  windowScan,
} from './range-hash.ts'
export { decodeRecord, findRecord } from './record.ts'
export { upgradeRecords } from './record-upgrade.ts'
export { dropHistory, readHistory } from './recovery.ts'
export { beginRemoval, endRemoval, mayRemove } from './removal.ts'
export type { RepairData, RepairRequest } from './repair.ts'
export { Replica } from './replica.ts'
export { inspectReplica, salvageOperations } from './salvage.ts'
export { readOrEmpty } from './view.ts'
