/** Determines which directories of a repository contain files. */

import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { decodeRecord, type FileRecord, isFileKey, isQuarantined } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { type Member, membersOf, type Repository } from './repository.ts'

type DirectoryParts = { readonly store: ArtifactStore; readonly tree: Tree }

/** A file in a listing. `path` is relative to the listed directory. */
export type FileBelow = { readonly path: string; readonly record: FileRecord }

/**
 * Maximum number of directories that are searched for a file. At the limit the directory is assumed
 * to contain files, which is harmless.
 */
const LOOKUPS_MAX = 100

/** Reports whether the path is a directory that contains files. */
export async function isDirectory(
  parts: DirectoryParts,
  repository: Repository,
  path: string,
): Promise<Result<boolean, Refusal>> {
  for (const member of membersOf(repository)) {
    // A version's files are stored under its artifact, which is the parent directory.
    const stored = await readFilesBelow(parts.store, member, parentOf(path), path)
    if (!stored.ok) return stored
    if (stored.value.length > 0) return ok(true)
    const hasFiles = await containsFiles(parts, member, path)
    if (!hasFiles.ok || hasFiles.value) return hasFiles
  }
  return ok(false)
}

/** Returns the readable files below `directory` that are stored under `artifactDirectory`. */
export async function readFilesBelow(
  store: ArtifactStore,
  member: Member,
  artifactDirectory: string,
  directory: string,
): Promise<Result<readonly FileBelow[], Refusal>> {
  const prefix = directory === '' ? '' : `${directory}/`
  const scanned = await store.scan(
    partitionKeyOf(member.name, artifactDirectory),
    prefix,
    ({ sortKey, value }) => {
      if (!isFileKey(sortKey)) return []
      const record = decodeRecord(value)
      if (isQuarantined(record)) return []
      return [{ path: sortKey.slice(prefix.length), record }]
    },
  )
  return scanned.ok ? ok(scanned.value.entries.flat()) : scanned
}

/**
 * Reports whether a directory contains a file at any depth, or is too large to tell within
 * `LOOKUPS_MAX`. The tree alone cannot show this, because directories remain in it after their
 * files are deleted.
 */
export async function containsFiles(
  { store, tree }: DirectoryParts,
  member: Member,
  directory: string,
): Promise<Result<boolean, Refusal>> {
  const pending = [directory]
  for (let lookups = 0; lookups < LOOKUPS_MAX; lookups++) {
    const path = pending.pop()
    if (path === undefined) return ok(false)
    const page = await store.artifacts.scan(partitionKeyOf(member.name, path), `${path}/`, {
      limit: 1,
    })
    if (!page.ok) return err(storeRefusal(page.error))
    if (page.value.entries.length > 0) return ok(true)
    const below = await tree.directories(member.name, path, LOOKUPS_MAX)
    if (!below.ok) return below
    pending.push(...below.value.map((name) => under(path, name)))
  }
  return ok(true)
}

export function under(directory: string, name: string): string {
  return directory === '' ? name : `${directory}/${name}`
}
