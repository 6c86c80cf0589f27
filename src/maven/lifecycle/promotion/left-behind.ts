import { ok, type Result } from '../../../base/result.ts'
import { type Need, rangeOf } from '../../dependencies/needs.ts'
import { type Needed, reasonOf, type StoredNeeds } from '../../dependencies/stored-needs.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import type { Build } from './modules.ts'

type PromotedBuild = Build & {
  readonly from: string
  readonly to: string
  /** Reports whether the caller may know that the source repository has this artifact. */
  readonly isVisible: (artifactDirectory: string) => boolean
}

/** Dependencies that a promotion leaves behind, and warnings about incomplete dependency lists. */
type LeftBehind = { readonly needed: readonly Needed[]; readonly warnings: readonly string[] }

/** Limit on reported dependencies. It is far more than anyone would promote by hand. */
const LISTED_MAX = 1_000

/**
 * Returns the direct and transitive dependencies of the promoted versions that exist in the source
 * repository but not in the destination. Omits the artifacts that the caller may not see.
 */
export async function findLeftBehind(
  storedNeeds: StoredNeeds,
  build: PromotedBuild,
): Promise<Result<LeftBehind, Refusal>> {
  const dependents = build.artifactDirectories.map((artifactDirectory) => ({
    repository: build.from,
    artifactDirectory,
    version: build.version,
  }))
  const seen = new Set(
    dependents.map(({ artifactDirectory, version }) => versionName(artifactDirectory, version)),
  )
  const needed: Needed[] = []
  const warnings: string[] = []
  // The loop also visits the entries that it appends.
  for (const dependent of dependents) {
    const found = await storedNeeds.of(dependent)
    if (!found.ok) return found
    const { fault } = found.value
    // A missing POM is normal: often nobody has fetched an upstream parent yet.
    if (fault !== undefined && fault.missing === undefined) {
      warnings.push(
        `The dependency list of ${versionName(dependent.artifactDirectory, dependent.version)} may be incomplete: ${fault.detail}.`,
      )
    }
    for (const need of found.value.lists.flat()) {
      const artifactDirectory = artifactDirectoryOf(need)
      const requested = versionName(artifactDirectory, need.version)
      if (seen.has(requested) || !build.isVisible(artifactDirectory)) continue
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
        if (needed.length === LISTED_MAX) return ok({ needed, warnings })
        dependents.push({ repository: build.from, artifactDirectory, version: version.value })
        seen.add(artifact)
      }
      seen.add(requested)
    }
  }
  return ok({ needed, warnings })
}

/**
 * Returns the source version that satisfies `need`. Returns undefined if there is none, or if the
 * destination or the promotion itself satisfies the need.
 */
async function findVersionLeftBehind(
  storedNeeds: StoredNeeds,
  build: PromotedBuild,
  need: Need,
): Promise<Result<string | undefined, Refusal>> {
  const artifactDirectory = artifactDirectoryOf(need)
  const matches = rangeOf(need.version) ?? ((version: string) => version === need.version)
  if (build.artifactDirectories.includes(artifactDirectory) && matches(build.version))
    return ok(undefined)
  const inSource = await storedNeeds.usable({ repository: build.from, artifactDirectory })
  if (!inSource.ok) return inSource
  const chosen = inSource.value.chosenFor(need.version).at(-1)
  if (chosen === undefined) return ok(undefined)
  const inDestination = await storedNeeds.usable({ repository: build.to, artifactDirectory })
  if (!inDestination.ok) return inDestination
  return ok(inDestination.value.chosenFor(need.version).length > 0 ? undefined : chosen)
}
