import { ok, type Result } from '../../../base/result.ts'
import { isMissingPom } from '../../dependencies/effective-poms.ts'
import { type Need, rangeOf } from '../../dependencies/needs.ts'
import { type Needed, reasonOf, type StoredNeeds } from '../../dependencies/stored-needs.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import type { Build } from './modules.ts'

type Move = Build & {
  readonly from: string
  readonly to: string
  /** Whether the caller may know that the source has this artifact. */
  readonly isVisible: (artifactDirectory: string) => boolean
}

/** `warnings` name the versions whose needs are not all known. */
type LeftBehind = { readonly needed: readonly Needed[]; readonly warnings: readonly string[] }

/** Far more than anybody promotes by hand. */
const LISTED_MAX = 1_000

/** What the promoted versions need, directly or through others, and only the source has. */
export async function leftBehind(
  stored: StoredNeeds,
  move: Move,
): Promise<Result<LeftBehind, Refusal>> {
  const users = move.artifactDirectories.map((artifactDirectory) => ({
    repository: move.from,
    artifactDirectory,
    version: move.version,
  }))
  const seen = new Set(
    users.map(({ artifactDirectory, version }) => versionName(artifactDirectory, version)),
  )
  const needed: Needed[] = []
  const warnings: string[] = []
  // The loop also visits what it adds.
  for (const user of users) {
    const found = await stored.of(user)
    if (!found.ok) return found
    const { fault } = found.value
    // It is usual that nobody has fetched a parent of an upstream.
    if (fault !== undefined && !isMissingPom(fault)) {
      warnings.push(
        `The dependency list of ${versionName(user.artifactDirectory, user.version)} may be incomplete: ${fault}.`,
      )
    }
    for (const need of found.value.needs) {
      const artifactDirectory = artifactDirectoryOf(need)
      const asked = versionName(artifactDirectory, need.version)
      if (seen.has(asked) || !move.isVisible(artifactDirectory)) continue
      const version = await versionLeft(stored, move, need)
      if (!version.ok) return version
      const artifact = version.value && versionName(artifactDirectory, version.value)
      if (version.value && artifact && !seen.has(artifact)) {
        if (needed.push({ artifact, reason: reasonOf(need, user) }) === LISTED_MAX)
          return ok({ needed, warnings })
        users.push({ repository: move.from, artifactDirectory, version: version.value })
        seen.add(artifact)
      }
      seen.add(asked)
    }
  }
  return ok({ needed, warnings })
}

/** The version of the source that meets a need, if the destination has none. */
async function versionLeft(
  stored: StoredNeeds,
  move: Move,
  need: Need,
): Promise<Result<string | undefined, Refusal>> {
  const artifactDirectory = artifactDirectoryOf(need)
  const range = rangeOf(need.version) ?? ((version: string) => version === need.version)
  if (move.artifactDirectories.includes(artifactDirectory) && range(move.version))
    return ok(undefined)
  const here = await stored.usable({ repository: move.from, artifactDirectory })
  if (!here.ok) return here
  const chosen = here.value.chosenFor(need.version).at(-1)
  if (chosen === undefined) return ok(undefined)
  const there = await stored.usable({ repository: move.to, artifactDirectory })
  if (!there.ok) return there
  return ok(there.value.chosenFor(need.version).length > 0 ? undefined : chosen)
}
