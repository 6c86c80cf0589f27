/** Lists the hosted versions that have gaps. */
import { GAP_WEIGHTS } from '../../../api-types/advisories-text.ts'
import type { PartlyAnalysedVersion } from '../../../api-types/contents.ts'
import { describeDoubts } from '../../../api-types/contents-text.ts'
import type { Principal } from '../../../slice/index.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGav } from '../../model/coordinates.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { visibleTo } from './analysis.ts'
import type { ContentsStore, ContentsSummary } from './contents-store.ts'

export type SummarisedArtifact = ArtifactKey & { readonly summary: ContentsSummary }

/**
 * Returns up to `limit` versions, worst gap first. Within one gap weight, the most recently updated
 * artifact comes first, and its versions follow from the latest deploy. Rejects with `ReadFailure`.
 */
export async function partlyKnownVersions(
  index: ContentsStore,
  artifacts: readonly SummarisedArtifact[],
  { principal, limit }: { readonly principal: Principal; readonly limit: number },
): Promise<PartlyAnalysedVersion[]> {
  const latestFirst = artifacts.toSorted((a, b) => b.summary.updatedMs - a.summary.updatedMs)
  const found: PartlyAnalysedVersion[] = []
  for (const worstGap of GAP_WEIGHTS) {
    for (const key of latestFirst.filter(({ summary }) => summary.byWorstGap?.[worstGap])) {
      if (found.length === limit) return found
      const entries = [...(await index.versions(key))]
        .filter(([, entry]) => entry.worstGap === worstGap)
        .sort(([, a], [, b]) => b.updatedMs - a.updatedMs)
      for (const [version, entry] of entries.slice(0, limit - found.length)) {
        const analysis = await index.analysis(key, version, entry)
        const doubts = analysis ? describeDoubts(visibleTo(principal, analysis)) : []
        const [doubt = 'it is being scanned again'] = doubts
        const artifact = formatGav({ ...idsOf(key.artifactDirectory), version })
        found.push({
          artifact,
          repository: key.repository,
          worstGap,
          doubt,
          totalDoubts: doubts.length,
        })
      }
    }
  }
  return found
}
