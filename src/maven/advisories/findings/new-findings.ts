/**
 * Detects new findings in running applications and recent releases, by comparing the current
 * advisory set with an earlier set, the baseline.
 */
import type { AdvisorySummary, Finding } from '../../../api-types/advisories.ts'
import { allFindings } from '../../../api-types/advisories-text.ts'
import type { AdvisoryAlert } from '../../../slice/index.ts'
import { formatGa, formatGav, type Gav, parseGav } from '../../model/coordinates.ts'
import { baseVersionOf, isSnapshot } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ContentsService } from '../contents/contents-service.ts'
import {
  type UsingVersion,
  type UsingVersionGroup,
  versionsOfGroup,
} from '../contents/library-uses.ts'
import { namesOf } from '../osv/advisory.ts'
import { type AdvisorySet, compareAdvisories } from '../osv/advisory-set.ts'
import type { Matcher } from '../osv/matcher.ts'
import { checkContents, isOpen } from './checked.ts'
import { scanUsingVersions } from './using-versions.ts'

export type Alert = {
  readonly advisory: AdvisorySummary
  readonly running: AdvisoryAlert['running'][number][]
  readonly released: AdvisoryAlert['released'][number][]
}

export type NewAlertsQuery = {
  readonly scope: Scope
  readonly baseline: AdvisorySet
  readonly releasedSinceMs: number
  readonly signal: AbortSignal
}

/** Returns one alert per advisory with new findings, worst first. Rejects with `ReadFailure`. */
export async function findNewAlerts(
  contents: ContentsService,
  matcher: Matcher,
  { scope, baseline, releasedSinceMs, signal }: NewAlertsQuery,
): Promise<Alert[]> {
  // A finding is new if the baseline had no advisory for this vulnerability and version. An
  // advisory that was extended to this version is therefore new, but a second advisory for the same
  // vulnerability is not.
  const isNewAndOpen = (finding: Finding) => {
    const gav = parseGav(finding.component)
    const baselineMatches = baseline.match(formatGa(gav), baseVersionOf(gav.version))
    const baselineNames = new Set(baselineMatches.flatMap(({ advisory }) => namesOf(advisory)))
    return isOpen(finding) && !namesOf(finding.advisory).some((name) => baselineNames.has(name))
  }
  const newFindingsIn = (library: Gav, product?: Gav) =>
    matcher.findings([library], product).filter(isNewAndOpen)
  const alerts = new Map<string, Alert>()
  const alertOf = (advisory: AdvisorySummary) => {
    const alert = alerts.get(advisory.id) ?? { advisory, running: [], released: [] }
    alerts.set(advisory.id, alert)
    return alert
  }

  const { slices } = orThrow(await contents.running(scope))
  for (const { blueprint, slice, artifact, contents: sliceContents } of slices) {
    for (const finding of allFindings(checkContents(matcher, sliceContents)).filter(isNewAndOpen)) {
      alertOf(finding.advisory).running.push({ blueprint, slice, artifact, ...hitOf(finding) })
    }
  }

  orThrow(await contents.catchUp(scope))
  const isWanted = (library: Gav) => newFindingsIn(library).length > 0
  const query = { scope, set: matcher.set, isWanted, signal }
  for await (const groups of scanUsingVersions(contents, query)) {
    for (const usingVersion of recentReleases(groups, releasedSinceMs)) {
      const release = { repository: usingVersion.repository, artifact: formatGav(usingVersion) }
      for (const finding of newFindingsIn(usingVersion.use, usingVersion)) {
        alertOf(finding.advisory).released.push({ ...release, ...hitOf(finding) })
      }
    }
  }
  return [...alerts.values()].sort((a, b) => compareAdvisories(a.advisory, b.advisory))
}

function hitOf({ component, fixedIn, isProbable }: Finding) {
  return { component, fixedIn, isProbable }
}

/** Returns the releases that were updated since `sinceMs`, newest first. */
function recentReleases(groups: readonly UsingVersionGroup[], sinceMs: number): UsingVersion[] {
  return groups
    .flatMap((group) => {
      const versions = group.versions.filter(
        (it) => it.updatedMs >= sinceMs && !isSnapshot(it.version),
      )
      return versionsOfGroup({ ...group, versions })
    })
    .sort((a, b) => b.updatedMs - a.updatedMs)
}
