/** From which repository a delete takes something, and whether its sender may do that. */

import { err, ok, type Result } from '../../../base/result.ts'
import { maySomewhere, type Principal } from '../../../slice/index.ts'
import { parseLayout } from '../../model/layout.ts'
import { forbidden, type Refusal, refusal } from '../../model/refusal.ts'
import { parseSelector, type Selector } from '../../model/selector.ts'
import { checkDelete, findWritable } from '../../policy/access/writable.ts'
import { isDirectory } from '../../repositories/directories.ts'
import type { Member, Repositories } from '../../repositories/repository.ts'
import { type ArtifactKey, recordKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import {
  firstOf,
  looseFilesOf,
  type Stream,
  type VersionFiles,
  versionsIn,
} from '../../store/walk.ts'
import { type VersionParts, wholeVersionsIn } from '../../store/whole-versions.ts'
import type { Reservations } from '../reservations.ts'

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
}

/** What a delete takes, in this order. */
export type DeleteTarget = {
  readonly repository: Member
  readonly selectors: readonly Selector[]
  /** The versions as `g:a:v`, if the request has not named each. */
  readonly artifacts?: readonly string[]
  /** The parent of their build, if it is not among them. */
  readonly remainingParent?: string | undefined
}

export async function findTarget(
  parts: DeleteParts,
  principal: Principal,
  { target, repository }: DeleteRequest,
): Promise<Result<DeleteTarget, Refusal>> {
  const selector = parseSelector(target)
  if (!selector.ok) return selector
  const found = await findRepositoryOf(parts, principal, selector.value, repository)
  return found.ok ? ok({ repository: found.value, selectors: [selector.value] }) : found
}

/** The named repository, or else the only hosted one that has what is selected. */
async function findRepositoryOf(
  parts: DeleteParts,
  principal: Principal,
  selector: Selector,
  name: string | undefined,
): Promise<Result<Member, Refusal>> {
  const chosen = name === undefined ? await onlyHolderOf(parts, principal, selector) : ok(name)
  const found = chosen.ok ? findDeletable(parts.repositories, principal, chosen.value) : chosen
  if (!found.ok) return found
  if (selector.kind === 'path') {
    const allowed = await checkDelete(parts.store, principal, found.value, selector.path)
    return allowed.ok ? found : allowed
  }
  const target = { repository: found.value.name, groupId: selector.groupId }
  const isAllowed = principal.may('delete', { ...target, artifactId: selector.artifactId })
  return isAllowed ? found : err(forbidden({ action: 'delete', ...target }))
}

/** As `findWritable`, but the copies in a proxy repository can be deleted too. */
export function findDeletable(
  repositories: Repositories,
  principal: Principal,
  name: string,
): Result<Member, Refusal> {
  const proxy = repositories.proxies().find((each) => each.name === name)
  if (proxy === undefined) return findWritable(repositories, principal, name, 'delete')
  const isAllowed = maySomewhere(principal, 'delete', { repository: name })
  return isAllowed ? ok(proxy) : err(forbidden({ action: 'delete', repository: name }))
}

async function onlyHolderOf(
  parts: DeleteParts,
  principal: Principal,
  selector: Selector,
): Promise<Result<string, Refusal>> {
  const names: string[] = []
  for (const member of parts.repositories.hosted()) {
    const isVisible = await maySee(parts, principal, member, selector)
    const isThere = isVisible ? await has(parts, member, selector) : ok(false)
    if (!isThere.ok) return isThere
    if (isThere.value) names.push(member.name)
  }
  const [only] = names
  if (only === undefined) {
    const next = 'To delete a cached upstream file, specify its proxy repository with --repository.'
    return err(refusal('not-found', `No hosted repository has ${selector.path}. ${next}`))
  }
  if (names.length === 1) return ok(only)
  const detail = `${selector.path} is in ${names.join(' and ')}: choose one with --repository.`
  return err(refusal('invalid', detail))
}

/** A path can lie in several groups, so it takes the right to delete it to learn that it exists. */
async function maySee(
  { store }: DeleteParts,
  principal: Principal,
  member: Member,
  selector: Selector,
): Promise<boolean> {
  const repository = member.name
  if (selector.kind === 'artifact')
    return principal.may('read', {
      repository,
      groupId: selector.groupId,
      artifactId: selector.artifactId,
    })
  return (await checkDelete(store, principal, member, selector.path)).ok
}

async function has(
  parts: DeleteParts,
  member: Member,
  selector: Selector,
): Promise<Result<boolean, Refusal>> {
  const { path } = selector
  const found = await (selector.kind === 'artifact'
    ? firstOf(selectedIn(parts, { ...selector, repository: member.name }, selector.version))
    : parts.store.file(recordKeyOf(member.name, parseLayout(path))))
  if (!found.ok || found.value !== undefined) return found.ok ? ok(true) : found
  return selector.kind === 'path' ? isDirectory(parts, member, path) : ok(false)
}

/** Yields what coordinates select: one version, or all of them and the files beside them. */
export async function* selectedIn(
  parts: VersionParts,
  key: ArtifactKey,
  version: string | undefined,
): Stream<VersionFiles> {
  yield* wholeVersionsIn(parts, key, version)
  if (version === undefined)
    yield* looseFilesOf(versionsIn(parts.store, key.repository, key.artifactDirectory))
}
