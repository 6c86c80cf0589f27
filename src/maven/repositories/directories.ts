/** Which directories of a repository have files. */

import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { decodeRecord, type FileRecord, isQuarantined } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { type Member, membersOf, type Repository } from './repository.ts'

type Parts = { readonly store: ArtifactStore; readonly tree: Tree }

/** `path` is relative to the listed directory. */
export type FileBelow = { readonly path: string; readonly record: FileRecord }

/**
 * The most directories to search for a file below one. After that it is listed without knowing,
 * which does no harm.
 */
const LOOKUPS_MAX = 100

/** Whether the path is a directory with files. */
export async function isDirectory(
  parts: Parts,
  repository: Repository,
  path: string,
): Promise<Result<boolean, Refusal>> {
  for (const member of membersOf(repository)) {
    // A version's files are kept with the artifact above it.
    const stored = await storedBelow(parts.store, member, parentOf(path), path)
    if (!stored.ok) return stored
    if (stored.value.length > 0) return ok(true)
    const leads = await leadsSomewhere(parts, member, path)
    if (!leads.ok || leads.value) return leads
  }
  return ok(false)
}

/** The readable files below `directory` that are kept with `artifactDirectory`. */
export async function storedBelow(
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
      // Only keys without a colon are files.
      const record = sortKey.includes(':') ? undefined : decodeRecord(value)
      if (record === undefined || isQuarantined(record)) return []
      return [{ path: sortKey.slice(prefix.length), record }]
    },
  )
  return scanned.ok ? ok(scanned.value.entries.flat()) : scanned
}

/**
 * Whether there is a file at any depth: directories stay in the tree when all that was below them
 * is deleted.
 */
export async function leadsSomewhere(
  { store, tree }: Parts,
  member: Member,
  directory: string,
): Promise<Result<boolean, Refusal>> {
  const left = [directory]
  for (let lookups = 0; lookups < LOOKUPS_MAX; lookups++) {
    const path = left.pop()
    if (path === undefined) return ok(false)
    const page = await store.artifacts.scan(partitionKeyOf(member.name, path), `${path}/`, {
      limit: 1,
    })
    if (!page.ok) return err(storeRefusal(page.error))
    if (page.value.entries.length > 0) return ok(true)
    const below = await tree.directories(member.name, path, LOOKUPS_MAX)
    if (!below.ok) return below
    left.push(...below.value.map((name) => under(path, name)))
  }
  return ok(true)
}

export function under(directory: string, name: string): string {
  return directory === '' ? name : `${directory}/${name}`
}
