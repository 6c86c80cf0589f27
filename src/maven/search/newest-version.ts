import { ok, type Result } from '../../base/result.ts'
import { idsOf } from '../model/artifact-ids.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { WantedVersions } from '../read/metadata-reader.ts'
import type { Reader } from '../read/reader.ts'
import { latestOf, type VersionFile } from '../read/stored-versions.ts'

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
  return versions.ok ? ok(latestOf(versions.value)) : versions
}

/**
 * Returns the files whose version cannot count as the newest, because the metadata does not list
 * it. If no repository lists any version, incomplete hosted versions count instead, but only for
 * hosted files. Otherwise a proxy's copy would be returned for a file that an incomplete deploy is
 * missing.
 */
export async function findUnlistedFiles(
  reader: Reader,
  scope: Scope,
  artifactDirectory: string,
  files: readonly VersionFile[],
): Promise<Result<readonly VersionFile[], Refusal>> {
  const proxies = scope.membersFor(artifactDirectory).filter(({ type }) => type === 'proxy')
  const wantedFor = ({ repository }: VersionFile): WantedVersions =>
    proxies.some(({ name }) => name === repository) ? 'complete' : 'any'
  const unlisted: VersionFile[] = []
  for (const [which, group] of Map.groupBy(files, wantedFor)) {
    const versions = await offeredVersions(reader, scope, scope.placesOf(artifactDirectory), which)
    if (!versions.ok) return versions
    const offered = new Set(versions.value)
    for (const file of group) {
      if (!offered.has(file.layout.baseVersion)) unlisted.push(file)
    }
  }
  return ok(unlisted)
}
