/** Where a principal may deploy and delete. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Action, maySomewhere, type Principal } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import { forbidden, type Refusal } from '../model/refusal.ts'
import type { HostedRepository, Member, Repositories } from '../repositories/repository.ts'
import type { ArtifactStore } from '../store/store.ts'
import { groupIdOfArtifactAt, groupIdOfDirectory, groupIdOfFile } from './group-id.ts'
import { hasArtifactFiles } from './readable.ts'

/**
 * The hosted repository behind a name, if the principal may do this to any part of it; check the
 * path as well. Only someone with the right in all repositories is told which ones exist.
 */
export function findWritable(
  repositories: Repositories,
  principal: Principal,
  name: string,
  action: Action,
): Result<HostedRepository, Refusal> {
  const hosted = repositories.findHosted(name)
  if (!hosted.ok) {
    const isInAll = principal.permissions?.some(
      (each) => each.repository === undefined && principal.may(action, each),
    )
    return isInAll || principal.may(action) ? hosted : err(forbidden({ action, repository: name }))
  }
  if (hosted.value.adminOnly && !principal.may('administer')) return err(forbidden())
  if (maySomewhere(principal, action, { repository: hosted.value.name })) return hosted
  return err(forbidden({ action, repository: name }))
}

/** Why the principal may not deploy the file; undefined when they may. */
export function checkDeploy(
  principal: Principal,
  { name }: HostedRepository,
  path: string,
): Refusal | undefined {
  const target = { repository: name, groupId: groupIdOfFile(parseLayout(path)) }
  return principal.may('deploy', target) ? undefined : forbidden({ action: 'deploy', ...target })
}

/** Whether the path is metadata that a group shares with an artifact of somebody else. */
export function isForGroupOnly(
  principal: Principal,
  { name }: HostedRepository,
  path: string,
): boolean {
  const layout = parseLayout(path)
  if (layout.kind !== 'metadata') return false
  return !principal.may('deploy', { repository: name, groupId: groupIdOfArtifactAt(layout.home) })
}

/** Whether the principal may delete the file at the path, or everything below it. */
export async function checkDelete(
  store: ArtifactStore,
  principal: Principal,
  repository: Member,
  path: string,
): Promise<Result<void, Refusal>> {
  const check = (groupId: string | undefined) => {
    const target = { repository: repository.name, groupId }
    if (principal.may('delete', target)) return ok(undefined)
    return err(forbidden({ action: 'delete', ...target }))
  }
  const layout = parseLayout(path)
  const own = check(layout.kind === 'other' ? groupIdOfDirectory(path) : groupIdOfFile(layout))
  if (!own.ok) return own
  // The directory of a group can also be that of an artifact or a version of a group above it.
  for (const home of [path, path.slice(0, Math.max(0, path.lastIndexOf('/')))]) {
    const above = check(groupIdOfArtifactAt(home))
    if (above.ok) continue
    const isAffected = await hasArtifactFiles(store, repository, home, path)
    if (!isAffected.ok) return isAffected
    if (isAffected.value) return above
  }
  return own
}
