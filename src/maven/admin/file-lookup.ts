/** The admin method that `aether import` uses to find new files and to compare two servers. */
import type * as z from 'zod/mini'
import { lookUpFiles, type PathDetails } from '../../api-types/import.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type AdminMethod, defineAdminMethod } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import {
  type DownloadStore,
  sortKeyOf,
  type VersionCounts,
} from '../policy/usage/download-store.ts'
import { NO_DOWNLOADS } from '../policy/usage/downloads.ts'
import type { Reader } from '../read/reader.ts'
import type { Repositories } from '../repositories/repository.ts'
import { type PartitionKey, recordKeyOf } from '../store/partition-key.ts'
import { evictedKey, type FileRecord, isQuarantined } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { mayNeedRepair } from '../write/deploy/redeploy-repair.ts'
import { readRemovedImports } from '../write/removal-note.ts'

export type FileLookupParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly reader: Reader
  readonly downloads: DownloadStore
}

type RequestedFile = z.output<typeof lookUpFiles.input>['files'][number]

/**
 * Period after a file's import in which downloads on the source server are ignored, because that
 * server also counts the import's own download. The period allows for clock skew, and Nexus records
 * no further download for twelve hours anyway.
 */
const IMPORT_GRACE_MS = 60 * 60_000

export function fileLookupMethod(parts: () => FileLookupParts): AdminMethod {
  return defineAdminMethod(lookUpFiles, ({ files }) => lookUp(parts(), files))
}

/** Returns each file's checksum and details, and saves the source server's last download times. */
async function lookUp(parts: FileLookupParts, files: readonly RequestedFile[]) {
  const records: (FileRecord | undefined)[] = []
  for (const found of await Promise.all(files.map((file) => readRecord(parts, file)))) {
    if (!found.ok) return found
    records.push(found.value)
  }
  const lastDownloads = files.flatMap(
    (file, index) => lastDownloadOf(parts, file, records[index]) ?? [],
  )
  // Keep only the latest download among the files of each version.
  const ascending = lastDownloads.sort((a, b) => a.counts.lastMs - b.counts.lastMs)
  const latest = new Map(ascending.map((download) => [sortKeyOf(download), download]))
  const unwritten = await parts.downloads.add([...latest.values()])
  if (unwritten.length > 0) {
    return err(
      refusal('unavailable', 'The last download times cannot be saved right now. Try again.'),
    )
  }
  const sha1s = records.map((record) => record?.sums.sha1 ?? null)
  const details = await readAllDetails(parts, files, records)
  if (!details.ok) return details
  return ok({ sha1s, details: details.value, keepsHistory: true })
}

async function readAllDetails(
  { repositories, store, tree }: FileLookupParts,
  files: readonly RequestedFile[],
  records: readonly (FileRecord | undefined)[],
): Promise<Result<PathDetails[], Refusal>> {
  // The removals of an artifact are read once, and shared by all its files.
  const removals = new Map<PartitionKey, ReturnType<typeof readRemovedImports>>()
  const readDetails = async ({ repository, path }: RequestedFile, index: number) => {
    const found = repositories.find(repository)
    if (!found.ok) return ok({})
    const directory = path.endsWith('/') ? path.slice(0, -1) : undefined
    if (directory !== undefined && checkPath(directory).ok) {
      const exists = await tree.has(repository, directory)
      return exists.ok ? ok({ isDirectory: exists.value }) : exists
    }
    const record = records[index]
    const isImportedOrCached = record?.imported !== undefined || record?.origin !== undefined
    if (isImportedOrCached || !checkPath(path).ok) return ok({})
    const { partitionKey } = recordKeyOf(repository, parseLayout(path))
    if (found.value.type === 'proxy') {
      const evicted = await store.artifacts.get(partitionKey, evictedKey(path))
      if (!evicted.ok) return err(storeRefusal(evicted.error))
      if (evicted.value !== undefined) return ok({ removedUpToMs: store.nowMs() })
    }
    const reading = removals.get(partitionKey) ?? readRemovedImports(store, partitionKey)
    removals.set(partitionKey, reading)
    const removed = await reading
    if (!removed.ok) return removed
    const removedUpToMs = removed.value(path)
    return ok(record === undefined ? { removedUpToMs } : { isDeployedHere: true, removedUpToMs })
  }
  const details: PathDetails[] = []
  for (const each of await Promise.all(files.map(readDetails))) {
    if (!each.ok) return each
    details.push(each.value)
  }
  return ok(details)
}

async function readRecord(
  { repositories, store, reader }: FileLookupParts,
  { repository, path }: RequestedFile,
): Promise<Result<FileRecord | undefined, Refusal>> {
  const found = repositories.find(repository)
  if (!found.ok || !checkPath(path).ok) return ok(undefined)
  const layout = parseLayout(path)
  const isLiteralSnapshot = layout.kind === 'artifact' && layout.snapshot?.kind === 'literal'
  if (isLiteralSnapshot && found.value.type === 'hosted') {
    const newest = await reader.file(found.value, layout)
    if (newest.ok) return ok(newest.value.stored.record)
    return newest.error.kind === 'unavailable' ? newest : ok(undefined)
  }
  const place = recordKeyOf(repository, layout)
  const stored = await store.file(place)
  if (!stored.ok) return stored
  const file = stored.value
  // Report a damaged file as missing. The import then uploads it again, which repairs it.
  if (
    file === undefined ||
    isQuarantined(file.record) ||
    (await mayNeedRepair(store, place, file))
  ) {
    return ok(undefined)
  }
  return ok(file.record)
}

function lastDownloadOf(
  { repositories, store }: FileLookupParts,
  { repository, path, downloadedMs = 0 }: RequestedFile,
  record: FileRecord | undefined,
): VersionCounts | undefined {
  const ignoredUntilMs =
    record?.imported === undefined ? 0 : record.imported.timeMs + IMPORT_GRACE_MS
  if (downloadedMs <= ignoredUntilMs || !checkPath(path).ok) return undefined
  const layout = parseLayout(path)
  if (layout.kind !== 'artifact' || !repositories.find(repository).ok) return undefined
  const { artifactDirectory, baseVersion: version } = layout
  const counts = { ...NO_DOWNLOADS, lastMs: Math.min(downloadedMs, store.nowMs()) }
  return { repository, artifactDirectory, version, counts }
}
