export type { MapEntry } from './export-call.ts'
export { PARTITIONS_MAX, partitionOf } from './partitioning.ts'
