import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import { idsOf, type Scope } from '../policy/access/scope.ts'
import type { WantedVersions } from '../read/metadata-reader.ts'
import type { Reader } from '../read/reader.ts'
import { latestOf, type VersionFile } from '../read/stored-versions.ts'

/** An artifact, and the repositories that have it. */
type Places = { readonly artifactDirectory: string; readonly repositories: readonly string[] }

/** The stored versions that can be the newest, ascending. `MetadataReader` decides. */
function offeredVersions(
  reader: Reader,
  scope: Scope,
  { artifactDirectory, repositories }: Places,
  which: WantedVersions,
): Promise<Result<readonly string[], Refusal>> {
  const members = scope.membersFor(artifactDirectory).filter((it) => repositories.includes(it.name))
  return reader.versions({ type: 'group', name: 'all', members }, idsOf(artifactDirectory), which)
}

/** Undefined when builds are offered no version. */
export async function newestVersion(
  reader: Reader,
  scope: Scope,
  places: Places,
): Promise<Result<string | undefined, Refusal>> {
  const versions = await offeredVersions(reader, scope, places, 'any')
  return versions.ok ? ok(latestOf(versions.value)) : versions
}

/**
 * The files of an artifact that cannot be the newest. A proxy's copy needs a version that the
 * metadata lists, or it would stand in for the missing file of an incomplete deploy.
 */
export async function unlistedFiles(
  reader: Reader,
  scope: Scope,
  artifactDirectory: string,
  files: readonly VersionFile[],
): Promise<Result<readonly VersionFile[], Refusal>> {
  const proxies = scope.membersFor(artifactDirectory).filter(({ type }) => type === 'proxy')
  const wantedFor = ({ repository }: VersionFile): WantedVersions =>
    proxies.some(({ name }) => name === repository) ? 'complete' : 'any'
  const unlisted: VersionFile[] = []
  for (const [which, own] of Map.groupBy(files, wantedFor)) {
    const versions = await offeredVersions(reader, scope, scope.placesOf(artifactDirectory), which)
    if (!versions.ok) return versions
    const offered = new Set(versions.value)
    for (const file of own) if (!offered.has(file.layout.baseVersion)) unlisted.push(file)
  }
  return ok(unlisted)
}
