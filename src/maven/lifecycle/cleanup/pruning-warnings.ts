/** Tells the reader of a cleanup's report how the pruning after a deploy differs from it. */
import type { DistributedMap } from '../../../base/port.ts'
import { showBytes } from '../../../base/quantity.ts'
import { showCount } from '../../../base/text.ts'
import type { Needed } from '../../dependencies/stored-needs.ts'
import type { SearchIndex } from '../../search/search-index.ts'
import { hasIndexedUser } from './build-pruning.ts'
import type { BuildsReport } from './surplus-builds.ts'

export type PruningWarningParts = {
  readonly map: DistributedMap
  readonly index: Pick<SearchIndex, 'refresh'>
}

/** Number of builds that a warning names. It counts the others. */
const NAMED_MAX = 10

export async function pruningWarnings(
  parts: PruningWarningParts,
  surplus: BuildsReport | undefined,
  neededBuilds: readonly Needed[],
): Promise<readonly string[]> {
  const warnings: string[] = []
  // The 0.6.0 CLI prints warnings but ignores `surplus`, so repeat its totals.
  if (surplus?.builds) {
    const builds = `${showCount(surplus.builds, 'old build')} (${showBytes(surplus.bytes)})`
    warnings.push(
      `A manual cleanup moves ${builds} beyond snapshot-builds-max to the trash. ` +
        "A deploy deletes its version's old builds permanently, even in excluded artifacts, " +
        'unless they are running or "Used by" lists a dependent.',
    )
  }
  const unprotected = await findUnprotected(parts, neededBuilds)
  if (unprotected.length > 0) {
    const more = unprotected.length > NAMED_MAX ? ` and ${unprotected.length - NAMED_MAX} more` : ''
    warnings.push(
      'Later deploys of their version may permanently delete these needed builds, because ' +
        `"Used by" lists no dependent for them: ${unprotected.slice(0, NAMED_MAX).join(', ')}${more}.`,
    )
  }
  return warnings
}

async function findUnprotected(
  { map, index }: PruningWarningParts,
  neededBuilds: readonly Needed[],
): Promise<string[]> {
  if (neededBuilds.length > 0) await index.refresh()
  const unprotected: string[] = []
  for (const { artifact } of neededBuilds) {
    const isUsed = await hasIndexedUser(map, artifact)
    if (!isUsed.ok || !isUsed.value) unprotected.push(artifact)
  }
  return unprotected
}
