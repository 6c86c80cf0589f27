/** Resolves a delete request to a repository and selectors, and checks the sender's permissions. */

import { err, ok, type Result } from '../../../base/result.ts'
import { type Action, maySomewhere, type Principal, type Target } from '../../../slice/index.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGa } from '../../model/coordinates.ts'
import { parseLayout } from '../../model/layout.ts'
import { forbidden, type Refusal, refusal } from '../../model/refusal.ts'
import { parseSelector, type Selector } from '../../model/selector.ts'
import { checkDelete, findWritable } from '../../policy/access/writable.ts'
import { isDirectory } from '../../repositories/directories.ts'
import type { Member, Repositories } from '../../repositories/repository.ts'
import { recordKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { firstOf } from '../../store/walk.ts'
import type { Reservations } from '../reservations.ts'
import { streamSelection } from './selection.ts'

export type DeleteParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly reservations: Reservations
}

export type DeleteRequest = {
  readonly target: string
  readonly repository?: string | undefined
  readonly modules?: boolean | undefined
  /** The right that suffices. Only the take-back of a release lowers it. */
  readonly action?: 'deploy' | undefined
}

/** The resolved target of a delete. The selectors are deleted in order. */
export type DeleteTarget = {
  readonly repository: Member
  readonly selectors: readonly Selector[]
  /** The selected versions as `g:a:v`. Set only if the request used a pattern or `--modules`. */
  readonly artifacts?: readonly string[]
  /** The build's parent POM as `g:a:v`, if the delete does not include it. */
  readonly remainingParent?: string | undefined
}

export async function findTarget(
  parts: DeleteParts,
  principal: Principal,
  { target, repository, action }: DeleteRequest,
): Promise<Result<DeleteTarget, Refusal>> {
  const selector = parseSelector(target)
  if (!selector.ok) return selector
  const found = await findRepository(parts, principal, selector.value, repository, action)
  return found.ok ? ok({ repository: found.value, selectors: [selector.value] }) : found
}

/**
 * Returns the named repository or, without a name, the only hosted repository that contains the
 * selection. Fails unless the principal may delete the selection there.
 */
async function findRepository(
  parts: DeleteParts,
  principal: Principal,
  selector: Selector,
  name: string | undefined,
  action: Action = 'delete',
): Promise<Result<Member, Refusal>> {
  const chosen =
    name === undefined ? await findOnlyRepositoryWith(parts, principal, selector) : ok(name)
  if (!chosen.ok) return chosen
  const found = findDeletable(parts.repositories, principal, chosen.value, action)
  if (!found.ok) return found
  if (selector.kind === 'path') {
    const allowed = await checkDelete(parts.store, principal, found.value, selector.path)
    return allowed.ok ? found : allowed
  }
  const { groupId, artifactId } = permissionTargetOf(selector)
  const target = { repository: found.value.name, groupId }
  const isAllowed = principal.may(action, { ...target, artifactId })
  return isAllowed ? found : err(forbidden({ action, ...target }))
}

function permissionTargetOf(selector: Selector): Target {
  if (selector.kind !== 'artifact') return { groupId: selector.path.replaceAll('/', '.') }
  return { groupId: selector.groupId, artifactId: selector.artifactId }
}

/**
 * Finds a repository like `findWritable`, but also accepts a proxy, whose cached files can be
 * deleted.
 */
export function findDeletable(
  repositories: Repositories,
  principal: Principal,
  name: string,
  action: Action = 'delete',
): Result<Member, Refusal> {
  const proxy = repositories.proxies().find((each) => each.name === name)
  if (proxy === undefined || action !== 'delete') {
    const hosted = findWritable(repositories, principal, name, action)
    const readOnly = hosted.ok && repositories.checkChangeable(hosted.value)
    return readOnly ? err(readOnly) : hosted
  }
  const isAllowed = maySomewhere(principal, 'delete', { repository: name })
  return isAllowed ? ok(proxy) : err(forbidden({ action: 'delete', repository: name }))
}

async function findOnlyRepositoryWith(
  parts: DeleteParts,
  principal: Principal,
  selector: Selector,
): Promise<Result<string, Refusal>> {
  const names: string[] = []
  for (const member of parts.repositories.hosted()) {
    const isVisible = await maySee(parts, principal, member, selector)
    if (!isVisible.ok) return isVisible
    if (!isVisible.value) continue
    const isPresent = await containsSelection(parts, member, selector)
    if (!isPresent.ok) return isPresent
    if (isPresent.value) names.push(member.name)
  }
  const [only] = names
  if (only === undefined) {
    const next = 'To delete a cached upstream file, specify its proxy repository with --repository.'
    return err(
      refusal('not-found', `No hosted repository has ${describeSelector(selector)}. ${next}`),
    )
  }
  if (names.length === 1) return ok(only)
  const detail = `${selector.path} is in ${names.join(' and ')}: choose one with --repository.`
  return err(refusal('invalid', detail))
}

/**
 * Reports whether the principal may learn that the selection exists. A path can belong to several
 * groupIds, so for a path this requires the delete permission.
 */
async function maySee(
  { store }: DeleteParts,
  principal: Principal,
  member: Member,
  selector: Selector,
): Promise<Result<boolean, Refusal>> {
  if (selector.kind !== 'path') {
    return ok(principal.may('read', { repository: member.name, ...permissionTargetOf(selector) }))
  }
  const allowed = await checkDelete(store, principal, member, selector.path)
  if (allowed.ok) return ok(true)
  return allowed.error.kind === 'forbidden' ? ok(false) : allowed
}

async function containsSelection(
  parts: DeleteParts,
  member: Member,
  selector: Selector,
): Promise<Result<boolean, Refusal>> {
  const { path } = selector
  const found = await (selector.kind === 'path'
    ? parts.store.file(recordKeyOf(member.name, parseLayout(path)))
    : firstOf(streamSelection(parts, member.name, selector)))
  if (!found.ok) return found
  if (found.value !== undefined) return ok(true)
  return selector.kind === 'path' ? isDirectory(parts, member, path) : ok(false)
}

/** Names a selection that was not found. A group's name may be a mistake for an artifact's. */
function describeSelector({ kind, path }: Selector): string {
  if (kind !== 'group') return path
  const artifact = formatGa(idsOf(path))
  return `the group ${path.replaceAll('/', '.')}, which does not include the artifact ${artifact}`
}

export function nothingSelected({ name }: Member, selector: Selector): Refusal {
  const preposition = selector.kind === 'group' ? 'in' : 'at'
  return refusal('not-found', `'${name}' has nothing ${preposition} ${describeSelector(selector)}.`)
}
