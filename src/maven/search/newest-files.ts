/**
 * Reads a version's files, but skips the old builds of a long SNAPSHOT: a SNAPSHOT with so many
 * files that its index entry names the newest files.
 */
import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import { sbtSuffixOf } from '../model/version-membership.ts'
import { filesOf, newestFirst, readVersion, type VersionFile } from '../read/stored-versions.ts'
import { type ArtifactKey, partitionKeyOf } from '../store/partition-key.ts'
import { isFileKey, isQuarantined } from '../store/record.ts'
import type { ArtifactStore, Entry } from '../store/store.ts'
import { bucketOf, versionKey } from './index-store.ts'
import { decodeSummary, type VersionSummary } from './version-entry.ts'

type Parts = { readonly store: ArtifactStore; readonly space: MapSpace }

/** The indexed state of a long SNAPSHOT, and records that include its newest files. */
type LongSnapshot = { readonly summary: VersionSummary; readonly entries: readonly Entry[] }

/**
 * Reads a version's files, or for a long SNAPSHOT a subset that includes the newest file of each
 * classifier and extension.
 */
export async function readNewestFiles(
  parts: Parts,
  key: ArtifactKey,
  version: string,
): Promise<Result<readonly VersionFile[], Refusal>> {
  const long = await readLongSnapshot(parts, key, version)
  if (!long.ok) return long
  return long.value === undefined
    ? readVersion(parts.store, key, version)
    : ok(filesOf(parts.store, key, long.value.entries))
}

/**
 * Reads the newest indexed files of a long SNAPSHOT, and all later builds, which may not be indexed
 * yet. Returns undefined if the caller must read the whole version instead.
 */
export async function readLongSnapshot(
  { store, space }: Parts,
  key: ArtifactKey,
  version: string,
): Promise<Result<LongSnapshot | undefined, Refusal>> {
  const { repository, artifactDirectory } = key
  if (!isSnapshot(version) || sbtSuffixOf(artifactDirectory) !== undefined) return ok(undefined)
  const stored = await space.get(bucketOf(artifactDirectory), versionKey(key, version))
  if (!stored.ok) return err(storeRefusal(stored.error))
  const summary = stored.value && decodeSummary(stored.value.value)
  if (summary?.newest === undefined) return ok(undefined)
  const indexed = await readRecords(store, key, version, summary.newest)
  if (!indexed.ok) return indexed
  const [newest] = newestFirst(filesOf(store, key, indexed.value))
  if (newest === undefined || indexed.value.length < summary.newest.length) return ok(undefined)
  const directory = `${artifactDirectory}/${version}/`
  const after = `${directory}${newest.layout.coordinates.artifactId}-${newest.layout.fileVersion}`
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const later = await store.artifacts.scan(partitionKey, directory, { after })
  if (!later.ok) return err(storeRefusal(later.error))
  if (later.value.next !== undefined) return ok(undefined)
  const entries = [
    ...indexed.value.filter(({ sortKey }) => sortKey <= after),
    ...later.value.entries.filter(({ sortKey }) => isFileKey(sortKey)),
  ]
  return ok({ summary, entries })
}

/** Reads the records of a version's files in key order, omitting missing and quarantined files. */
export async function readRecords(
  store: ArtifactStore,
  { repository, artifactDirectory }: ArtifactKey,
  version: string,
  names: Iterable<string>,
): Promise<Result<Entry[], Refusal>> {
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const entries: Entry[] = []
  for (const name of [...names].sort(compareText)) {
    const sortKey = `${artifactDirectory}/${version}/${name}`
    const found = await store.artifacts.get(partitionKey, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    const entry = found.value && { sortKey, value: found.value.value, version: found.value.version }
    if (entry !== undefined && !isQuarantined(store.decode(entry).record)) entries.push(entry)
  }
  return ok(entries)
}
