/** The replica as the rest of the map uses it: its steps, their inputs and effects, and the reading of its records. */
export type {
  Answer,
  Forgotten,
  MapRead,
  MapWrite,
  NotServing,
  Placement,
  ReplicaEffect,
  ReplicaInput,
  Role,
} from './effect.ts'
export { isQuestion, WHOLE_PARTITION } from './effect.ts'
export { RECORDS_RETAINED } from './history.ts'
export type { Run } from './log.ts'
export {
  type Append,
  type Appended,
  type AppendedWrite,
  isForDisk,
  type Pull,
  type RecordPage,
  type ReplicaMessage,
} from './message.ts'
export { decodeRecord, findRecord } from './record.ts'
export { upgradeRecords } from './record-upgrade.ts'
export { readHistory } from './recovery.ts'
export { Replica } from './replica.ts'
export { inspectReplica, salvageOperations } from './salvage.ts'
