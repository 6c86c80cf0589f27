export {
  type BatchHeader,
  batchHeader,
  setBaseOffset,
  splitBatches,
} from './batch-header.ts'
export { type BatchRefusal, type BatchRules, validateBatch } from './batch-validation.ts'
export { partitionOfKey } from './partitioner.ts'
export { ProducerTable } from './producer-table.ts'
export {
  decodeRecords,
  encodeBatch,
  filterBatch,
  type NewRecord,
  type StoredRecord,
} from './record-batch.ts'
export { MalformedError, WireReader } from './wire-reader.ts'
export { WireWriter } from './wire-writer.ts'
