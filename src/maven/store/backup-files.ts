/** The repository's part of `aether backup extract`: finds files among a backup's entries. */
import type { Digest } from '../../base/ids.ts'
import { RESOURCE_NAME } from '../../base/names.ts'
import { FILE_SPACE } from '../../base/stored-names.ts'
import { parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import type { Selector } from '../model/selector.ts'
import { isDirectoryOf, isInGroup } from '../model/version-membership.ts'
import { type PartitionKey, parsePartitionKey } from './partition-key.ts'
import { bodyKey, decodeRecord, isFileKey, isQuarantined } from './record.ts'
import { fileOfEntry } from './salvage.ts'

type Entry = Parameters<typeof fileOfEntry>[0] & { readonly value: Uint8Array }

export type BackupFile = {
  readonly repository: string
  readonly path: string
  readonly sha256: Digest
  readonly sizeBytes: number
  readonly timeMs: number
  readonly isCached: boolean
  /** The bytes of a small file. Those of any other file are in a blob. */
  readonly body: Uint8Array | undefined
}

/** Reports whether an entry is the record or the body of a selected file, outside any stage. */
export function isEntryOf(selector: Selector, only: string | undefined, entry: Entry): boolean {
  if (entry.space !== FILE_SPACE || !entry.sortKey.includes(selector.path)) return false
  const { repository } = parsePartitionKey(entry.partitionKey as PartitionKey)
  const path = fileOfEntry(entry)?.slice(repository.length + 1) ?? ''
  // Both names become parts of a local path.
  if (!RESOURCE_NAME.test(repository) || !checkPath(path).ok) return false
  if (repository !== (only ?? repository) || !`${path}/`.startsWith(`${selector.path}/`))
    return false
  const layout = parseLayout(path)
  const { artifactDirectory } = layout
  const version = layout.kind === 'artifact' ? layout.baseVersion : undefined
  if (layout.kind === 'metadata') return false
  if (selector.kind === 'artifact') {
    if (version === undefined) return isDirectoryOf(selector, artifactDirectory)
    return artifactDirectory === selector.artifactDirectory
  }
  return selector.kind === 'path' || isInGroup(selector.path, { artifactDirectory, version })
}

/** Returns the files among the entries of one partition key, except quarantined ones. */
export function filesAmong(entries: readonly Entry[]): readonly BackupFile[] {
  const values = new Map(entries.map(({ sortKey, value }) => [sortKey, value]))
  return entries.flatMap(({ partitionKey, sortKey: path, value }) => {
    const record = isFileKey(path) ? decodeRecord(value) : undefined
    if (record === undefined || isQuarantined(record)) return []
    const { sums, sizeBytes, timeMs, inline, origin } = record
    const { repository } = parsePartitionKey(partitionKey as PartitionKey)
    const body = inline ? values.get(bodyKey(path)) : undefined
    return { repository, path, sha256: sums.sha256, sizeBytes, timeMs, isCached: !!origin, body }
  })
}
