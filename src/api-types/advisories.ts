/** Security advisories, and what they find in components. */
import * as z from 'zod/mini'
import type { Infer } from './endpoint.ts'

/** Worst first. An advisory without a rating is not taken for a harmless one. */
export const SEVERITIES = ['malicious', 'critical', 'high', 'unrated', 'moderate', 'low'] as const

export const Severity = z.enum(SEVERITIES)
export type Severity = Infer<typeof Severity>

/** Negative when `a` is worse than `b`. */
export function compareSeverities(a: Severity, b: Severity): number {
  return SEVERITIES.indexOf(a) - SEVERITIES.indexOf(b)
}

export function isAtLeast(severity: Severity, threshold: Severity): boolean {
  return compareSeverities(severity, threshold) <= 0
}

export const AdvisorySummary = z.object({
  id: z.string(),
  aliases: z.array(z.string()),
  summary: z.string(),
  severity: Severity,
})
export type AdvisorySummary = Infer<typeof AdvisorySummary>

/** The name that people know: the CVE, if the advisory has exactly one. */
export function commonName({ id, aliases }: Pick<AdvisorySummary, 'id' | 'aliases'>): string {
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

export const Dismissal = z.object({
  advisory: z.string(),
  /** `g:a` or `g:a:v`: the affected library, or an artifact that has it. */
  artifact: z.string(),
  reason: z.string(),
  /** Why the artifact is not affected. Without one it is, and the risk is accepted. */
  justification: z.optional(z.enum(JUSTIFICATIONS)),
  by: z.string(),
  timeMs: z.number(),
  untilMs: z.number(),
})
export type Dismissal = Infer<typeof Dismissal>

export const Finding = z.object({
  advisory: AdvisorySummary,
  /** `g:a:v` */
  component: z.string(),
  /** The next version of the component that the advisory names as fixed. */
  fixedIn: z.optional(z.string()),
  dismissal: z.optional(Dismissal),
})
export type Finding = Infer<typeof Finding>

/** The set of advisories that is in force. */
export const SetStatus = z.object({
  records: z.int(),
  /** A URL, a file's name, or a bundle. */
  source: z.string(),
  /** When this set arrived, and when its source was last seen to have no other. */
  updatedMs: z.number(),
  checkedMs: z.number(),
  /** The latest change of any record: the true age of a file that has lain around. */
  newestMs: z.number(),
  /** What the licences of the records ask to be said. */
  attribution: z.array(z.string()),
  isDaily: z.boolean(),
  /** Of the last download, if it has failed. */
  failure: z.optional(z.object({ timeMs: z.number(), detail: z.string() })),
})
export type SetStatus = Infer<typeof SetStatus>

export const NO_ADVISORIES =
  'No advisories are loaded, so nothing is checked. Load them: aether advisories update'

/** OSV changes some record for Maven nearly every day. */
const STALE_DAYS = 14

/** A sentence, if the set may lack what is known by now. */
export function staleness({ failure, newestMs }: SetStatus, nowMs: number): string | undefined {
  if (failure !== undefined) return `The last download has failed. ${failure.detail}`
  const days = Math.floor((nowMs - newestMs) / 86_400_000)
  return days < STALE_DAYS ? undefined : `Flaws of the last ${days} days are not among them.`
}

/** `a, b and 3 more`, of `total` names. */
export function firstOf(names: readonly string[], shown = 3, total = names.length): string {
  const first = names.slice(0, shown)
  return first.join(', ') + (total > first.length ? ` and ${total - first.length} more` : '')
}
