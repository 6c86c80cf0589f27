export type { ExportPage, ExportQuery, MapEntry } from './export-call.ts'
export { PARTITIONS_MAX, partitionOf } from './partitioning.ts'
export { inspectReplica, salvageOperations } from './replica/index.ts'
export { entriesIn, type StoredEntry } from './stored-values.ts'
