/**
 * The advisory fields that matching needs, and the rules for which versions an advisory affects.
 */
import { compare as compareSemver, valid as validSemver } from 'semver'
import type { AdvisorySummary } from '../../../api-types/advisories.ts'
import { compareVersions } from '../../model/version.ts'

export type Advisory = AdvisorySummary & {
  /** The affected packages, each listed once. Empty for a withdrawn advisory. */
  readonly packages: readonly AffectedPackage[]
  readonly isWithdrawn?: true
}

export type AffectedPackage = {
  /** `groupId:artifactId` */
  readonly name: string
  readonly intervals: readonly Interval[]
  /** Explicitly listed affected versions that are outside all intervals. */
  readonly versions: readonly string[]
}

/**
 * A range of affected versions. A missing bound means unbounded. At most one of `fixed` and
 * `lastAffected` is present.
 */
export type Interval = {
  readonly introduced?: string | undefined
  readonly fixed?: string | undefined
  readonly lastAffected?: string | undefined
  /** Exclusive upper bound. Unlike `fixed`, it does not name a fixed version. */
  readonly limit?: string | undefined
  readonly isSemver?: true | undefined
}

export function affects({ intervals, versions }: AffectedPackage, version: string): boolean {
  return (
    intervals.some((interval) => isWithin(interval, version)) ||
    versions.some((listed) => compareVersions(listed, version) === 0)
  )
}

export function isWithin(interval: Interval, version: string): boolean {
  const { introduced, fixed, lastAffected, limit, isSemver } = interval
  const compare = versionComparator(isSemver)
  if (fixed !== undefined && compare(version, fixed) >= 0) return false
  if (lastAffected !== undefined && compare(version, lastAffected) > 0) return false
  if (limit !== undefined && compare(version, limit) >= 0) return false
  return introduced === undefined || compare(version, introduced) >= 0
}

/** Returns the lowest fixed version above `version` that is not affected itself. */
export function fixOf(affected: AffectedPackage, version: string): string | undefined {
  return affected.intervals
    .flatMap(({ fixed }) => fixed ?? [])
    .filter((fixed) => compareVersions(fixed, version) > 0 && !affects(affected, fixed))
    .sort(compareVersions)[0]
}

export function versionComparator(isSemver: boolean | undefined): (a: string, b: string) => number {
  return isSemver ? compareAsSemver : compareVersions
}

/**
 * Compares by SemVer if both versions are valid SemVer, and otherwise by Maven's rules. Many Maven
 * versions, such as `1.0`, are not SemVer.
 */
function compareAsSemver(a: string, b: string): number {
  return validSemver(a) && validSemver(b) ? compareSemver(a, b) : compareVersions(a, b)
}

export function summaryOf({ id, aliases, summary, severity }: Advisory): AdvisorySummary {
  return { id, aliases, summary, severity }
}

/**
 * Returns the ID and aliases in upper case. Advisories that share a name describe one
 * vulnerability.
 */
export function namesOf({ id, aliases }: AdvisorySummary): string[] {
  return [id, ...aliases].map((name) => name.toUpperCase())
}

/** Formats an interval for display, such as `from 2.13.0 before 2.15.0`. */
export function describeInterval({ introduced, fixed, lastAffected, limit }: Interval): string {
  const bounds = [
    introduced && `from ${introduced}`,
    fixed && `before ${fixed}`,
    lastAffected && `up to ${lastAffected}`,
    limit && `below ${limit}`,
  ]
  return bounds.filter(Boolean).join(' ') || 'all versions'
}

/** Formats an interval as a Maven range, such as `[2.13.0,2.15.0)`. */
export function rangeOfInterval({ introduced, fixed, lastAffected, limit }: Interval): string {
  const [upper = ''] = [fixed, lastAffected, limit].flatMap((it) => it ?? []).sort(compareVersions)
  const isIncluded = upper === lastAffected && upper !== limit
  return `${introduced ? `[${introduced}` : '('},${upper}${isIncluded ? ']' : ')'}`
}
