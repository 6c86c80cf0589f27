/** Lists the stored versions whose needs a cleanup reads. */
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { StoredVersion } from '../../dependencies/stored-needs.ts'
import { buildsOf } from '../../model/metadata/snapshot-builds.ts'
import type { Refusal } from '../../model/refusal.ts'
import { isSnapshot } from '../../model/version.ts'
import type { HostedRepository, Repositories } from '../../repositories/repository.ts'
import { decodeFileFacts } from '../../store/fact-entry.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { flatMapAhead, walkAllDirectories } from '../../store/read-ahead.ts'
import { decodeRecord } from '../../store/record.ts'
import type { Entry } from '../../store/store.ts'
import type { Stream } from '../../store/walk.ts'
import { streamWholeVersions, type VersionSources } from '../../store/whole-versions.ts'

/** One version of an artifact, or all of them. */
export type Selection = ArtifactKey & { readonly version?: string | undefined }

/** Returns the indexed versions that have to be read, or undefined if all have to. */
export type SelectChanged = () => Promise<Result<readonly Selection[] | undefined, Refusal>>

/** A version with its freshly read records. */
export type ReadVersion = StoredVersion & { readonly entries: readonly Entry[] }

/** Yields the versions in the stages and the hosted repositories. */
export async function* streamHostedVersions(
  parts: VersionSources & { readonly repositories: Repositories },
  stages: readonly HostedRepository[],
  selectChanged: SelectChanged = async () => ok(undefined),
): Stream<ReadVersion> {
  const read = (selection: Selection) => streamSelected(parts, selection)
  const readAll = (name: string) => streamVersionsIn(parts, name)
  // Read stages first, so that a stage published meanwhile is found in its destination.
  for (const { name } of stages) yield* readAll(name)
  const changed = await selectChanged()
  if (!changed.ok) return yield changed
  for (const { name } of parts.repositories.hosted()) {
    const selected = changed.value?.filter(({ repository }) => repository === name)
    const isIndexed = name !== INFRA_REPOSITORY
    yield* selected && isIndexed ? flatMapAhead(selected.map(ok), read) : readAll(name)
  }
}

export function streamVersionsIn(parts: VersionSources, repository: string): Stream<ReadVersion> {
  const directories = walkAllDirectories(parts.tree, repository)
  return flatMapAhead(directories, (directory) => streamSelected(parts, directory))
}

async function* streamSelected(parts: VersionSources, selection: Selection): Stream<ReadVersion> {
  const { repository, artifactDirectory } = selection
  for await (const found of streamWholeVersions(parts, selection, selection.version)) {
    if (!found.ok) return yield found
    const { version, files: entries } = found.value
    yield ok({ repository, artifactDirectory, version, entries })
  }
}

/** Returns the builds of a SNAPSHOT that were restored by name. */
export function restoredBuildsOf({ version, entries }: ReadVersion): readonly string[] {
  if (!isSnapshot(version)) return []
  const restored = entries.filter(({ value }) => decodeRecord(value).isRestored)
  return buildsOf(decodeFileFacts(restored)).map((build) => build.version)
}
