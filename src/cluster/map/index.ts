export type { MapEntry } from './export-call.ts'
export { PARTITIONS_MAX, partitionOf } from './partitioning.ts'
export { inspectReplica, salvageOperations } from './replica/index.ts'
export { valuesIn } from './stored-values.ts'
