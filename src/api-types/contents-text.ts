/** Display text for artifact contents, shared by the command line and the console. */
import { showCount, showNumber } from '../base/text.ts'
import { abbreviateList, GAP_WEIGHTS, GAP_WORDS } from './advisories-text.ts'
import type {
  Affected,
  AffectedVersions,
  Contents,
  Coverage,
  Match,
  PartlyAnalysedVersion,
  RunningSlice,
} from './contents.ts'

/** Period in which a download counts as recent. It is long enough to include monthly builds. */
export const RECENT_DAYS = 35

/**
 * Describes how a version includes a library, as in `required via g:a:1 → g:b:2` or `in shop.war →
 * lib/a.jar`.
 */
export function describeChain({ groupId, evidence, chain, neededBy }: Match): string {
  const steps = chain.join(' → ')
  const requiredVia = neededBy?.length ? `; required via ${neededBy.join(' → ')}` : ''
  if (groupId === undefined) return `possibly in ${steps} (only the file name matches)`
  switch (evidence) {
    case 'itself':
      return 'is the library itself'
    case 'class-path':
      return `on the class path${requiredVia}`
    case 'dependency':
      return steps === '' ? 'direct dependency' : `required via ${steps}`
    case 'sbom':
      return `listed in ${steps}${requiredVia}`
    default:
      return `in ${steps} (by ${evidence.replace('-', ' ')})${requiredVia}`
  }
}

/** Returns the reasons why the component list may be incomplete, worst first. */
export function describeDoubts({
  unidentified,
  gaps,
}: Pick<Contents, 'unidentified' | 'gaps'>): string[] {
  return [...gaps, ...unidentified.map(({ chain }) => `${chain.join(' → ')} is not identified`)]
}

/** Returns sentences that explain what a response of `affected` may be missing. */
export function describeCoverage(
  affected: Pick<Affected, 'coverage' | 'runningIncomplete' | 'isIndexing' | 'isLimited'>,
): string[] {
  const { coverage, runningIncomplete, isIndexing, isLimited } = affected
  const { versions, notIndexed, incomplete } = coverage
  const total = showCount(versions, 'hosted version')
  const sentences = [
    notIndexed > 0 && `Not indexed yet: ${showNumber(notIndexed)} of ${total}.`,
    isIndexing && notIndexed === 0 && 'Artifacts are being indexed, so some may be missing.',
    incomplete > 0 && describeIncomplete(coverage, total),
    runningIncomplete.length > 0 &&
      `Running applications that were only partly analysed: ${runningIncomplete.join(', ')}.`,
    isLimited &&
      'Artifacts, applications and users that you have no permission to see are omitted.',
  ]
  return sentences.filter((sentence) => sentence !== false)
}

function describeIncomplete(coverage: Coverage, total: string): string {
  const { incomplete, incompleteArtifacts, byWorstGap } = coverage
  const examples = incompleteArtifacts.slice(0, 3).join(', ')
  const summary = `Only partly analysed: ${showNumber(incomplete)} of ${total}, for example ${examples}.`
  const gapCounts = GAP_WEIGHTS.flatMap((weight) => {
    const count = byWorstGap?.[weight]
    return count ? `${GAP_WORDS[weight]}: ${showNumber(count)}` : []
  })
  if (gapCounts.length === 0) return summary
  return `${summary} Counted by the most serious gap in each: ${gapCounts.join(', ')}. To list the gaps: aether advisories gaps`
}

/** Describes how many hosted versions were fully analysed. */
export function describeAnalysed(
  { versions, notIndexed, incomplete }: Coverage,
  isIndexing: boolean,
): string {
  const analysedCount = showNumber(Math.max(0, versions - notIndexed - incomplete))
  const sentences = [
    `Fully analysed: ${analysedCount} of ${showCount(versions, 'hosted version')}.`,
    notIndexed > 0 && `Not indexed yet: ${showNumber(notIndexed)}.`,
    isIndexing && 'Artifacts are being indexed, so some may be missing.',
  ]
  return sentences.filter(Boolean).join(' ')
}

export function describeWorstDoubt({ doubt, totalDoubts }: PartlyAnalysedVersion): string {
  return totalDoubts > 1 ? `${doubt} (and ${totalDoubts - 1} more)` : doubt
}

/** Returns text such as `1.4 (latest), 1.3, 1.2 and 37 more`. */
export function describeVersions({ versions, totalVersions, latest }: AffectedVersions): string {
  const names = versions.map((version) => (version === latest ? `${version} (latest)` : version))
  return abbreviateList(names, undefined, totalVersions)
}

/** Returns text such as `2 on n1, n2 (canary)`. */
export function describeInstances({ instances, role }: RunningSlice): string {
  const nodes = [...new Set(instances.map(({ node }) => node))].sort()
  const where = nodes.length === 0 ? '' : ` on ${abbreviateList(nodes)}`
  return `${instances.length}${where}${ROLE_SUFFIXES[role]}`
}

const ROLE_SUFFIXES = { desired: '', canary: ' (canary)', previous: ' (being replaced)' }
