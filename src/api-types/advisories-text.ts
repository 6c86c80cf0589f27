/** Display text and ordering for advisories. It imports no schemas, to keep the console small. */

import { DAY_MS } from '../base/duration.ts'
import { showCount } from '../base/text.ts'

/** Severities, worst first. `unrated` ranks above `moderate`, because it may not be harmless. */
export const SEVERITIES = ['malicious', 'critical', 'high', 'unrated', 'moderate', 'low'] as const

type Severity = (typeof SEVERITIES)[number]

type RatedFinding = { readonly advisory: { readonly severity: Severity } }

/** Returns a negative number if `a` is worse than `b`. */
export function compareSeverities(a: Severity, b: Severity): number {
  return SEVERITIES.indexOf(a) - SEVERITIES.indexOf(b)
}

export function isAtLeast(severity: Severity, threshold: Severity): boolean {
  return compareSeverities(severity, threshold) <= 0
}

/** Returns the confirmed and probable findings of a check, worst first. */
export function allFindings<T extends RatedFinding>(report: {
  readonly findings: readonly T[]
  readonly probable?: readonly T[] | undefined
}): T[] {
  const { findings, probable = [] } = report
  return [...findings, ...probable].sort((a, b) =>
    compareSeverities(a.advisory.severity, b.advisory.severity),
  )
}

/**
 * Kinds of scan gap, worst first: the scan stopped early, a file was not read, or a library was not
 * identified.
 */
export const GAP_WEIGHTS = ['aborted', 'unread', 'unidentified'] as const

export const GAP_WORDS = {
  aborted: 'scan aborted',
  unread: 'not read',
  unidentified: 'not identified',
} as const

/** Returns the best-known name of an advisory: its CVE if it has exactly one, otherwise its id. */
export function commonName({ id, aliases }: { id: string; aliases: readonly string[] }): string {
  const [cve, ...others] = aliases.filter((alias) => alias.startsWith('CVE-'))
  return cve !== undefined && others.length === 0 ? cve : id
}

/** The OpenVEX justifications for why a product is not affected. */
export const JUSTIFICATIONS = [
  'component_not_present',
  'vulnerable_code_not_present',
  'vulnerable_code_not_in_execute_path',
  'vulnerable_code_cannot_be_controlled_by_adversary',
  'inline_mitigations_already_exist',
] as const

export const NO_ADVISORIES =
  'No advisories are loaded, so nothing is checked. Load them: aether advisories update'

type Freshness = {
  readonly newestMs: number
  readonly failure?: { readonly detail: string } | undefined
}

/** Age at which the advisories count as stale. OSV changes some Maven record nearly every day. */
const STALE_DAYS = 14

/** Returns a warning if the loaded advisories may be out of date. */
export function stalenessWarning(
  { failure, newestMs }: Freshness,
  nowMs: number,
): string | undefined {
  if (failure !== undefined) return `The last download failed. ${failure.detail}`
  const days = Math.floor((nowMs - newestMs) / DAY_MS)
  if (days < STALE_DAYS) return undefined
  return `Vulnerabilities published in the last ${days} days are not included.`
}

/** Abbreviates a list of `total` names, as in `a, b and 3 more`. */
export function abbreviateList(
  names: readonly string[],
  shownMax = 3,
  total = names.length,
): string {
  const first = names.slice(0, shownMax)
  const list = first.join(', ')
  const omitted = total - first.length
  return omitted > 0 ? `${list} and ${omitted} more` : list
}

type Hosted = {
  readonly artifacts: readonly string[]
  readonly totalArtifacts: number
  readonly totalVersions: number
}

/** Returns text such as `12 versions of g:a, g:b and 3 more`, or '' if there are no versions. */
export function describeHosted({ artifacts, totalArtifacts, totalVersions }: Hosted): string {
  if (totalVersions === 0) return ''
  return `${showCount(totalVersions, 'version')} of ${abbreviateList(artifacts, 2, totalArtifacts)}`
}

/** Returns the canonical advisory id if the search query is one, otherwise undefined. */
export function advisoryIdIn(query: string): string | undefined {
  const text = query.trim()
  if (/^(?:CVE|MAL)-\d{4}-\d+$/i.test(text)) return text.toUpperCase()
  return /^GHSA(?:-\w{4}){3}$/i.test(text) ? `GHSA${text.slice(4).toLowerCase()}` : undefined
}

/** URL of OSV's export for Maven. A node downloads it only if an administrator requests that. */
export const OSV_EXPORT_URL = 'https://storage.googleapis.com/osv-vulnerabilities/Maven/all.zip'

export function updateWarnings(update: {
  readonly unreadable: number
  readonly problems?: readonly string[] | undefined
}): string[] {
  const { unreadable, problems = [] } = update
  const total = `skipped ${showCount(unreadable, 'file')} not in OSV format`
  return unreadable === 0 ? [...problems] : [...problems, total]
}

export function describeRefusal(repository: string, versions: number, days: number): string {
  return `${repository} would reject ${showCount(versions, 'version')} that builds have downloaded in the last ${days} days`
}
