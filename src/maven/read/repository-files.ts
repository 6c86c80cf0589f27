/** Iterates over a repository's files in a fixed order, from any position and in bounded memory. */
import { err, ok, type Result } from '../../base/result.ts'
import { scanPages } from '../../base/scan.ts'
import { type LayoutPath, parseLayout } from '../model/layout.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { type ArtifactKey, partitionKeyOf, recordKeyOf } from '../store/partition-key.ts'
import { isFileKey } from '../store/record.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import type { Stream } from '../store/walk.ts'

export type RepositoryFile = {
  readonly repository: string
  readonly layout: LayoutPath
  readonly stored: StoredFile
}

export type RepositoryFilesParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly policy: DownloadPolicy
}

/** Page size of the scan. It is slightly above the 100 files on a page of Nexus's asset list. */
const SCAN_ENTRIES = 128

/**
 * Yields the unblocked files that are visible in the scope, starting after the path `after`. That
 * file need not exist, so a client can delete the files it has listed without skipping others.
 */
export async function* repositoryFiles(
  parts: RepositoryFilesParts,
  scope: Scope,
  repository: string,
  after?: string,
): Stream<RepositoryFile> {
  const first = after === undefined ? '' : parseLayout(after).artifactDirectory
  const startSegments = first === '' ? [] : first.split('/')
  for await (const found of directoriesFrom(parts.tree, repository, '', startSegments)) {
    if (!found.ok) return yield found
    const key = { repository, artifactDirectory: found.value }
    yield* filesStoredUnder(parts, scope, key, found.value === first ? after : undefined)
  }
}

/**
 * Yields the files that are stored under one artifact directory, or only those of `key.version`.
 */
export async function* filesStoredUnder(
  { store, policy }: Omit<RepositoryFilesParts, 'tree'>,
  scope: Scope,
  key: ArtifactKey & { readonly version?: string },
  after?: string,
): Stream<RepositoryFile> {
  const { repository, artifactDirectory, version } = key
  const seesArtifact = scope.sees(key)
  const seesLooseFiles = scope.seesLooseFiles(key)
  if (!seesArtifact && !seesLooseFiles) return
  const prefix = [artifactDirectory, version].map((name) => (name ? `${name}/` : '')).join('')
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const options = { limit: SCAN_ENTRIES, ...(after !== undefined && { after }) }
  for await (const page of scanPages(store.artifacts, partitionKey, prefix, options)) {
    if (!page.ok) return yield err(storeRefusal(page.error))
    for (const entry of page.value.filter(({ sortKey }) => isFileKey(sortKey))) {
      const layout = parseLayout(entry.sortKey)
      const stored = store.decode(entry)
      const isVisible = layout.kind === 'artifact' ? seesArtifact : seesLooseFiles
      if (!isVisible || !policy.isShown({ repository, layout, record: stored.record })) continue
      yield ok({ repository, layout, stored })
    }
  }
}

/** Returns the stored file at a path, if it is visible in the scope and not blocked. */
export async function readVisibleFile(
  { store, policy }: Omit<RepositoryFilesParts, 'tree'>,
  scope: Scope,
  repository: string,
  layout: LayoutPath,
): Promise<Result<RepositoryFile | undefined, Refusal>> {
  const key = { repository, artifactDirectory: layout.artifactDirectory }
  const isVisible = layout.kind === 'artifact' ? scope.sees(key) : scope.seesLooseFiles(key)
  if (!isVisible) return ok(undefined)
  const found = await store.file(recordKeyOf(repository, layout))
  if (!found.ok) return found
  const stored = found.value
  const isShown = stored && policy.isShown({ repository, layout, record: stored.record })
  return ok(isShown ? { repository, layout, stored } : undefined)
}

/**
 * Yields directories in pre-order. `startSegments` is the path from `directory` to the first
 * directory to yield.
 */
async function* directoriesFrom(
  tree: Tree,
  repository: string,
  directory: string,
  startSegments: readonly string[],
): Stream<string> {
  const [next, ...remaining] = startSegments
  const descend = (name: string, rest: readonly string[]) =>
    directoriesFrom(tree, repository, directory === '' ? name : `${directory}/${name}`, rest)
  if (next === undefined) yield ok(directory)
  else yield* descend(next, remaining)
  for await (const name of tree.directoriesAfter(repository, directory, next)) {
    if (!name.ok) return yield name
    yield* descend(name.value, [])
  }
}
