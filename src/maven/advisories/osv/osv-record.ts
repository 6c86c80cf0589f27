/** Parses the Maven-related parts of a record in OSV format (ossf.github.io/osv-schema). */
import * as z from 'zod/mini'
import type { Severity } from '../../../api-types/advisories.ts'
import { compareSeverities } from '../../../api-types/advisories-text.ts'
import { ownValue } from '../../../base/own-value.ts'
import {
  type Advisory,
  type AffectedPackage,
  type Interval,
  isWithin,
  versionComparator,
} from './advisory.ts'
import { cvssScore } from './cvss.ts'

/** An optional list. The OSV schema allows null for every list. */
const listOf = <Item extends z.ZodMiniType>(item: Item) => z.nullish(z.array(item))

const Text = z.nullish(z.string())

/** Matches IDs that are safe to use in HTTP status lines and URLs. */
const ID = /^[A-Za-z0-9][\w.:-]{0,99}$/

/** A version string. The limit is far above real lengths, and keeps comparisons fast. */
const Version = z.string().check(z.maxLength(256))

const Event = z.object({
  introduced: z.optional(Version),
  fixed: z.optional(Version),
  last_affected: z.optional(Version),
  limit: z.optional(Version),
})
type Event = z.output<typeof Event>

const Scores = listOf(z.object({ score: z.string() }))

const Affected = z.object({
  package: z.nullish(z.object({ ecosystem: z.string(), name: z.string() })),
  ranges: listOf(z.object({ type: z.string(), events: z.array(Event) })),
  versions: listOf(Version),
  severity: Scores,
})
type Affected = z.output<typeof Affected>

const OsvRecord = z.object({
  id: z.string().check(z.regex(ID)),
  modified: z.string(),
  published: Text,
  withdrawn: Text,
  aliases: listOf(z.string()),
  summary: Text,
  details: Text,
  severity: Scores,
  affected: listOf(Affected),
  references: listOf(z.object({ url: z.string() })),
  database_specific: z.nullish(z.object({ severity: z.optional(z.unknown()) })),
})
export type OsvRecord = z.output<typeof OsvRecord>

/** Validates a record. Returns undefined if the JSON does not follow the schema. */
export function parseOsvRecord(json: unknown): OsvRecord | undefined {
  return OsvRecord.safeParse(json).data
}

/** Says why `parseOsvRecord` rejects the JSON. */
export function describeSchemaFault(json: unknown): string {
  const field = OsvRecord.safeParse(json).error?.issues[0]?.path.join('.')
  return field ? `its field ${field} is missing or invalid` : 'it is not a JSON object'
}

/** Length limit of a summary, well above the 120 characters that the OSV schema recommends. */
const SUMMARY_LENGTH_MAX = 200

/** Converts a record to an advisory. Returns undefined if it names no Maven package. */
export function advisoryOf(record: OsvRecord): Advisory | undefined {
  const entries = (record.affected ?? []).filter(isMavenPackage)
  if (entries.length === 0) return undefined
  const { id } = record
  const aliases = (record.aliases ?? []).filter((alias) => ID.test(alias))
  const summary = (record.summary || record.details || '')
    .slice(0, SUMMARY_LENGTH_MAX)
    .replace(/[\s\p{Cc}\p{Cf}]+/gu, ' ')
    .trim()
  const isMalicious = [id, ...aliases].some((name) => name.startsWith('MAL-'))
  const severity = isMalicious ? 'malicious' : severityOf(record, entries)
  if (record.withdrawn) return { id, aliases, summary, severity, packages: [], isWithdrawn: true }
  const byName = Map.groupBy(entries, (entry) => entry.package?.name ?? '')
  const packages = [...byName].map(([name, packageEntries]) => packageOf(name, packageEntries))
  return { id, aliases, summary, severity, packages }
}

function isMavenPackage(entry: Affected): boolean {
  return /^Maven(?::|$)/i.test(entry.package?.ecosystem.trim() ?? '')
}

const RATINGS: Readonly<Record<string, Severity>> = {
  CRITICAL: 'critical',
  HIGH: 'high',
  MODERATE: 'moderate',
  MEDIUM: 'moderate',
  LOW: 'low',
}

/** Returns the database's own rating, or otherwise the worst rating among the CVSS vectors. */
function severityOf(record: OsvRecord, entries: readonly Affected[]): Severity {
  const ownSeverity = parseRating(record.database_specific?.severity)
  if (ownSeverity !== undefined) return ownSeverity
  const [worst = 'unrated'] = vectorsOf([record, ...entries])
    .flatMap((vector) => cvssScore(vector) ?? [])
    .map(ratingOfScore)
    .sort(compareSeverities)
  return worst
}

/** Ignores case, width, surrounding spaces and a final period. */
function parseRating(rating: unknown): Severity | undefined {
  if (typeof rating !== 'string') return undefined
  return ownValue(RATINGS, rating.normalize('NFKC').trim().replace(/\.$/, '').toUpperCase())
}

function vectorsOf(rated: readonly Pick<OsvRecord, 'severity'>[]): string[] {
  return rated.flatMap(({ severity }) => severity ?? []).map(({ score }) => score.trim())
}

/** Returns a rating or CVSS vector that would count for the severity, but cannot be read. */
export function unreadableSeverityOf(record: OsvRecord): unknown {
  const rating = record.database_specific?.severity
  if (parseRating(rating) !== undefined) return undefined
  const vectors = vectorsOf([record, ...(record.affected ?? []).filter(isMavenPackage)])
  return rating || vectors.find((vector) => cvssScore(vector) === undefined)
}

/** Maps a score to a severity, with the thresholds of the CVSS specification. */
function ratingOfScore(score: number): Severity {
  if (score >= 9) return 'critical'
  if (score >= 7) return 'high'
  return score >= 4 ? 'moderate' : 'low'
}

function packageOf(name: string, entries: readonly Affected[]): AffectedPackage {
  const intervals = entries
    .flatMap(({ ranges }) => ranges ?? [])
    .filter(({ type }) => type === 'ECOSYSTEM' || type === 'SEMVER')
    .flatMap(({ type, events }) => intervalsOf(events, type))
  // Drop the versions that a range covers. OSV lists them too, and they would be most of the index.
  const listed = new Set(entries.flatMap((entry) => entry.versions ?? []))
  const versions = [...listed].filter(
    (version) => !intervals.some((interval) => isWithin(interval, version)),
  )
  return { name, intervals, versions }
}

/**
 * Order of events at the same version: `fixed` closes the previous interval, and `last_affected`
 * closes the interval that was just introduced.
 */
const EVENT_ORDER = ['fixed', 'introduced', 'last_affected'] as const

/** Converts a range's events, which may come in any order, to intervals. */
function intervalsOf(events: readonly Event[], rangeType: string): Interval[] {
  // Undefined instead of false, so that the index omits the field.
  const isSemver = rangeType === 'SEMVER' ? true : undefined
  const compare = versionComparator(isSemver)
  const limits = events.flatMap((event) => event.limit ?? [])
  const limit = limits.includes('*') ? undefined : limits.sort(compare).at(-1)
  const steps = EVENT_ORDER.flatMap((kind) =>
    events.flatMap((event) => event[kind] ?? []).map((version) => ({ kind, version })),
  )
  // `introduced: 0` is below every version, even those that Maven sorts below 0.
  const isUnboundedStart = (step: (typeof steps)[number]) =>
    step.kind === 'introduced' && step.version === '0'
  const sorted = steps
    .filter((step) => !isUnboundedStart(step))
    .sort((a, b) => compare(a.version, b.version))

  const intervals: Interval[] = []
  let open: Interval | undefined = steps.some(isUnboundedStart) ? { limit, isSemver } : undefined
  let unmatchedFix: string | undefined
  for (const { kind, version } of sorted) {
    if (kind === 'introduced') {
      // An interval that is fixed in the version that introduces it is empty. Its `fixed` event was
      // sorted first, and found no open interval.
      const isEmpty = unmatchedFix !== undefined && compare(unmatchedFix, version) === 0
      if (!isEmpty) open ??= { introduced: version, limit, isSemver }
    } else if (open !== undefined) {
      const upperBound = kind === 'fixed' ? { fixed: version } : { lastAffected: version }
      intervals.push({ ...open, ...upperBound })
      open = undefined
    } else if (kind === 'fixed') {
      unmatchedFix = version
    }
  }
  return open === undefined ? intervals : [...intervals, open]
}
