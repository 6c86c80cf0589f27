import type { Condition, MapOperation } from '../../base/port.ts'
import type { Source } from './content.ts'
import type { RecordKey } from './partition-key.ts'
import { bodyKey, encodeRecord, type FileRecord } from './record.ts'
import type { StoredFile } from './store.ts'

/**
 * Returns the operations that write a record and its inline body. They fail if the stored record is
 * not `existing`.
 */
export function recordOperations(
  place: RecordKey,
  record: FileRecord,
  source: Source,
  existing: StoredFile | undefined,
): MapOperation[] {
  const { path } = place
  const condition: Condition = existing?.version ?? 'absent'
  const operations: MapOperation[] = [
    { kind: 'put', sortKey: path, value: encodeRecord(record), condition },
  ]
  if (source.kind === 'inline') {
    operations.push({ kind: 'put', sortKey: bodyKey(path), value: source.bytes })
  } else if (existing?.record.inline) {
    operations.push({ kind: 'delete', sortKey: bodyKey(path) })
  }
  return operations
}
