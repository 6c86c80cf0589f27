/**
 * Analyzes the dependencies of a release: the order of its modules, and the dependencies that
 * builds could not resolve.
 */
import { ok, type Result } from '../../../base/result.ts'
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
  /** Reports whether the caller may know that a repository has this artifact. */
  readonly isVisible: (repository: string, artifactDirectory: string) => boolean
}

/** Result of the analysis. The lists contain messages for the user. */
export type ReleaseNeeds = {
  /** Dependency level by `g:a:v`, starting at 1. A module depends only on lower levels. */
  readonly levels: ReadonlyMap<string, number>
  readonly missing: readonly string[]
  readonly snapshots: readonly string[]
  /** Warnings about versions whose dependency list may be incomplete. */
  readonly unread: readonly string[]
}

/** Maven's CI-friendly version properties, which the release build sets on its command line. */
const CI_FRIENDLY = /\$\{(?:revision|sha1|changelist)\}/

/** A dependency outside the release, and a module that declares it. */
type ExternalNeed = { readonly need: Need; readonly dependent: Version }

export async function analyzeReleaseNeeds(
  parts: { readonly stored: StoredNeeds; readonly repositories: Repositories },
  release: Release,
): Promise<Result<ReleaseNeeds, Refusal>> {
  const { from, versions } = release
  const byDirectory = Map.groupBy(versions, ({ artifactDirectory }) => artifactDirectory)
  const edges = new Map<string, Set<string>>()
  const externalNeeds = new Map<string, ExternalNeed>()
  const unread: string[] = []
  const unresolved: string[] = []
  for (const dependent of versions) {
    const found = await parts.stored.of({ repository: from, ...dependent })
    if (!found.ok) return found
    const { needs, fault } = found.value
    // A missing POM is normal: often nobody has fetched an upstream parent yet.
    if (fault !== undefined && fault.missing === undefined)
      unread.push(`The dependency list of ${nameOf(dependent)} may be incomplete: ${fault.detail}.`)
    const needed = new Set<string>()
    edges.set(nameOf(dependent), needed)
    for (const need of needs) {
      const artifactDirectory = artifactDirectoryOf(need)
      const matches = matcherOf(need)
      const sibling = byDirectory.get(artifactDirectory)?.find(({ version }) => matches(version))
      const name = versionName(artifactDirectory, need.version)
      // If a POM could not be read, that POM may define the property.
      const hasUndefinedProperty = fault === undefined && CI_FRIENDLY.test(need.version)
      if (need.isTransitive && hasUndefinedProperty)
        unresolved.push(
          `${nameOf(dependent)} depends on ${name}, but the dependency's version uses a property that no POM defines.`,
        )
      if (sibling !== undefined) {
        if (need.isTransitive) needed.add(nameOf(sibling))
        continue
      }
      const external = { need, dependent }
      const isAlreadyTransitive = externalNeeds.get(name)?.need.isTransitive
      if (affectsConsumers(external) && !isAlreadyTransitive) externalNeeds.set(name, external)
    }
  }
  const describe = ([name, { need, dependent }]: readonly [string, ExternalNeed]) =>
    `${name}, ${reasonOf(need, { repository: from, ...dependent })},`
  const released = [...externalNeeds].filter(([, { need }]) => !isSnapshot(need.version))
  const missingFlags = await mapModules(released, ([, external]) =>
    isMissing(parts, release, external),
  )
  if (!missingFlags.ok) return missingFlags
  return ok({
    levels: levelsOf(edges),
    missing: released
      .filter((_, at) => missingFlags.value[at])
      .map((each) => `${describe(each)} is neither in '${from}' nor in '${release.to}'.`)
      .concat(unresolved),
    snapshots: [...externalNeeds]
      .filter(([, { need }]) => isSnapshot(need.version))
      .map((each) => `${describe(each)} is a SNAPSHOT.`),
    unread,
  })
}

/**
 * Returns a predicate for the versions that satisfy a dependency. A version with an undefined
 * property, such as `${revision}`, is assumed to be the release's version.
 */
function matcherOf({ version: needed }: Need): (version: string) => boolean {
  if (isUnknown(needed)) return () => true
  return rangeOf(needed) ?? ((version) => version === needed)
}

/**
 * Reports whether a dependency matters to consumers of the release. Plugins do not, and neither do
 * managed versions of other organisations: a BOM manages hundreds that nobody uses.
 */
function affectsConsumers({ need, dependent }: ExternalNeed): boolean {
  if (need.role === 'plugin') return false
  return need.role !== 'managed dependency' || isSameOrganisation(need, dependent)
}

/**
 * Reports whether a dependency is certainly missing: it is a module of the same build, one of our
 * own parents or a deleted release, and no group that includes the destination has it. Any other
 * dependency may still come from an upstream.
 */
async function isMissing(
  { stored, repositories }: Parameters<typeof analyzeReleaseNeeds>[0],
  { from, to, isVisible }: Release,
  { need, dependent }: ExternalNeed,
): Promise<Result<boolean, Refusal>> {
  const { version, role, isTransitive } = need
  const artifactDirectory = artifactDirectoryOf(need)
  if (!isTransitive || isUnknown(version) || rangeOf(version) !== undefined) return ok(false)
  const isSameBuild = version === dependent.version && isSameOrganisation(need, dependent)
  if (!isVisible(to, artifactDirectory)) return ok(false)
  const groupsWithDestination = repositories
    .all()
    .map((repository) => membersOf(repository).map(({ name }) => name))
    .filter((names) => names.includes(to))
  const isHosted = (repository: string) =>
    repositories.hosted().some(({ name }) => name === repository)
  let wasRemoved = false
  for (const repository of new Set([from, to, ...groupsWithDestination.flat()])) {
    if (!isVisible(repository, artifactDirectory)) continue
    const isStored = await stored.has({ repository, artifactDirectory, version })
    if (!isStored.ok) return isStored
    if (isStored.value) return ok(false)
    const removed = await stored.wasRemoved({ repository, artifactDirectory, version })
    if (!removed.ok) return removed
    if (removed.value && isHosted(repository)) wasRemoved = true
  }
  if (wasRemoved) return ok(true)
  if (isSameBuild) return ok(true)
  if (role !== 'parent') return ok(false)
  // A parent is our own if it is in the module's group, or has other versions in the destination.
  if (need.groupId === idsOf(dependent.artifactDirectory).groupId) return ok(true)
  const otherVersions = await stored.usable({ repository: to, artifactDirectory })
  return otherVersions.ok ? ok(otherVersions.value.size > 0) : otherVersions
}

/**
 * Reports whether two groupIds share their first two segments, as `com.acme.shop` and
 * `com.acme.web` do. If a groupId has only one segment, only that segment is compared.
 */
function isSameOrganisation({ groupId }: Need, { artifactDirectory }: Version): boolean {
  const organisation = idsOf(artifactDirectory).groupId.split('.', 2)
  const neededOrganisation = groupId.split('.', 2)
  return organisation.every(
    (segment, at) => at >= neededOrganisation.length || segment === neededOrganisation[at],
  )
}

/**
 * Assigns each module a level above its dependencies. Modules in a dependency cycle, and their
 * dependents, share the last level.
 */
function levelsOf(edges: ReadonlyMap<string, ReadonlySet<string>>): ReadonlyMap<string, number> {
  const levels = new Map<string, number>()
  let remaining = [...edges]
  for (let level = 1; remaining.length > 0; level++) {
    const ready = remaining.filter(([name, needed]) =>
      [...needed].every((other) => other === name || levels.has(other)),
    )
    const isCycle = ready.length === 0
    for (const [name] of isCycle ? remaining : ready) levels.set(name, level)
    remaining = remaining.filter(([name]) => !levels.has(name))
  }
  return levels
}

function nameOf({ artifactDirectory, version }: Version): string {
  return versionName(artifactDirectory, version)
}
