/** Iterates over the hosted versions that contain a library with an advisory. */

import type { Gav } from '../../model/coordinates.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ContentsService } from '../contents/contents-service.ts'
import { HOLDS } from '../contents/contents-store.ts'
import {
  findLibraryUses,
  type LibraryUse,
  type UsingVersionGroup,
} from '../contents/library-uses.ts'
import type { AdvisorySet } from '../osv/advisory-set.ts'

/**
 * Number of library uses (occurrences of a library version in a hosted artifact) that are buffered
 * before the artifacts' versions are read. With a smaller buffer, each artifact is read more often.
 */
const BUFFERED_USES_MAX = 50_000

/** Artifacts per batch. The versions of all these artifacts are in memory together. */
const ARTIFACTS_PER_BATCH = 32

export type UsingVersionQuery = {
  readonly scope: Scope
  readonly set: AdvisorySet
  readonly isWanted: (library: Gav) => boolean
  /** Stops the iteration early. */
  readonly signal: AbortSignal
}

/**
 * Yields the using versions in batches. All versions of an artifact that contain one library are in the
 * same batch. Rejects with `ReadFailure`.
 */
export async function* scanUsingVersions(
  contents: ContentsService,
  { scope, set, isWanted, signal }: UsingVersionQuery,
): AsyncGenerator<readonly UsingVersionGroup[]> {
  const names = [...set.packages('low')]
  // The index lists an unidentified jar as `:<artifactId>`, guessed from the jar's file name.
  const namesWithoutGroup = names.map((name) => name.slice(name.indexOf(':')))
  const prefixOf = (name: string) => {
    const [groupId, artifactId = ''] = name.split(':')
    return `${groupId}:${artifactId}:`
  }
  // The libraries are visited in the order of their postings.
  const libraries = [...new Set([...names, ...namesWithoutGroup].map(prefixOf))].sort()
  const postings = contents.index.store.ascendingScans(HOLDS)
  let uses: LibraryUse[] = []
  for (const [index, name] of libraries.entries()) {
    if (signal.aborted) return
    const [groupId = '', artifactId = ''] = name.split(':')
    const includes = (version: string) => isWanted({ groupId, artifactId, version })
    const found = await findLibraryUses(postings, scope, { groupId, artifactId }, includes)
    for (const use of found) uses.push(use)
    const isLast = index === libraries.length - 1
    if (uses.length < BUFFERED_USES_MAX && !isLast) continue
    const artifacts = [...Map.groupBy(uses, (it) => it.artifact.artifactDirectory).values()]
    uses = []
    while (artifacts.length > 0 && !signal.aborted) {
      const batch = artifacts.splice(0, ARTIFACTS_PER_BATCH).flat()
      yield orThrow(await contents.usingVersions(batch))
    }
  }
}
