/** The repository's part of `aether backup extract`: finds files among a backup's entries. */
import type { Digest } from '../../base/ids.ts'
import { RESOURCE_NAME } from '../../base/names.ts'
import { BODY_PREFIX, FILE_SPACE } from '../../base/stored-names.ts'
import { parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import type { Selector } from '../model/selector.ts'
import { isDirectoryOf, isInGroup } from '../model/version-membership.ts'
import { type PartitionKey, parsePartitionKey } from './partition-key.ts'
import { bodyKey, decodeRecord, isFileKey, isQuarantined } from './record.ts'

type Entry = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
  readonly value: Uint8Array
}

/** The start of a record's key in the trash. It sorts by the time of the deletion. */
const TRASH_PREFIX = /^trash:[^:]*:[^:]*:/

export type BackupFile = {
  readonly repository: string
  readonly path: string
  readonly sha256: Digest
  readonly sizeBytes: number
  readonly timeMs: number
  readonly isCached: boolean
  readonly isInTrash: boolean
  /** The bytes of a small file. Those of any other file are in a blob. */
  readonly body: Uint8Array | undefined
}

/** Reports whether an entry is the record or the body of a selected file, outside any stage. */
export function isEntryOf(selector: Selector, only: string | undefined, entry: Entry): boolean {
  if (entry.space !== FILE_SPACE || !entry.sortKey.includes(selector.path)) return false
  const { repository } = parsePartitionKey(entry.partitionKey as PartitionKey)
  const { sortKey } = entry
  const recordKey = sortKey.startsWith(BODY_PREFIX) ? sortKey.slice(BODY_PREFIX.length) : sortKey
  const path = recordKey.replace(TRASH_PREFIX, '')
  if (!isFileKey(path)) return false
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

/**
 * Returns the files among the entries of one partition key, except quarantined ones. Of a version
 * that was deployed again with other content, it returns only the latest files.
 */
export function filesAmong(entries: readonly Entry[]): readonly BackupFile[] {
  const values = new Map(entries.map(({ sortKey, value }) => [sortKey, value]))
  const byDeletion = Map.groupBy(entries, ({ sortKey }) => TRASH_PREFIX.exec(sortKey)?.[0] ?? '')
  const latestFirst = [...byDeletion.keys()].filter(Boolean).sort().reverse()
  const chosen = new Map<string, BackupFile>()
  const differs = ({ path, sha256 }: BackupFile) => (chosen.get(path)?.sha256 ?? sha256) !== sha256
  for (const prefix of ['', ...latestFirst]) {
    const files = (byDeletion.get(prefix) ?? []).flatMap((entry) => fileOf(entry, prefix, values))
    if (files.some(differs)) continue
    for (const file of files) if (!chosen.has(file.path)) chosen.set(file.path, file)
  }
  return [...chosen.values()]
}

function fileOf(
  { partitionKey, sortKey, value }: Entry,
  trashPrefix: string,
  values: ReadonlyMap<string, Uint8Array>,
): readonly BackupFile[] {
  const path = sortKey.slice(trashPrefix.length)
  const record = isFileKey(path) ? decodeRecord(value) : undefined
  if (record === undefined || isQuarantined(record)) return []
  const { sums, sizeBytes, timeMs, inline, origin } = record
  const { repository } = parsePartitionKey(partitionKey as PartitionKey)
  const body = inline ? values.get(bodyKey(sortKey)) : undefined
  const state = { isCached: !!origin, isInTrash: trashPrefix !== '' }
  return [{ repository, path, sha256: sums.sha256, sizeBytes, timeMs, ...state, body }]
}
