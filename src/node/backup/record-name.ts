/** Human-readable names for damaged records. */
import type { RecordKey } from '../../cluster/verify/index.ts'

/**
 * Key space of the repository's files. The partition key is `<repository>/<directory>`, and the
 * sort key is the path.
 */
export const FILE_SPACE = 'artifacts'

/**
 * Sort key prefix for the content of a small file. Other keys with a colon do not belong to files.
 */
export const BODY_PREFIX = 'body:'

/** Returns `<repository>/<path>` of the file that the record belongs to, if any. */
export function fileOfRecord({ space, partitionKey, sortKey }: RecordKey): string | undefined {
  const path = sortKey.startsWith(BODY_PREFIX) ? sortKey.slice(BODY_PREFIX.length) : sortKey
  if (space !== FILE_SPACE || path.includes(':')) return undefined
  return `${partitionKey.split('/', 1)[0]}/${path}`
}

export function recordName(key: RecordKey): string {
  return fileOfRecord(key) ?? `record ${key.space} ${key.partitionKey} ${key.sortKey}`
}
