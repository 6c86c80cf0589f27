export type { ExportPage, ExportQuery, MapEntry } from './export-call.ts'
export { tryParseEntryKey } from './key.ts'
export { PARTITIONS_MAX, partitionOf } from './partitioning.ts'
export {
  inspectReplica,
  planHistoryRepair,
  salvageOperations,
  upgradeRecords,
} from './replica/index.ts'
export { entriesIn, entryKeyOf, type StoredEntry, storedValue } from './stored-values.ts'
