/** Filters repositories by a principal's read permissions. Hidden content appears not to exist. */
import { err, ok, type Result } from '../../../base/result.ts'
import { maySomewhere, type Principal, type Target } from '../../../slice/index.ts'
import { type LayoutPath, parseLayout } from '../../model/layout.ts'
import { forbidden, type Refusal, refusal } from '../../model/refusal.ts'
import { parentOf } from '../../model/selector.ts'
import {
  type Member,
  membersOf,
  type Repositories,
  type Repository,
} from '../../repositories/repository.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { artifactAt, groupIdOfDirectory, groupIdOfFile, mayUseFile } from './group-id.ts'

/**
 * Returns the repository with only the members in which the principal may read the artifact.
 * Ownership checks still use all repositories, so an upstream cannot replace a hidden artifact.
 */
export function findReadable(
  repositories: Repositories,
  principal: Principal,
  name: string,
  { groupId, artifactId }: Target,
): Result<Repository, Refusal> {
  const found = findUnlessChallenged(repositories, principal, name)
  if (principal.may('read', { groupId })) return found
  const isReadable = (member: Member) =>
    principal.may('read', { repository: member.name, groupId, artifactId })
  return (
    filterMembers(found, isReadable) ??
    err(forbidden({ action: 'read', repository: name, groupId }))
  )
}

/** Returns the repository with only the members in which the principal may read the file. */
export async function findReadableFor(
  { repositories, store }: { readonly repositories: Repositories; readonly store: ArtifactStore },
  principal: Principal,
  name: string,
  layout: LayoutPath,
): Promise<Result<Repository, Refusal>> {
  const found = findReadableForFile(repositories, principal, name, layout)
  return found.ok ? withoutHiddenMetadata(store, principal, found.value, layout) : found
}

/**
 * Filters the members like `findReadableFor`, but without I/O. For a metadata file, the caller must
 * also apply `withoutHiddenMetadata`.
 */
export function findReadableForFile(
  repositories: Repositories,
  principal: Principal,
  name: string,
  layout: LayoutPath,
): Result<Repository, Refusal> {
  const groupId = groupIdOfFile(layout)
  const unfiltered = findUnlessChallenged(repositories, principal, name)
  if (principal.may('read', { groupId })) return unfiltered
  const found = filterMembers(unfiltered, (member) =>
    mayUseFile(principal, 'read', member.name, layout),
  )
  return found ?? err(forbidden({ action: 'read', repository: name, groupId }))
}

/**
 * Removes what the principal may not see in ambiguous metadata. `com/acme/shop/maven-metadata.xml`
 * may list both the plugins of the group `com.acme.shop` and the versions of the artifact
 * `com.acme:shop`. Members with hidden versions are removed, and the plugins are hidden from a
 * principal who may read only the artifact.
 */
export async function withoutHiddenMetadata(
  store: ArtifactStore,
  principal: Principal,
  repository: Repository,
  layout: LayoutPath,
): Promise<Result<Repository, Refusal>> {
  const file = layout.kind === 'checksum' ? layout.target : layout
  if (file.kind !== 'metadata' || file.level.kind === 'version') return ok(repository)
  const { groupId, artifactId } = artifactAt(file.artifactDirectory)
  const all = membersOf(repository)
  const members: Member[] = []
  for (const member of all) {
    if (principal.may('read', { repository: member.name, groupId, artifactId })) {
      members.push(member)
      continue
    }
    const { artifactDirectory } = file
    const hasVersions = await hasArtifactFiles(store, member, artifactDirectory, artifactDirectory)
    if (!hasVersions.ok) return hasVersions
    if (!hasVersions.value) members.push(member)
  }
  const hidesPlugins = members.some(
    ({ name }) => !principal.may('read', { repository: name, groupId: groupIdOfFile(file) }),
  )
  if (members.length === all.length && !hidesPlugins) return ok(repository)
  return ok({ type: 'group', name: repository.name, members, hidesPlugins })
}

/** Reports whether the artifact in `artifactDirectory` has files below `directory`. */
export async function hasArtifactFiles(
  store: ArtifactStore,
  { name }: Member,
  artifactDirectory: string,
  directory: string,
): Promise<Result<boolean, Refusal>> {
  const isInVersionDirectory = (path: string) => path.includes('/', artifactDirectory.length + 1)
  const scanned = await store.scan(
    partitionKeyOf(name, artifactDirectory),
    `${directory}/`,
    ({ sortKey }) => isInVersionDirectory(sortKey),
  )
  return scanned.ok ? ok(scanned.value.entries.includes(true)) : scanned
}

/** Returns the repository with only the members in which the principal may see the directory. */
export function findBrowsable(
  repositories: Repositories,
  principal: Principal,
  name: string,
  directory: string,
): Result<Repository, Refusal> {
  const found = findUnlessChallenged(repositories, principal, name)
  if (principal.may('read')) return found
  // The directory may be a version of a readable artifact. If it is not, its listing is empty.
  const artifactAbove = artifactAt(parentOf(directory))
  const isVisible = (member: Member) =>
    maySeeDirectory(principal, member, directory) ||
    principal.may('read', { repository: member.name, ...artifactAbove })
  const groupId = groupIdOfDirectory(directory)
  return (
    filterMembers(found, isVisible) ?? err(forbidden({ action: 'read', repository: name, groupId }))
  )
}

/**
 * Reports whether the directory belongs to a readable group or artifact, or is an ancestor of one.
 */
export function maySeeDirectory(principal: Principal, member: Member, directory: string): boolean {
  if (principal.may('read', { repository: member.name, ...artifactAt(directory) })) return true
  const target = { repository: member.name, groupId: groupIdOfDirectory(directory) }
  const canHoldGroups = !directory.includes('.')
  return canHoldGroups ? maySomewhere(principal, 'read', target) : principal.may('read', target)
}

export function maySeeFile(principal: Principal, { name }: Member, path: string): boolean {
  if (principal.may('read')) return true
  return mayUseFile(principal, 'read', name, parseLayout(path))
}

/** Returns the repositories in which the principal may read something, without hidden members. */
export function visibleRepositories(
  repositories: Repositories,
  principal: Principal,
): readonly Repository[] {
  const all = repositories.all().filter((repository) => !isChallenged(principal, repository))
  if (principal.may('read')) return all
  const isVisible = (member: Member) => maySeeDirectory(principal, member, '')
  return all.flatMap((repository) => withMembers(repository, isVisible) ?? [])
}

/** Removes the details from a read error that concern repositories hidden from the principal. */
export function redact(
  repositories: Repositories,
  principal: Principal,
  { name, layout }: { readonly name: string; readonly layout: LayoutPath },
  error: Refusal,
): Refusal {
  if (!error.namesOtherRepository) return error
  const groupId = groupIdOfFile(layout)
  if (principal.may('read', { groupId })) return error
  // A principal who may see the artifact gets a 404, which builds need for optional files. Other
  // principals get the error for an unknown artifact.
  const maySeeArtifact = repositories
    .hosted()
    .some((hosted) => mayUseFile(principal, 'read', hosted.name, layout))
  if (error.ifUnknown !== undefined && !maySeeArtifact) return error.ifUnknown
  const { path } = layout.kind === 'checksum' ? layout.target : layout
  return refusal('not-found', `'${name}' has no ${path}.`)
}

/**
 * Reports whether an anonymous miss must get an authentication challenge. Maven and Gradle send
 * credentials only when challenged, so this is true if any member was hidden, whether or not that
 * member has the file.
 */
export function needsCredentials(
  repositories: Repositories,
  principal: Principal,
  readable: Repository,
): boolean {
  if (!principal.isAnonymous) return false
  const unfiltered = repositories.find(readable.name)
  return unfiltered.ok && membersOf(unfiltered.value).length > membersOf(readable).length
}

function findUnlessChallenged(
  repositories: Repositories,
  principal: Principal,
  name: string,
): Result<Repository, Refusal> {
  const found = repositories.find(name)
  return found.ok && isChallenged(principal, found.value) ? err(forbidden()) : found
}

/**
 * Reports whether the group challenges this anonymous request. A client that receives a partial
 * version list without credentials would never send its token.
 */
function isChallenged({ isAnonymous }: Principal, repository: Repository): boolean {
  return isAnonymous && repository.type === 'group' && repository.challengeAnonymous === true
}

/**
 * Filters a repository's members. Returns undefined both for an unknown repository and if no member
 * remains, because clients must not be able to tell these apart.
 */
function filterMembers(
  found: Result<Repository, Refusal>,
  isKept: (member: Member) => boolean,
): Result<Repository, never> | undefined {
  const kept = found.ok ? withMembers(found.value, isKept) : undefined
  return kept && ok(kept)
}

/** Filters a repository's members, and returns undefined if none remains. */
function withMembers(
  repository: Repository,
  isKept: (member: Member) => boolean,
): Repository | undefined {
  if (repository.type !== 'group') return isKept(repository) ? repository : undefined
  const members = repository.members.filter(isKept)
  return members.length === 0 ? undefined : { type: 'group', name: repository.name, members }
}
