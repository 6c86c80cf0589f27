import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import { idsOf, type Scope } from '../policy/access/scope.ts'
import type { Reader } from '../read/reader.ts'
import { latestOf } from '../read/stored-versions.ts'

/** An artifact, and the repositories that have it. */
type Places = { readonly artifactDirectory: string; readonly repositories: readonly string[] }

/** The stored versions that can be the newest, ascending. `MetadataReader` decides. */
export function offeredVersions(
  reader: Reader,
  scope: Scope,
  { artifactDirectory, repositories }: Places,
): Promise<Result<readonly string[], Refusal>> {
  const members = scope.membersFor(artifactDirectory).filter((it) => repositories.includes(it.name))
  return reader.versions({ type: 'group', name: 'all', members }, idsOf(artifactDirectory), 'any')
}

/** Undefined when builds are offered no version. */
export async function newestVersion(
  reader: Reader,
  scope: Scope,
  places: Places,
): Promise<Result<string | undefined, Refusal>> {
  const versions = await offeredVersions(reader, scope, places)
  return versions.ok ? ok(latestOf(versions.value)) : versions
}
