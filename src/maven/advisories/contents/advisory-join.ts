/**
 * Connects advisories with contents: the libraries that an advisory affects, and an SBOM's
 * findings.
 */
import type { Dismissal, Finding, Severity } from '../../../api-types/advisories.ts'
import { NO_ADVISORIES, stalenessWarning } from '../../../api-types/advisories-text.ts'
import type { Affected, Contents } from '../../../api-types/contents.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { formatGa, formatGav, parseGav } from '../../model/coordinates.ts'
import { type Advisory, affects } from '../osv/advisory.ts'
import { attributionOf } from '../osv/attribution.ts'
import type { Matcher } from '../osv/matcher.ts'
import type { WantedLibrary } from './affected.ts'
import { referenceOf, type SbomOptions } from './cyclonedx.ts'

/**
 * Returns one entry per affected library. It matches the versions that any of the advisories
 * affects.
 */
export function librariesOf(advisories: readonly Advisory[]): WantedLibrary[] {
  const packages = advisories.flatMap((advisory) => advisory.packages)
  const byName = Map.groupBy(packages, ({ name }) => name)
  return Array.from(byName, ([name, entries]) => {
    const { groupId, artifactId } = parseGav(name)
    const includes = (version: string) => entries.some((it) => affects(it, version))
    return { groupId, artifactId, includes }
  })
}

/** Returns the fix for each library version that is running or in an artifact's latest version. */
export function upgradesFor(matcher: Matcher, { running, hosted }: Affected) {
  const current = [...running, ...hosted.filter(({ latest }) => latest !== undefined)]
  const names = current.flatMap(({ library: { groupId, artifactId, version } }) =>
    groupId ? formatGav({ groupId, artifactId, version }) : [],
  )
  return Array.from(new Set(names), (name) => matcher.upgradeOf(name))
}

/**
 * Returns the CycloneDX `vulnerabilities`, and notes on the age and source of the advisory data.
 */
export function findingsForSbom(
  matcher: Matcher,
  { components }: Contents,
  timeMs: number,
): SbomOptions {
  const { status } = matcher
  if (status === undefined) return { timeMs, notes: [['warning', NO_ADVISORIES]] }
  const own = components.find(({ evidence }) => evidence === 'itself')
  const findings = matcher.findings(components, own)
  const stale = stalenessWarning(status, timeMs)
  const credits = new Set(findings.map(({ advisory }) => attributionOf(advisory.id)))
  return {
    timeMs,
    vulnerabilities: findings.map(vulnerabilityOf),
    notes: [
      ['advisories-checked', new Date(status.checkedMs).toISOString()],
      ['advisories-newest', new Date(status.newestMs).toISOString()],
      ...(stale === undefined ? [] : [['warning', `The advisories are old. ${stale}`] as const]),
      ...Array.from(credits, (credit) => ['attribution', credit] as const),
    ],
  }
}

const RATINGS: Readonly<Record<Severity, string>> = {
  malicious: 'critical',
  critical: 'critical',
  high: 'high',
  unrated: 'unknown',
  moderate: 'medium',
  low: 'low',
}

/**
 * Converts a finding to a CycloneDX vulnerability. Components do not share a vulnerability, because
 * their fixes and dismissals may differ.
 */
function vulnerabilityOf({ advisory, component, fixedIn, dismissal }: Finding): object {
  const gav = parseGav(component)
  return {
    id: advisory.id,
    source: { name: 'OSV' },
    references: advisory.aliases.map((id) => ({ id, source: { name: id.split('-', 1)[0] } })),
    ratings: [{ severity: RATINGS[advisory.severity] }],
    description: advisory.summary,
    recommendation: fixedIn && `Upgrade ${formatGa(gav)} to ${fixedIn}.`,
    analysis: dismissal && analysisOf(dismissal),
    affects: [{ ref: referenceOf(gav) }],
  }
}

/** Maps OpenVEX justifications to their CycloneDX equivalents. */
const JUSTIFICATIONS: Readonly<Record<NonNullable<Dismissal['justification']>, string>> = {
  component_not_present: 'code_not_present',
  vulnerable_code_not_present: 'code_not_present',
  vulnerable_code_not_in_execute_path: 'code_not_reachable',
  vulnerable_code_cannot_be_controlled_by_adversary: 'requires_environment',
  inline_mitigations_already_exist: 'protected_by_mitigating_control',
}

/**
 * Converts a dismissal to a CycloneDX analysis. A dismissal without a justification means that the
 * vulnerability exists and its risk is accepted.
 */
function analysisOf({ justification, reason, untilMs }: Dismissal): object {
  const detail = `${reason} (dismissed until ${formatUtcDate(untilMs)})`
  return justification === undefined
    ? { state: 'exploitable', detail }
    : { state: 'not_affected', justification: JUSTIFICATIONS[justification], detail }
}
