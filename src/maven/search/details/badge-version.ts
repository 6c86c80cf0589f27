import { ok, type Result } from '../../../base/result.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { ArtifactSelector } from '../../model/selector.ts'
import { isFinalRelease } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import type { Reader } from '../../read/reader.ts'
import { latestOfSorted } from '../../read/stored-versions.ts'

/** Returns the newest final release that builds can resolve, or else the latest other version. */
export async function badgeVersion(
  reader: Reader,
  scope: Scope,
  artifact: ArtifactSelector,
): Promise<Result<string | undefined, Refusal>> {
  const members = scope.membersFor(artifact.artifactDirectory)
  const versions = await reader.versions({ type: 'group', name: 'all', members }, artifact)
  if (!versions.ok) return versions
  return ok(versions.value.findLast(isFinalRelease) ?? latestOfSorted(versions.value))
}
