/** How damaged records are named to people. */
import type { RecordKey } from '../../cluster/verify/index.ts'

/** Where the repository keeps its files: by `<repository>/<directory>`, then by their paths. */
export const FILE_SPACE = 'artifacts'

/** Before the path in the key of a small file's bytes. Other keys with a colon are no files. */
const BODY = 'body:'

/** `<repository>/<path>` of the file that the record is a part of, if any. */
export function fileOfRecord({ space, partitionKey, sortKey }: RecordKey): string | undefined {
  const path = sortKey.startsWith(BODY) ? sortKey.slice(BODY.length) : sortKey
  if (space !== FILE_SPACE || path.includes(':')) return undefined
  return `${partitionKey.split('/', 1)[0]}/${path}`
}

export function recordName(key: RecordKey): string {
  return fileOfRecord(key) ?? `record ${key.space} ${key.partitionKey} ${key.sortKey}`
}
