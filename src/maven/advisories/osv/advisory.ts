/** An advisory as far as matching needs it, and which versions it affects. */
import { compare as compareSemver, valid as validSemver } from 'semver'
import type { AdvisorySummary } from '../../../api-types/advisories.ts'
import { compareVersions } from '../../model/version.ts'

export type Advisory = AdvisorySummary & {
  /** Each name once. A withdrawn advisory has none. */
  readonly packages: readonly AffectedPackage[]
  readonly isWithdrawn?: true
}

export type AffectedPackage = {
  /** `groupId:artifactId` */
  readonly name: string
  readonly intervals: readonly Interval[]
  /** The listed versions that lie in none of the intervals. */
  readonly versions: readonly string[]
}

/** An absent end is unbounded. At most one of `fixed` and `lastAffected` is present. */
export type Interval = {
  readonly introduced?: string | undefined
  readonly fixed?: string | undefined
  readonly lastAffected?: string | undefined
  /** Only versions below it are affected; it is no fix. */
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
  const compare = orderOf(isSemver)
  if (fixed !== undefined && compare(version, fixed) >= 0) return false
  if (lastAffected !== undefined && compare(version, lastAffected) > 0) return false
  if (limit !== undefined && compare(version, limit) >= 0) return false
  return introduced === undefined || compare(version, introduced) >= 0
}

/** The lowest fix above the version that no other interval takes back. */
export function fixOf(affected: AffectedPackage, version: string): string | undefined {
  return affected.intervals
    .flatMap(({ fixed }) => fixed ?? [])
    .filter((fixed) => compareVersions(fixed, version) > 0 && !affects(affected, fixed))
    .sort(compareVersions)[0]
}

export function orderOf(isSemver: boolean | undefined): (a: string, b: string) => number {
  return isSemver ? compareAsSemver : compareVersions
}

/** Many Maven versions are no SemVer, such as `1.0`. */
function compareAsSemver(a: string, b: string): number {
  return validSemver(a) && validSemver(b) ? compareSemver(a, b) : compareVersions(a, b)
}

export function summaryOf({ id, aliases, summary, severity }: Advisory): AdvisorySummary {
  return { id, aliases, summary, severity }
}

/** The id and the aliases, in capitals. Two advisories with a common name are of one flaw. */
export function namesOf({ id, aliases }: AdvisorySummary): string[] {
  return [id, ...aliases].map((name) => name.toUpperCase())
}

/** For people: `from 2.13.0 before 2.15.0`. */
export function describeInterval({ introduced, fixed, lastAffected, limit }: Interval): string {
  const ends = [
    introduced && `from ${introduced}`,
    fixed && `before ${fixed}`,
    lastAffected && `up to ${lastAffected}`,
    limit && `below ${limit}`,
  ]
  return ends.filter(Boolean).join(' ') || 'all versions'
}
