/** Walks the hosted versions that have a library with an advisory. */

import type { Gav } from '../../model/coordinates.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ContentsService } from '../contents/contents-service.ts'
import type { HolderGroup, Holding } from '../contents/holdings.ts'
import type { AdvisorySet } from '../osv/advisory-set.ts'

/** Kept in memory before their versions are read. With fewer, each artifact is read more often. */
const HOLDINGS_AT_ONCE = 50_000

/** Their versions are in memory together. */
const ARTIFACTS_AT_ONCE = 32

export type HolderQuery = {
  readonly scope: Scope
  readonly set: AdvisorySet
  readonly isWanted: (library: Gav) => boolean
  /** Ends the walk early. */
  readonly signal: AbortSignal
}

/** A batch has all holders that an artifact has of a library. Rejects with `ReadFailure`. */
export async function* hostedHolders(
  contents: ContentsService,
  { scope, set, isWanted, signal }: HolderQuery,
): AsyncGenerator<readonly HolderGroup[]> {
  const names = [...set.packages('low')]
  // Without its group, a name finds the unidentified jars that are called so.
  const ofFiles = new Set(names.map((name) => name.slice(name.indexOf(':'))))
  const libraries = orThrow(await contents.occurring([...names, ...ofFiles]))
  let holdings: Holding[] = []
  for (const [at, name] of libraries.entries()) {
    if (signal.aborted) return
    const [groupId = '', artifactId = ''] = name.split(':')
    const includes = (version: string) => isWanted({ groupId, artifactId, version })
    const found = orThrow(await contents.holdings(scope, { groupId, artifactId }, includes))
    holdings = holdings.concat(found)
    if (holdings.length < HOLDINGS_AT_ONCE && at + 1 < libraries.length) continue
    const artifacts = [...Map.groupBy(holdings, (it) => it.artifact.artifactDirectory).values()]
    holdings = []
    while (artifacts.length > 0 && !signal.aborted) {
      yield orThrow(await contents.holders(artifacts.splice(0, ARTIFACTS_AT_ONCE).flat()))
    }
  }
}
