/**
 * Analyzes the dependencies of a release: the order of its modules, and the dependencies that
 * builds could not resolve.
 */

import { ok, type Result } from '../../../base/result.ts'
import { affectsConsumers, isUnknown, type Need, rangeOf } from '../../dependencies/needs.ts'
import { reasonOf, type StoredNeeds } from '../../dependencies/stored-needs.ts'
import { artifactDirectoryOf, idsOf } from '../../model/artifact-ids.ts'
import { isSameOrganisation } from '../../model/organisation.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import { membersOf, type Repositories } from '../../repositories/repository.ts'
import { mapModules } from './module-plan.ts'

type Version = { readonly artifactDirectory: string; readonly version: string }

type NeedsParts = { readonly stored: StoredNeeds; readonly repositories: Repositories }

export type Release = {
  readonly from: string
  readonly to: string
  readonly versions: readonly Version[]
  /** Reports whether the caller may know that a repository has this artifact. */
  readonly isVisible: (repository: string, artifactDirectory: string) => boolean
  /**
   * Whether every artifact with versions in the destination counts as our own, not only a parent.
   * That is wrong if its claim is shared with an upstream, so the caller needs an override.
   */
  readonly ownsHostedArtifacts?: boolean
}

/** Result of the analysis. The lists contain messages for the user. */
export type ReleaseNeeds = {
  /**
   * Dependency level by `g:a:v`, starting at 1. A module is above its dependencies, except that
   * modules in a cycle and their dependents share the last level.
   */
  readonly levels: ReadonlyMap<string, number>
  readonly missing: readonly string[]
  readonly snapshots: readonly string[]
  /** Warnings about versions whose dependency list may be incomplete. */
  readonly unread: readonly string[]
}

/** Maven's CI-friendly version properties, which the release build sets on its command line. */
const CI_FRIENDLY = /\$\{(?:revision|sha1|changelist)\}/

/** A module of the release, with the dependencies that its POM declares. */
type Module = {
  readonly name: string
  readonly dependencies: readonly Dependency[]
  /** The error if the POM, a parent or a BOM could not be read. */
  readonly fault: { readonly detail: string; readonly missing?: unknown } | undefined
}

type Dependency = {
  readonly need: Need
  /** The module that declares the dependency. */
  readonly dependent: Version
  /** The module of the release that satisfies the dependency, if there is one. */
  readonly sibling: Version | undefined
}

/** A repository that may have a dependency. A stage does not count as hosted. */
type Candidate = { readonly name: string; readonly isHosted: boolean }

export async function analyzeReleaseNeeds(
  parts: NeedsParts,
  release: Release,
): Promise<Result<ReleaseNeeds, Refusal>> {
  const modules = await readModules(parts, release)
  if (!modules.ok) return modules
  const external = externalDependencies(modules.value)
  const snapshots = external.filter(({ need }) => isSnapshot(need.version))
  const nonSnapshots = external.filter(({ need }) => !isSnapshot(need.version))
  const missing = await findMissing(parts, release, nonSnapshots)
  if (!missing.ok) return missing
  return ok({
    levels: levelsOf(new Map(modules.value.map((module) => [module.name, siblingsOf(module)]))),
    missing: [
      ...missing.value.map((dependency) => missingMessage(release, dependency)),
      ...modules.value.flatMap(undefinedPropertyMessages),
    ],
    snapshots: snapshots.map((dependency) => snapshotMessage(release, dependency)),
    unread: modules.value.flatMap(unreadMessages),
  })
}

async function readModules(
  { stored }: NeedsParts,
  { from, versions }: Release,
): Promise<Result<readonly Module[], Refusal>> {
  const byDirectory = Map.groupBy(versions, ({ artifactDirectory }) => artifactDirectory)
  const findSibling = (need: Need) => {
    const matches = matcherOf(need)
    return byDirectory.get(artifactDirectoryOf(need))?.find(({ version }) => matches(version))
  }
  const modules: Module[] = []
  for (const dependent of versions) {
    const found = await stored.of({ repository: from, ...dependent })
    if (!found.ok) return found
    const { lists, fault } = found.value
    const dependencies = lists
      .flat()
      .filter((need) => affectsConsumers(need, groupIdOf(dependent)))
      .map((need) => ({ need, dependent, sibling: findSibling(need) }))
    modules.push({ name: nameOf(dependent), dependencies, fault })
  }
  return ok(modules)
}

/** Returns the names of the release's modules that a consumer of this module also needs. */
function siblingsOf({ dependencies }: Module): ReadonlySet<string> {
  const names = dependencies.flatMap(({ need, sibling }) =>
    need.isTransitive && sibling !== undefined ? nameOf(sibling) : [],
  )
  return new Set(names)
}

/**
 * Returns the dependencies outside the release that matter to consumers, once for each `g:a:v`. A
 * transitive dependency is preferred to any other.
 */
function externalDependencies(modules: readonly Module[]): readonly Dependency[] {
  const byName = new Map<string, Dependency>()
  for (const dependency of modules.flatMap(({ dependencies }) => dependencies)) {
    if (dependency.sibling !== undefined) continue
    const name = neededName(dependency.need)
    if (!byName.get(name)?.need.isTransitive) byName.set(name, dependency)
  }
  return [...byName.values()]
}

async function findMissing(
  parts: NeedsParts,
  release: Release,
  dependencies: readonly Dependency[],
): Promise<Result<readonly Dependency[], Refusal>> {
  const candidates = candidatesOf(parts.repositories, release)
  const found = await mapModules(dependencies, async (dependency) => {
    const missing = await isMissing(parts, release, candidates, dependency)
    return missing.ok ? ok(missing.value ? [dependency] : []) : missing
  })
  return found.ok ? ok(found.value.flat()) : found
}

/**
 * Returns the source, the destination and the members of its groups. Proxies come before the other
 * hosted repositories, because they have most dependencies, and the first hit ends a search.
 */
function candidatesOf(repositories: Repositories, { from, to }: Release): readonly Candidate[] {
  const groups = repositories.all().map(membersOf)
  const members = groups.filter((each) => each.some(({ name }) => name === to)).flat()
  const proxies = members.filter(({ type }) => type === 'proxy')
  const names = new Set([to, ...[...proxies, ...members].map(({ name }) => name), from])
  const hosted = new Set(repositories.hosted().map(({ name }) => name))
  return Array.from(names, (name) => ({ name, isHosted: hosted.has(name) }))
}

function missingMessage({ from, to }: Release, { need, dependent }: Dependency): string {
  const reason = reasonOf(need, { repository: from, ...dependent })
  return `${neededName(need)}, ${reason}, is neither in '${from}' nor in '${to}'.`
}

function snapshotMessage({ from }: Release, { need, dependent }: Dependency): string {
  const reason = reasonOf(need, { repository: from, ...dependent })
  return `${neededName(need)}, ${reason}, is a SNAPSHOT.`
}

function undefinedPropertyMessages({ name, dependencies, fault }: Module): readonly string[] {
  // If a POM could not be read, that POM may define the property.
  if (fault !== undefined) return []
  return dependencies
    .filter(({ need }) => need.isTransitive && CI_FRIENDLY.test(need.version))
    .map(
      ({ need }) =>
        `${name} depends on ${neededName(need)}, but the dependency's version uses a property that no POM defines.`,
    )
}

function unreadMessages({ name, fault }: Module): readonly string[] {
  // A missing POM is normal: often nobody has fetched an upstream parent yet.
  if (fault === undefined || fault.missing !== undefined) return []
  return [`The dependency list of ${name} may be incomplete: ${fault.detail}.`]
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
 * Reports whether a dependency is certainly missing: it is a module of the same build, one of our
 * own parents or a deleted release, and no group that includes the destination has it. Any other
 * dependency may still come from an upstream.
 */
async function isMissing(
  { stored }: NeedsParts,
  { to, isVisible, ownsHostedArtifacts }: Release,
  candidates: readonly Candidate[],
  { need, dependent }: Dependency,
): Promise<Result<boolean, Refusal>> {
  const { version, role, isTransitive } = need
  const artifactDirectory = artifactDirectoryOf(need)
  if (!isTransitive || isUnknown(version) || rangeOf(version) !== undefined) return ok(false)
  const isSameBuild =
    version === dependent.version && isSameOrganisation(need.groupId, groupIdOf(dependent))
  if (!isVisible(to, artifactDirectory)) return ok(false)
  const visible = candidates.filter(({ name }) => isVisible(name, artifactDirectory))
  for (const { name: repository } of visible) {
    const isStored = await stored.has({ repository, artifactDirectory, version })
    if (!isStored.ok) return isStored
    if (isStored.value) return ok(false)
  }
  for (const { name: repository } of visible.filter(({ isHosted }) => isHosted)) {
    const removed = await stored.wasRemoved({ repository, artifactDirectory, version })
    if (!removed.ok || removed.value) return removed
  }
  if (isSameBuild) return ok(true)
  // A parent is our own if it is in the module's group, or has other versions in the destination.
  if (role === 'parent' && need.groupId === groupIdOf(dependent)) return ok(true)
  if (role !== 'parent' && !ownsHostedArtifacts) return ok(false)
  const otherVersions = await stored.usable({ repository: to, artifactDirectory })
  return otherVersions.ok ? ok(otherVersions.value.size > 0) : otherVersions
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

function groupIdOf({ artifactDirectory }: Version): string {
  return idsOf(artifactDirectory).groupId
}

function nameOf({ artifactDirectory, version }: Version): string {
  return versionName(artifactDirectory, version)
}

function neededName(need: Need): string {
  return versionName(artifactDirectoryOf(need), need.version)
}
