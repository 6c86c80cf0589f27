/** Chooses the stored releases whose needs a delete reads. */
import { ok } from '../../../base/result.ts'
import type { StoredVersion } from '../../dependencies/stored-needs.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { isSnapshot } from '../../model/version.ts'
import type { CatalogEntry } from '../../search/catalog.ts'
import { dependencyTerm, scanPostings } from '../../search/index-store.ts'
import type { SearchParts } from '../../search/search.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { flatMapAhead, type ListedDirectory, walkAllDirectories } from '../../store/read-ahead.ts'
import type { Entry } from '../../store/store.ts'
import type { Stream } from '../../store/walk.ts'
import { streamWholeVersions, type VersionSources } from '../../store/whole-versions.ts'
import type { DeletedVersions } from './deleted-versions.ts'

export type Release = StoredVersion & { readonly files: readonly Entry[] }

/** The usual names of BOMs and parents. The index has no postings for what they manage. */
const MANAGING_NAME = /(?:bom|parent|platform|dependencies)$/

export async function* allReleasesIn(parts: VersionSources, repository: string): Stream<Release> {
  yield* flatMapAhead(walkAllDirectories(parts.tree, repository), (directory) =>
    releasesOf(parts, directory),
  )
}

/**
 * Yields the releases that the index connects with a deleted version, and the latest release of
 * each BOM and parent in `artifacts`.
 */
export async function* indexedReleases(
  parts: VersionSources & { readonly search: Pick<SearchParts, 'space'> },
  deleted: DeletedVersions,
  artifacts: readonly CatalogEntry[],
): Stream<Release> {
  const repositories = new Set(artifacts.map(({ repository }) => repository))
  const seen = new Set<string>()
  async function* once(stored: StoredVersion): Stream<Release> {
    const { repository, artifactDirectory, version } = stored
    const name = `${repository}:${artifactDirectory}:${version}`
    if (seen.has(name) || deleted.has(stored) || isSnapshot(version)) return
    seen.add(name)
    yield* releasesOf(parts, { repository, artifactDirectory }, version)
  }
  for (const [artifactDirectory, versions] of deleted.byArtifact) {
    const { groupId, artifactId } = idsOf(artifactDirectory)
    // One scan of all of an artifact's postings is cheaper than a scan for each version.
    const endings = versions.size > 1 ? [''] : [`${[...versions][0]}:`, '[', '(']
    for (const ending of endings) {
      const prefix = dependencyTerm(groupId, artifactId) + ending
      for await (const posting of scanPostings(parts.search.space, prefix)) {
        if (!posting.ok) return yield posting
        const { repository, detail: version } = posting.value
        if (version !== '' && repositories.has(repository))
          yield* once({ ...posting.value, version })
      }
    }
  }
  for (const entry of artifacts) {
    if (MANAGING_NAME.test(entry.artifactDirectory))
      yield* once({ ...entry, version: entry.latest })
  }
}

async function* releasesOf(
  parts: VersionSources,
  key: ArtifactKey | ListedDirectory,
  only?: string,
): Stream<Release> {
  const { repository, artifactDirectory } = key
  for await (const found of streamWholeVersions(parts, key, only)) {
    if (!found.ok) return yield found
    if (!isSnapshot(found.value.version))
      yield ok({ repository, artifactDirectory, ...found.value })
  }
}
