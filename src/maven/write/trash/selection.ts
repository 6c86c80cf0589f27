/** Finds the files that a selector covers, for a delete, its preview and its checks. */

import type { Plan } from '../../../base/plan.ts'
import { ok, type Result } from '../../../base/result.ts'
import { parseLayout } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import { type PathSelector, parentOf, type Selector } from '../../model/selector.ts'
import { isInGroup, versionsAt } from '../../model/version-membership.ts'
import { readEntries } from '../../store/entry-move.ts'
import { type ArtifactKey, partitionKeyOf } from '../../store/partition-key.ts'
import { decodeRecord } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import {
  firstOf,
  looseFilesOf,
  type Stream,
  streamVersions,
  type VersionFiles,
  walkDirectories,
} from '../../store/walk.ts'
import { streamWholeVersions, type VersionSources } from '../../store/whole-versions.ts'

/** The files of a version or outside Maven's layout. `isOneFile` is set if a path names that file. */
export type SelectedFiles = VersionFiles & {
  readonly artifactDirectory: string
  readonly isOneFile?: true
}

/** Identifies a file by its content, since its record also changes when it is used. */
export function admitFile(plan: Plan | undefined, { sortKey, value }: Entry): boolean {
  return plan?.admit(sortKey, decodeRecord(value).sums.sha256) ?? true
}

/** Yields all files that a delete of the selector removes. */
export async function* streamSelection(
  parts: VersionSources,
  repository: string,
  selector: Selector,
): Stream<SelectedFiles> {
  if (selector.kind === 'artifact') {
    const { artifactDirectory, version } = selector
    const versions = streamSelectedFiles(parts, { repository, artifactDirectory }, version)
    return yield* withDirectory({ artifactDirectory, versions })
  }
  if (selector.kind === 'path') {
    const { artifactDirectory } = parseLayout(selector.path)
    const partitionKey = partitionKeyOf(repository, artifactDirectory)
    const file = await readEntries(parts.store, partitionKey, [selector.path])
    if (!file.ok) return yield file
    if (file.value.length > 0)
      return yield ok({ artifactDirectory, version: undefined, files: file.value, isOneFile: true })
  }
  for await (const directory of streamSelectedDirectories(parts, repository, selector)) {
    if (!directory.ok) return yield directory
    yield* withDirectory(directory.value)
  }
}

type SelectedDirectory = {
  readonly artifactDirectory: string
  readonly versions: Stream<VersionFiles>
}

async function* withDirectory({
  artifactDirectory,
  versions,
}: SelectedDirectory): Stream<SelectedFiles> {
  for await (const found of versions)
    yield found.ok ? ok({ ...found.value, artifactDirectory }) : found
}

/** Yields the directories of a group or below a path, each with its selected versions. */
export async function* streamSelectedDirectories(
  { store, tree }: VersionSources,
  repository: string,
  { kind, path }: PathSelector,
): Stream<SelectedDirectory> {
  async function* versionsIn(artifactDirectory: string, only?: string): Stream<VersionFiles> {
    for await (const found of streamVersions(store, repository, artifactDirectory, only)) {
      if (!found.ok) return yield found
      const key = { repository, artifactDirectory, version: found.value.version }
      const isSelected = kind === 'path' ? ok(true) : await belongsToGroup(store, path, key)
      if (!isSelected.ok) return yield isSelected
      if (isSelected.value) yield found
    }
  }
  // The path may be a version directory, whose files are stored under the parent artifact's key.
  const version = path.slice(path.lastIndexOf('/') + 1)
  yield ok({ artifactDirectory: parentOf(path), versions: versionsIn(parentOf(path), version) })
  for await (const directory of walkDirectories(tree, repository, path)) {
    if (!directory.ok) return yield directory
    yield ok({ artifactDirectory: directory.value, versions: versionsIn(directory.value) })
  }
}

async function belongsToGroup(
  store: ArtifactStore,
  groupDirectory: string,
  key: ArtifactKey & { readonly version: string | undefined },
): Promise<Result<boolean, Refusal>> {
  if (!isInGroup(groupDirectory, key)) return ok(false)
  if (key.version !== undefined) return ok(true)
  // Only its other files show that a directory such as `Final` is a version.
  for (const owner of versionsAt(key.artifactDirectory)) {
    if (isInGroup(groupDirectory, owner)) continue
    const { artifactDirectory, version } = owner
    const found = await firstOf(streamVersions(store, key.repository, artifactDirectory, version))
    if (!found.ok) return found
    if (found.value !== undefined) return ok(false)
  }
  return ok(true)
}

/**
 * Yields the files that coordinates select: one version or, without `version`, all versions and the
 * files outside them.
 */
export async function* streamSelectedFiles(
  parts: VersionSources,
  key: ArtifactKey,
  version: string | undefined,
): Stream<VersionFiles> {
  yield* streamWholeVersions(parts, key, version)
  if (version === undefined) {
    yield* looseFilesOf(streamVersions(parts.store, key.repository, key.artifactDirectory))
  }
}
