/** What the modules of a release need: of each other, and what builds would not find. */
import { ok, type Result } from '../../../base/result.ts'
import { isMissingPom } from '../../dependencies/effective-poms.ts'
import { isUnknown, type Need, rangeOf } from '../../dependencies/needs.ts'
import { reasonOf, type StoredNeeds } from '../../dependencies/stored-needs.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import { artifactDirectoryOf, idsOf } from '../../policy/access/scope.ts'
import { membersOf, type Repositories } from '../../repositories/repository.ts'
import { mapModules } from './module-plan.ts'

type Version = { readonly artifactDirectory: string; readonly version: string }

export type Release = {
  readonly from: string
  readonly to: string
  readonly versions: readonly Version[]
  /** Whether the caller may know if a repository has this artifact. */
  readonly isVisible: (repository: string, artifactDirectory: string) => boolean
}

/** Each list has sentences. */
export type ReleaseNeeds = {
  /** By `g:a:v`, from 1 on. A module needs only modules of lower levels. */
  readonly levels: ReadonlyMap<string, number>
  readonly missing: readonly string[]
  readonly snapshots: readonly string[]
  /** Versions whose needs are not all known. */
  readonly unread: readonly string[]
}

/** Maven's properties for versions that the releasing build gets on its command line. */
const CI_FRIENDLY = /\$\{(?:revision|sha1|changelist)\}/

/** A need with the first module that has it. */
type Asked = { readonly need: Need; readonly user: Version }

export async function needsOfRelease(
  parts: { readonly stored: StoredNeeds; readonly repositories: Repositories },
  release: Release,
): Promise<Result<ReleaseNeeds, Refusal>> {
  const { from, versions } = release
  const byDirectory = Map.groupBy(versions, ({ artifactDirectory }) => artifactDirectory)
  const edges = new Map<string, Set<string>>()
  const outside = new Map<string, Asked>()
  const unread: string[] = []
  const unresolved: string[] = []
  for (const user of versions) {
    const found = await parts.stored.of({ repository: from, ...user })
    if (!found.ok) return found
    const { needs, fault } = found.value
    // It is usual that nobody has fetched a parent of an upstream.
    if (fault !== undefined && !isMissingPom(fault))
      unread.push(`The dependency list of ${nameOf(user)} may be incomplete: ${fault}.`)
    const needed = new Set<string>()
    edges.set(nameOf(user), needed)
    for (const need of needs) {
      const artifactDirectory = artifactDirectoryOf(need)
      const matches = matcherOf(need)
      const sibling = byDirectory.get(artifactDirectory)?.find(({ version }) => matches(version))
      const name = versionName(artifactDirectory, need.version)
      if (fault === undefined && need.isTransitive && CI_FRIENDLY.test(need.version))
        unresolved.push(
          `${nameOf(user)} depends on ${name}, but the dependency's version uses a property that no POM defines.`,
        )
      if (sibling !== undefined) {
        if (need.isTransitive) needed.add(nameOf(sibling))
      } else if (concernsUsers({ need, user }) && !outside.get(name)?.need.isTransitive) {
        outside.set(name, { need, user })
      }
    }
  }
  const describe = ([name, { need, user }]: readonly [string, Asked]) =>
    `${name}, ${reasonOf(need, { repository: from, ...user })},`
  const released = [...outside].filter(([, { need }]) => !isSnapshot(need.version))
  const lacking = await mapModules(released, ([, asked]) => isLacking(parts, release, asked))
  if (!lacking.ok) return lacking
  return ok({
    levels: levelsOf(edges),
    missing: released
      .filter((_, at) => lacking.value[at])
      .map((each) => `${describe(each)} is neither in '${from}' nor in '${release.to}'.`)
      .concat(unresolved),
    snapshots: [...outside]
      .filter(([, { need }]) => isSnapshot(need.version))
      .map((each) => `${describe(each)} is a SNAPSHOT.`),
    unread,
  })
}

/** A version such as `${revision}` that no POM defines is taken for that of the release. */
function matcherOf({ version: needed }: Need): (version: string) => boolean {
  if (isUnknown(needed)) return () => true
  return rangeOf(needed) ?? ((version) => version === needed)
}

/** A BOM of others manages hundreds of versions that nobody asks for. */
function concernsUsers({ need, user }: Asked): boolean {
  if (need.role === 'plugin') return false
  return need.role !== 'managed dependency' || isSameOrganisation(need, user)
}

/**
 * Whether a need is a module of the same build, a parent of our own or a deleted release, and no
 * group with the destination has it. Anything else may still come from an upstream.
 */
async function isLacking(
  { stored, repositories }: Parameters<typeof needsOfRelease>[0],
  { from, to, isVisible }: Release,
  { need, user }: Asked,
): Promise<Result<boolean, Refusal>> {
  const { version, role, isTransitive } = need
  const artifactDirectory = artifactDirectoryOf(need)
  if (!isTransitive || isUnknown(version) || rangeOf(version) !== undefined) return ok(false)
  const isOfBuild = version === user.version && isSameOrganisation(need, user)
  if (!isVisible(to, artifactDirectory)) return ok(false)
  const beside = repositories
    .all()
    .map((repository) => membersOf(repository).map(({ name }) => name))
    .filter((names) => names.includes(to))
  let wasRemoved = false
  for (const repository of new Set([from, to, ...beside.flat()])) {
    if (!isVisible(repository, artifactDirectory)) continue
    const has = await stored.has({ repository, artifactDirectory, version })
    if (!has.ok || has.value) return has.ok ? ok(false) : has
    const removed = await stored.wasRemoved({ repository, artifactDirectory, version })
    if (!removed.ok) return removed
    wasRemoved ||= removed.value && repositories.hosted().some(({ name }) => name === repository)
  }
  if (wasRemoved) return ok(true)
  if (!isOfBuild && role !== 'parent') return ok(false)
  if (isOfBuild || need.groupId === idsOf(user.artifactDirectory).groupId) return ok(true)
  const others = await stored.usable({ repository: to, artifactDirectory })
  return others.ok ? ok(others.value.size > 0) : others
}

/** `com.acme.shop` and `com.acme.web` are; `com.acme` and `com.other` are not. */
function isSameOrganisation({ groupId }: Need, { artifactDirectory }: Version): boolean {
  const [mine, other] = [idsOf(artifactDirectory).groupId.split('.'), groupId.split('.')]
  return mine.slice(0, 2).every((name, at) => name === (other[at] ?? name))
}

/** Modules that need each other in a circle share the last level with those that need them. */
function levelsOf(edges: ReadonlyMap<string, ReadonlySet<string>>): ReadonlyMap<string, number> {
  const levels = new Map<string, number>()
  let left = [...edges]
  for (let level = 1; left.length > 0; level++) {
    const ready = left.filter(([name, needed]) =>
      [...needed].every((other) => other === name || levels.has(other)),
    )
    for (const [name] of ready.length > 0 ? ready : left) levels.set(name, level)
    left = left.filter(([name]) => !levels.has(name))
  }
  return levels
}

function nameOf({ artifactDirectory, version }: Version): string {
  return versionName(artifactDirectory, version)
}
