/**
 * Selects the artifacts for `aether delete --modules`, in the same way as `aether promote
 * --modules`.
 */
import { err, ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isPattern, type Selector, versionName } from '../model/selector.ts'
import { artifactAt } from '../policy/access/group-id.ts'
import type { Member } from '../repositories/repository.ts'
import {
  type DeleteParts,
  type DeleteRequest,
  type DeleteTarget,
  findDeletable,
  findTarget,
} from '../write/trash/delete-target.ts'
import { findBuild, findRootOfBuild } from './promotion/modules.ts'

/** Finds the requested modules. Fails unless the principal may delete all of them. */
export async function findModulesToDelete(
  parts: DeleteParts,
  principal: Principal,
  request: DeleteRequest,
): Promise<Result<DeleteTarget, Refusal>> {
  const repository = await findRepository(parts, principal, request)
  if (!repository.ok) return repository
  const { name } = repository.value
  const notPublishing = await parts.reservations.checkNotPublishing(name, (directory) =>
    mayBeModuleOf(request.target, directory),
  )
  if (!notPublishing.ok) return notPublishing
  const build = await findBuild(parts, name, request.target, {
    withModules: request.modules === true,
  })
  if (!build.ok) return build
  const { artifactDirectories, version } = build.value
  const artifacts = artifactDirectories.map((directory) => versionName(directory, version))
  const [first] = artifactDirectories
  if (first === undefined) return err(refusal('not-found', `'${name}' has no ${request.target}.`))
  const root = await findRootOfBuild(parts.store, name, first, version)
  if (!root.ok) return root
  const shouldReportRoot =
    !request.modules &&
    !artifactDirectories.includes(root.value) &&
    principal.may('read', { repository: name, ...artifactAt(root.value) })
  const remainingParent = shouldReportRoot ? versionName(root.value, version) : undefined
  const selectors: Selector[] = []
  // The requested artifacts are deleted after their modules, so that repeating the command
  // completes an interrupted delete.
  for (const target of artifacts.toReversed()) {
    const allowed = await findTarget(parts, principal, { ...request, target, repository: name })
    if (!allowed.ok) return allowed
    selectors.push(...allowed.value.selectors)
  }
  return ok({ repository: repository.value, selectors, artifacts, remainingParent })
}

/**
 * Reports whether a version directory is likely a module of `target` (`g:a:v`): it has the same
 * version, and is in the same group or a subgroup.
 */
function mayBeModuleOf(target: string, directory: string): boolean {
  const [groupId = '', , version] = target.split(':')
  return (
    directory.startsWith(`${groupId.replaceAll('.', '/')}/`) && directory.endsWith(`/${version}`)
  )
}

async function findRepository(
  parts: DeleteParts,
  principal: Principal,
  request: DeleteRequest,
): Promise<Result<Member, Refusal>> {
  if (!isPattern(request.target)) {
    const found = await findTarget(parts, principal, request)
    return found.ok ? ok(found.value.repository) : found
  }
  return request.repository === undefined
    ? err(refusal('invalid', '--repository is required when the artifactId contains *.'))
    : findDeletable(parts.repositories, principal, request.repository)
}
