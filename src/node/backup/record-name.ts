/** Human-readable names for damaged records. */

import { BODY_PREFIX, FILE_SPACE } from '../../base/stored-names.ts'
import type { RecordKey } from '../../cluster/verify/index.ts'

/** Returns `<repository>/<path>` of the file that the record belongs to, if any. */
export function fileOfRecord({ space, partitionKey, sortKey }: RecordKey): string | undefined {
  const path = sortKey.startsWith(BODY_PREFIX) ? sortKey.slice(BODY_PREFIX.length) : sortKey
  if (space !== FILE_SPACE || path.includes(':')) return undefined
  return `${partitionKey.split('/', 1)[0]}/${path}`
}

export function recordName(key: RecordKey): string {
  return fileOfRecord(key) ?? `record ${key.space} ${key.partitionKey} ${key.sortKey}`
}
