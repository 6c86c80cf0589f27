/** Finds what the promoted versions need, and builds would not get from the destination. */
import { ok, type Result } from '../../../base/result.ts'
import { type Need, rangeOf } from '../../dependencies/needs.ts'
import { type Needed, reasonOf, type StoredNeeds } from '../../dependencies/stored-needs.ts'
import { artifactDirectoryOf, idsOf } from '../../model/artifact-ids.ts'
import { matchesArtifact } from '../../model/artifact-pattern.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import type { Member } from '../../repositories/repository.ts'
import type { Build } from './modules.ts'

export type PromotedBuild = Build & {
  readonly from: string
  readonly to: string
  /** The destination and the other members of its groups, except for the source. */
  readonly served: readonly Member[]
  /** Reports whether the caller may know that a repository has this artifact. */
  readonly isVisible: (repository: string, artifactDirectory: string) => boolean
}

/** Limit on reported dependencies. It is far more than anyone would promote by hand. */
const LISTED_MAX = 1_000

/**
 * Returns the direct and transitive needs that only the source repository has, following only the
 * needs that `counts`. Omits the artifacts that the caller may not see.
 */
export async function findLeftBehind(
  storedNeeds: StoredNeeds,
  build: PromotedBuild,
  counts: (need: Need) => boolean,
): Promise<Result<readonly Needed[], Refusal>> {
  const dependents = build.artifactDirectories.map((artifactDirectory) => ({
    repository: build.from,
    artifactDirectory,
    version: build.version,
  }))
  const seen = new Set(
    dependents.map(({ artifactDirectory, version }) => versionName(artifactDirectory, version)),
  )
  const needed: Needed[] = []
  // The loop also visits the entries that it appends.
  for (const dependent of dependents) {
    const found = await storedNeeds.of(dependent)
    if (!found.ok) return found
    for (const need of found.value.lists.flat().filter(counts)) {
      const artifactDirectory = artifactDirectoryOf(need)
      const requested = versionName(artifactDirectory, need.version)
      if (seen.has(requested)) continue
      const version = await findVersionLeftBehind(storedNeeds, build, need)
      if (!version.ok) return version
      if (!version.value) {
        seen.add(requested)
        continue
      }
      // For a version range, `artifact` differs from `requested`, and may have been seen before.
      const artifact = versionName(artifactDirectory, version.value)
      if (!seen.has(artifact)) {
        needed.push({ artifact, reason: reasonOf(need, dependent) })
        if (needed.length === LISTED_MAX) return ok(needed)
        dependents.push({ repository: build.from, artifactDirectory, version: version.value })
        seen.add(artifact)
      }
      seen.add(requested)
    }
  }
  return ok(needed)
}

/**
 * Returns the versions that these parents or BOMs manage, and that are left behind or were never
 * deployed. One that no repository has is taken for a module only if it has the POM's version and
 * is in its group or a subgroup. Any other may come from an upstream.
 */
export async function findMissingModules(
  storedNeeds: StoredNeeds,
  build: PromotedBuild,
  pomDirectories: readonly string[],
): Promise<Result<readonly Needed[], Refusal>> {
  const seen = new Set<string>()
  const missing: Needed[] = []
  for (const artifactDirectory of pomDirectories) {
    const pom = { repository: build.from, artifactDirectory, version: build.version }
    const found = await storedNeeds.of(pom)
    if (!found.ok) return found
    for (const need of found.value.lists.flat()) {
      const directory = artifactDirectoryOf(need)
      const artifact = versionName(directory, need.version)
      if (need.role !== 'managed dependency' || seen.has(artifact)) continue
      seen.add(artifact)
      const isModule =
        need.version === build.version &&
        matchesArtifact(idsOf(artifactDirectory).groupId, directory) &&
        build.isVisible(build.to, directory)
      const isMissing = isModule
        ? await isAbsentAfterwards(storedNeeds, build, need)
        : await findVersionLeftBehind(storedNeeds, build, need)
      if (!isMissing.ok) return isMissing
      if (isMissing.value) missing.push({ artifact, reason: reasonOf(need, pom) })
    }
  }
  return ok(missing)
}

/** Returns the source version that satisfies `need`, unless builds get the need without it. */
async function findVersionLeftBehind(
  storedNeeds: StoredNeeds,
  build: PromotedBuild,
  need: Need,
): Promise<Result<string | undefined, Refusal>> {
  const artifactDirectory = artifactDirectoryOf(need)
  if (!build.isVisible(build.from, artifactDirectory)) return ok(undefined)
  const inSource = await storedNeeds.usable({ repository: build.from, artifactDirectory })
  if (!inSource.ok) return inSource
  const chosen = inSource.value.chosenFor(need.version).at(-1)
  if (chosen === undefined) return ok(undefined)
  const isAbsent = await isAbsentAfterwards(storedNeeds, build, need)
  return isAbsent.ok ? ok(isAbsent.value ? chosen : undefined) : isAbsent
}

/** Reports whether neither the promotion nor a repository in `served` satisfies the need. */
async function isAbsentAfterwards(
  storedNeeds: StoredNeeds,
  build: PromotedBuild,
  need: Need,
): Promise<Result<boolean, Refusal>> {
  const artifactDirectory = artifactDirectoryOf(need)
  const matches = rangeOf(need.version) ?? ((version: string) => version === need.version)
  if (build.artifactDirectories.includes(artifactDirectory) && matches(build.version))
    return ok(false)
  for (const { name: repository, type } of build.served) {
    if (repository !== build.to && !build.isVisible(repository, artifactDirectory)) continue
    if (type === 'hosted') {
      const usable = await storedNeeds.usable({ repository, artifactDirectory })
      if (!usable.ok) return usable
      if (usable.value.chosenFor(need.version).length > 0) return ok(false)
    } else {
      const isCached = await storedNeeds.has({
        repository,
        artifactDirectory,
        version: need.version,
      })
      if (!isCached.ok) return isCached
      if (isCached.value) return ok(false)
    }
  }
  return ok(true)
}
