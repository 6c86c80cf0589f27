/** Checks a principal's deploy and delete permissions. */
import { err, ok, type Result } from '../../../base/result.ts'
import {
  type Action,
  maySomewhere,
  type Principal,
  type Target,
  targetOf,
} from '../../../slice/index.ts'
import { type LayoutPath, parseLayout } from '../../model/layout.ts'
import { forbidden, type Refusal } from '../../model/refusal.ts'
import { parentOf } from '../../model/selector.ts'
import {
  accountOf,
  type HostedRepository,
  type Member,
  type Repositories,
} from '../../repositories/repository.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { artifactAt, groupIdOfDirectory, groupIdOfFile, mayUseFile } from './group-id.ts'
import { hasArtifactFiles } from './readable.ts'

const ADMIN_ONLY: Refusal = {
  kind: 'forbidden',
  summary: 'only administrators may change this repository',
  detail: 'It has the setting admin_only, which no grant overrides.',
}

/**
 * Returns the hosted repository if the principal may perform the action somewhere in it. Callers
 * must also check the path. An unknown name gives a permission error, so that names cannot be
 * probed, unless the principal's permission applies to all repositories.
 */
export function findWritable(
  repositories: Repositories,
  principal: Principal,
  name: string,
  action: Action,
): Result<HostedRepository, Refusal> {
  const hosted = repositories.findHosted(name)
  if (!hosted.ok) {
    const appliesToAllRepositories = principal.permissions?.some(
      (each) => each.repository === undefined && principal.may(action, targetOf(each)),
    )
    if (appliesToAllRepositories || principal.may(action)) return hosted
    return err(forbidden({ action, repository: name }))
  }
  if (hosted.value.adminOnly && !principal.may('administer')) return err(ADMIN_ONLY)
  if (maySomewhere(principal, action, { repository: hosted.value.name })) return hosted
  return err(forbidden({ action, repository: name }))
}

/** Returns an error if the principal may not deploy the file. */
export function checkDeploy(
  principal: Principal | undefined,
  repository: Member,
  layout: LayoutPath,
): Refusal | undefined {
  const { name } = accountOf(repository)
  if (principal && mayUseFile(principal, 'deploy', name, layout)) return undefined
  return forbidden({ action: 'deploy', repository: name, groupId: groupIdOfFile(layout) })
}

/**
 * Returns the only part of a `maven-metadata.xml` that the principal may change, since one file may
 * describe both a group and an artifact. Returns undefined if there is no such limit.
 */
export function metadataLimitOf(
  principal: Principal,
  hosted: HostedRepository,
  path: string,
): 'group' | 'artifact' | undefined {
  const repository = accountOf(hosted).name
  const layout = parseLayout(path)
  if (layout.kind !== 'metadata') return undefined
  const artifact = artifactAt(layout.artifactDirectory)
  if (!principal.may('deploy', { repository, ...artifact })) return 'group'
  if (!principal.may('deploy', { repository, groupId: groupIdOfFile(layout) })) return 'artifact'
  return undefined
}

/** Fails unless the principal may delete the file at `path`, or everything below that directory. */
export async function checkDelete(
  store: ArtifactStore,
  principal: Principal,
  repository: Member,
  path: string,
): Promise<Result<void, Refusal>> {
  const check = ({ groupId, artifactId }: Target) => {
    const target = { repository: repository.name, groupId }
    if (principal.may('delete', { ...target, artifactId })) return ok(undefined)
    return err(forbidden({ action: 'delete', ...target }))
  }
  const layout = parseLayout(path)
  const groupId = layout.kind === 'other' ? groupIdOfDirectory(path) : groupIdOfFile(layout)
  // A directory may also contain groups, so an artifact permission covers only single files here.
  const pathCheck = check(layout.kind === 'artifact' ? layout.coordinates : { groupId })
  if (!pathCheck.ok) return pathCheck
  // A group's directory may also be an artifact or version directory of a parent group.
  for (const artifactDirectory of [path, parentOf(path)]) {
    const artifactCheck = check(artifactAt(artifactDirectory))
    if (artifactCheck.ok) continue
    const isAffected = await hasArtifactFiles(store, repository, artifactDirectory, path)
    if (!isAffected.ok) return isAffected
    if (isAffected.value) return artifactCheck
  }
  return pathCheck
}
