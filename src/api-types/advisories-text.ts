/** The words and the order of advisories. Plain code, so that the console loads no schemas. */
import { showCount } from '../base/text.ts'

/** Worst first. An advisory without a rating is not taken for a harmless one. */
export const SEVERITIES = ['malicious', 'critical', 'high', 'unrated', 'moderate', 'low'] as const

type Severity = (typeof SEVERITIES)[number]

/** Negative when `a` is worse than `b`. */
export function compareSeverities(a: Severity, b: Severity): number {
  return SEVERITIES.indexOf(a) - SEVERITIES.indexOf(b)
}

export function isAtLeast(severity: Severity, threshold: Severity): boolean {
  return compareSeverities(severity, threshold) <= 0
}

/** The certain and the probable findings of a check, worst first. */
export function allFindings<
  T extends { readonly advisory: { readonly severity: Severity } },
>(checked: { readonly findings: readonly T[]; readonly probable?: readonly T[] | undefined }): T[] {
  const { findings, probable = [] } = checked
  return [...findings, ...probable].sort((a, b) =>
    compareSeverities(a.advisory.severity, b.advisory.severity),
  )
}

/** Worst first: a scan that stopped early, something that was not read, or was not identified. */
export const GAP_WEIGHTS = ['aborted', 'unread', 'unidentified'] as const

export const GAP_WORDS = {
  aborted: 'scan aborted',
  unread: 'not read',
  unidentified: 'not identified',
} as const

/** The name that people know: the CVE, if the advisory has exactly one. */
export function commonName({ id, aliases }: { id: string; aliases: readonly string[] }): string {
  const [cve, ...others] = aliases.filter((alias) => alias.startsWith('CVE-'))
  return cve !== undefined && others.length === 0 ? cve : id
}

/** Those of OpenVEX, for a product that is not affected. */
export const JUSTIFICATIONS = [
  'component_not_present',
  'vulnerable_code_not_present',
  'vulnerable_code_not_in_execute_path',
  'vulnerable_code_cannot_be_controlled_by_adversary',
  'inline_mitigations_already_exist',
] as const

export const NO_ADVISORIES =
  'No advisories are loaded, so nothing is checked. Load them: aether advisories update'

type Age = {
  readonly newestMs: number
  readonly failure?: { readonly detail: string } | undefined
}

/** OSV changes some record for Maven nearly every day. */
const STALE_DAYS = 14

/** A sentence, if the set may lack what is known by now. */
export function staleness({ failure, newestMs }: Age, nowMs: number): string | undefined {
  if (failure !== undefined) return `The last download failed. ${failure.detail}`
  const days = Math.floor((nowMs - newestMs) / 86_400_000)
  return days < STALE_DAYS
    ? undefined
    : `Vulnerabilities published in the last ${days} days are not included.`
}

/** `a, b and 3 more`, of `total` names. */
export function firstOf(names: readonly string[], shown = 3, total = names.length): string {
  const first = names.slice(0, shown)
  return first.join(', ') + (total > first.length ? ` and ${total - first.length} more` : '')
}

type Hosted = {
  readonly artifacts: readonly string[]
  readonly totalArtifacts: number
  readonly totalVersions: number
}

/** `12 versions of g:a, g:b and 3 more`; empty for none. */
export function describeHosted({ artifacts, totalArtifacts, totalVersions }: Hosted): string {
  if (totalVersions === 0) return ''
  return `${showCount(totalVersions, 'version')} of ${firstOf(artifacts, 2, totalArtifacts)}`
}

/** Recognizes a search for an advisory, and returns its id as the databases spell it. */
export function advisoryIdIn(query: string): string | undefined {
  const text = query.trim()
  if (/^(?:CVE|MAL)-\d{4}-\d+$/i.test(text)) return text.toUpperCase()
  return /^GHSA(?:-\w{4}){3}$/i.test(text) ? `GHSA${text.slice(4).toLowerCase()}` : undefined
}

/** OSV's export for Maven. A node asks for it only at an administrator's request. */
export const OSV_EXPORT_URL = 'https://storage.googleapis.com/osv-vulnerabilities/Maven/all.zip'

export function unreadableWarning(files: number): string | undefined {
  return files === 0 ? undefined : `skipped ${showCount(files, 'file')} not in OSV format`
}

export function describeRefusal(repository: string, versions: number, days: number): string {
  return `${repository} would reject ${showCount(versions, 'version')} that builds have downloaded in the last ${days} days`
}
