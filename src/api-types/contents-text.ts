/** The words for contents that the command line and the console share. */
import { showCount } from '../base/text.ts'
import { firstOf, GAP_WEIGHTS, GAP_WORDS } from './advisories-text.ts'
import type {
  Affected,
  AffectedVersions,
  Contents,
  Coverage,
  Match,
  PartlyKnown,
  RunningSlice,
} from './contents.ts'

/** Downloads of this many days count as recent: a build that runs monthly is among them. */
export const RECENT_DAYS = 35

/** How a version has a library: `required via g:a:1 → g:b:2`, `in shop.war → lib/a.jar`. */
export function describeChain({ groupId, evidence, chain, neededBy }: Match): string {
  const steps = chain.join(' → ')
  const through = neededBy?.length ? `; required via ${neededBy.join(' → ')}` : ''
  if (groupId === undefined) return `possibly in ${steps} (only the file name matches)`
  switch (evidence) {
    case 'itself':
      return 'is the library itself'
    case 'class-path':
      return `on the class path${through}`
    case 'dependency':
      return steps === '' ? 'direct dependency' : `required via ${steps}`
    case 'sbom':
      return `listed in ${steps}${through}`
    default:
      return `in ${steps} (by ${evidence.replace('-', ' ')})${through}`
  }
}

/** Clauses that say why the components may not be all, worst first. Empty when they are. */
export function describeDoubts({
  unidentified,
  gaps,
}: Pick<Contents, 'unidentified' | 'gaps'>): string[] {
  return [...gaps, ...unidentified.map(({ chain }) => `${chain.join(' → ')} is not identified`)]
}

/** Sentences that say what an answer of `affected` may lack. */
export function describeCoverage(
  affected: Pick<Affected, 'coverage' | 'runningIncomplete' | 'isIndexing' | 'isLimited'>,
): string[] {
  const { coverage, runningIncomplete, isIndexing, isLimited } = affected
  const { versions, notIndexed, incomplete, incompleteArtifacts, byWorstGap } = coverage
  const kinds = GAP_WEIGHTS.flatMap((it) =>
    byWorstGap?.[it] ? `${GAP_WORDS[it]}: ${byWorstGap[it].toLocaleString('en')}` : [],
  )
  const all = showCount(versions, 'hosted version')
  const sentences = [
    notIndexed > 0 && `Not indexed yet: ${notIndexed.toLocaleString('en')} of ${all}.`,
    isIndexing && notIndexed === 0 && 'Artifacts are being indexed, so some may be missing.',
    incomplete > 0 &&
      `Only partly analysed: ${incomplete.toLocaleString('en')} of ${all}, ` +
        `for example ${incompleteArtifacts.slice(0, 3).join(', ')}` +
        (kinds.length > 0
          ? `. Counted by the most serious gap in each: ${kinds.join(', ')}. To list the gaps: aether advisories gaps`
          : '.'),
    runningIncomplete.length > 0 &&
      `Running applications that were only partly analysed: ${runningIncomplete.join(', ')}.`,
    isLimited &&
      'Artifacts, applications and users that you have no permission to see are omitted.',
  ]
  return sentences.filter((sentence) => sentence !== false)
}

/** Sentences that say how many hosted versions are fully known. */
export function describeKnown(
  { versions, notIndexed, incomplete }: Coverage,
  isIndexing: boolean,
): string {
  const known = Math.max(0, versions - notIndexed - incomplete).toLocaleString('en')
  const sentences = [
    `Fully analysed: ${known} of ${showCount(versions, 'hosted version')}.`,
    notIndexed > 0 && `Not indexed yet: ${notIndexed.toLocaleString('en')}.`,
    isIndexing && 'Artifacts are being indexed, so some may be missing.',
  ]
  return sentences.filter(Boolean).join(' ')
}

export function describeWorstDoubt({ doubt, totalDoubts }: PartlyKnown): string {
  return totalDoubts > 1 ? `${doubt} (and ${totalDoubts - 1} more)` : doubt
}

/** `1.4 (latest), 1.3, 1.2 and 37 more` */
export function describeVersions({ versions, totalVersions, latest }: AffectedVersions): string {
  const names = versions.map((it) => (it === latest ? `${it} (latest)` : it))
  return firstOf(names, undefined, totalVersions)
}

/** `2 on n1, n2 (canary)` */
export function describeInstances({ instances, role }: RunningSlice): string {
  const nodes = [...new Set(instances.map(({ node }) => node))].sort()
  const where = nodes.length === 0 ? '' : ` on ${firstOf(nodes)}`
  return `${instances.length}${where}${ROLES[role]}`
}

const ROLES = { desired: '', canary: ' (canary)', previous: ' (being replaced)' }
