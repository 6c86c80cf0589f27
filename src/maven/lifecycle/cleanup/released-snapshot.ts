import { ok, type Result } from '../../../base/result.ts'
import type { StoredVersion } from '../../dependencies/stored-needs.ts'
import { isComplete } from '../../model/completeness.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { DownloadPolicy } from '../../policy/download-policy.ts'
import { hostedOf, type Repositories } from '../../repositories/repository.ts'
import { decodeFileFacts } from '../../store/fact-entry.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { readWholeVersion } from '../../store/whole-versions.ts'

type Parts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly policy: DownloadPolicy
}

/**
 * Returns when a SNAPSHOT's release was deployed, if builds that resolve the SNAPSHOT can resolve
 * the release instead. It must be complete, not blocked, and in one of the `siblingRepositories`.
 * That excludes a staging repository outside the SNAPSHOT's groups.
 */
export async function readReleasedMs(
  { store, tree, repositories, policy }: Parts,
  { repository, artifactDirectory, version }: StoredVersion,
): Promise<Result<number | undefined, Refusal>> {
  if (!version.endsWith('-SNAPSHOT')) return ok(undefined)
  const release = version.slice(0, -'-SNAPSHOT'.length)
  for (const name of siblingRepositories(repositories, repository)) {
    const found = await readWholeVersion(
      { store, tree },
      { repository: name, artifactDirectory },
      release,
    )
    if (!found.ok) return found
    const files = decodeFileFacts(found.value)
    const block = policy.blockOnVersion(artifactDirectory, release, files)
    if (isComplete(files) && block === undefined) return ok(newestTimeMs(files))
  }
  return ok(undefined)
}

/**
 * Returns the hosted members of the groups that contain `repository`. If it is in no group, returns
 * all hosted repositories, because builds then name several repositories directly.
 */
function siblingRepositories(repositories: Repositories, repository: string): ReadonlySet<string> {
  const groups = repositories
    .all()
    .filter(({ type }) => type === 'group')
    .map(hostedOf)
  const shared = groups.filter((members) => members.some(({ name }) => name === repository))
  const siblings = shared.length > 0 ? shared.flat() : repositories.hosted()
  return new Set(siblings.map(({ name }) => name))
}
