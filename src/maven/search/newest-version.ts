import { ok, type Result } from '../../base/result.ts'
import { idsOf } from '../model/artifact-ids.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { WantedVersions } from '../read/metadata-reader.ts'
import type { Reader } from '../read/reader.ts'
import { latestOfSorted } from '../read/stored-versions.ts'
import { Derived } from '../store/derived.ts'
import type { ArtifactKey } from '../store/partition-key.ts'

/** An artifact, and the repositories that have it. */
type Places = { readonly artifactDirectory: string; readonly repositories: readonly string[] }

/**
 * Returns the stored versions that builds can resolve, ascending. See `MetadataReader.versions`.
 */
function offeredVersions(
  reader: Reader,
  scope: Scope,
  { artifactDirectory, repositories }: Places,
  which: WantedVersions,
): Promise<Result<readonly string[], Refusal>> {
  const members = scope
    .membersFor(artifactDirectory)
    .filter((member) => repositories.includes(member.name))
  return reader.versions({ type: 'group', name: 'all', members }, idsOf(artifactDirectory), which)
}

/** Returns the newest version that builds can resolve, or undefined if there is none. */
export async function newestVersion(
  reader: Reader,
  scope: Scope,
  places: Places,
): Promise<Result<string | undefined, Refusal>> {
  const versions = await offeredVersions(reader, scope, places, 'any')
  return versions.ok ? ok(latestOfSorted(versions.value)) : versions
}

const versionSets = new Derived<ReadonlySet<string>>()

/**
 * Returns the versions that can count as the newest among one repository's files, because the
 * metadata lists them. If no repository lists any version, incomplete hosted versions count instead,
 * but only for hosted files. Otherwise a proxy's copy would be returned for a file that an
 * incomplete deploy is missing.
 */
export async function versionsThatCount(
  reader: Reader,
  scope: Scope,
  { repository, artifactDirectory }: ArtifactKey,
): Promise<Result<ReadonlySet<string>, Refusal>> {
  const isProxy = scope.members.some(({ name, type }) => name === repository && type === 'proxy')
  const places = scope.placesOf(artifactDirectory)
  const versions = await offeredVersions(reader, scope, places, isProxy ? 'complete' : 'any')
  if (!versions.ok) return versions
  return ok(versionSets.of([versions.value], () => new Set(versions.value)))
}
