/** The admin methods behind `aether advisories dismiss`, `undismiss`, `dismissals` and `vex`. */
import type * as z from 'zod/mini'
import type { Dismissal } from '../../../api-types/advisories.ts'
import * as api from '../../../api-types/advisory-methods.ts'
import { DAY_MS } from '../../../base/duration.ts'
import { parseDuration } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import {
  type AdminCall,
  type AdminMethod,
  defineAdminMethod,
  type Principal,
} from '../../../slice/index.ts'
import { formatGa } from '../../model/coordinates.ts'
import { invalidValue, type Refusal, refusal } from '../../model/refusal.ts'
import { type ArtifactSelector, parseArtifactSelector } from '../../model/selector.ts'
import { maySeeBlockOn } from '../../policy/access/hidden-blocks.ts'
import type { Repositories } from '../../repositories/repository.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { type AffectedPackage, affects, namesOf } from './advisory.ts'
import type { AdvisoryStore } from './advisory-store.ts'
import { dismissalKey } from './records.ts'
import { renderVex } from './vex.ts'

export type DismissalOptions = {
  readonly advisories: AdvisoryStore
  readonly store: ArtifactStore
  readonly repositories: Repositories
  readonly tree: Tree
}

/**
 * Limit on dismissals, which then take about 2 MB with typical reasons. Every node holds the
 * control state in memory.
 */
const DISMISSALS_MAX = 5_000

/** Maximum duration of a dismissal or exemption, so that each is eventually reviewed. */
const DURATION_MS_MAX = 5 * 365 * DAY_MS

export function dismissalMethods(options: () => DismissalOptions): AdminMethod[] {
  return [
    defineAdminMethod(api.dismissFinding, (input, call) => dismiss(options(), input, call)),
    defineAdminMethod(api.undismissFinding, (input, call) => undismiss(options(), input, call)),
    defineAdminMethod(api.listDismissals, async (_, { principal }) => {
      const visible = await visibleDismissals(options(), principal)
      if (!visible.ok) return visible
      const nowMs = options().store.wallMs()
      return ok({
        dismissals: visible.value.map((dismissal) => ({
          ...dismissal,
          hasEnded: dismissal.untilMs <= nowMs,
        })),
      })
    }),
    defineAdminMethod(api.getVex, async ({ author }, { principal }) => {
      const matcher = await options().advisories.current()
      if (!matcher.ok) return matcher
      const visible = await visibleDismissals(options(), principal)
      if (!visible.ok) return visible
      const nowMs = options().store.wallMs()
      const active = visible.value.filter(({ untilMs }) => nowMs < untilMs)
      // OpenVEX requires at least one statement.
      if (active.length === 0) return err(refusal('not-found', 'There are no active dismissals.'))
      return ok(renderVex(active, matcher.value.set, { author: author ?? principal.name, nowMs }))
    }),
  ]
}

async function dismiss(
  options: DismissalOptions,
  input: z.output<typeof api.dismissFinding.input>,
  { principal, audit }: AdminCall,
) {
  const { advisories, store } = options
  if (hasRangeOrWildcard(input.artifact)) return err(NO_RANGES)
  const artifact = parseArtifactSelector(input.artifact)
  if (!artifact.ok) return artifact
  const timeMs = store.wallMs()
  const untilMs = parseDismissalExpiry(input.until, timeMs)
  if (!untilMs.ok) return untilMs
  const matcher = await advisories.current()
  if (!matcher.ok) return matcher
  const found = matcher.value.find(input.advisory)
  if (!found.ok) return found

  const wanted = input.advisory.toUpperCase()
  const knownNames = found.value.flatMap(({ id, aliases }) => [id, ...aliases])
  const dismissal: Dismissal = {
    advisory: knownNames.find((name) => name.toUpperCase() === wanted) ?? input.advisory,
    artifact: input.artifact,
    reason: input.reason.replace(/[\s\p{Cc}]+/gu, ' '),
    justification: input.justification,
    by: principal.name,
    timeMs,
    untilMs: untilMs.value,
  }
  const key = dismissalKey(dismissal)
  const { all } = matcher.value.dismissals
  const isSameKey = (other: Dismissal) => dismissalKey(other) === key
  if (all.length >= DISMISSALS_MAX && !all.some(isSameKey)) {
    const detail =
      `The limit of ${DISMISSALS_MAX} dismissals has been reached. Remove expired dismissals. ` +
      'To list them: aether advisories dismissals'
    return err(refusal('policy', detail))
  }
  const affected = found.value
    .flatMap(({ packages }) => packages)
    .filter(({ name }) => name === formatGa(artifact.value))
  const warnings = await checkEffect(options, artifact.value, affected)
  if (!warnings.ok) return warnings
  const written = await advisories.write([{ kind: 'put', key, value: JSON.stringify(dismissal) }])
  if (!written.ok) return written
  const conditions = [`until ${new Date(untilMs.value).toISOString()}`]
  if (input.justification !== undefined) conditions.push(input.justification)
  await audit(subjectOf(dismissal), { detail: `${dismissal.reason} (${conditions.join(', ')})` })
  return ok({ dismissal, isLibrary: affected.length > 0, warnings: warnings.value })
}

async function undismiss(
  { advisories }: DismissalOptions,
  { advisory, artifact }: z.output<typeof api.undismissFinding.input>,
  { audit }: AdminCall,
) {
  const matcher = await advisories.current()
  if (!matcher.ok) return matcher
  const { set, dismissals } = matcher.value
  const wanted = advisory.toUpperCase()
  const aliases = set
    .find(wanted)
    .map(namesOf)
    .filter((names) => names.includes(wanted))
  const names = new Set([wanted, ...aliases.flat()])
  const matching = dismissals.all.filter(
    (dismissal) => dismissal.artifact === artifact && names.has(dismissal.advisory.toUpperCase()),
  )
  if (matching.length === 0) {
    const detail =
      `${advisory} is not dismissed for ${artifact}. The artifact must match exactly. List the dismissals: ` +
      'aether advisories dismissals'
    return err(refusal('not-found', detail))
  }
  const written = await advisories.write(
    matching.map((dismissal) => ({ kind: 'delete', key: dismissalKey(dismissal) })),
  )
  if (!written.ok) return written
  for (const dismissal of matching) await audit(subjectOf(dismissal))
  return ok({ dismissals: matching })
}

function subjectOf({ advisory, artifact }: Dismissal): string {
  return `${advisory} for ${artifact}`
}

export function hasRangeOrWildcard(artifact: string): boolean {
  return /[[\](),*]/.test(artifact)
}

const NO_RANGES = refusal(
  'invalid',
  'A dismissal applies to one version (group:artifact:1.0) or to all versions (group:artifact).',
)

/**
 * Parses an expiry, given as a duration or as a date. A date expires at the end of that day in UTC.
 */
export function parseDismissalExpiry(until: string, nowMs: number): Result<number, Refusal> {
  const durationMs = parseDuration(until)
  const endMs = durationMs === undefined ? parseEndOfDay(until) : nowMs + durationMs
  if (endMs !== undefined && endMs > nowMs && endMs - nowMs <= DURATION_MS_MAX) return ok(endMs)
  const example = formatUtcDate(nowMs + 90 * DAY_MS)
  const detail =
    `"${until}" is not a valid expiry within the next five years. Use a duration such as 90d, ` +
    `or an end date such as ${example}.`
  return invalidValue(until, detail)
}

/** Parses `YYYY-MM-DD`, and returns the end of that day in UTC. */
function parseEndOfDay(date: string): number | undefined {
  if (!/^\d{4}-\d\d-\d\d$/.test(date)) return undefined
  const startMs = Date.parse(date)
  if (Number.isNaN(startMs)) return undefined
  // `Date.parse` rolls a day that does not exist, such as February 30, over into the next month.
  const exists = new Date(startMs).toISOString().startsWith(date)
  return exists ? startMs + DAY_MS : undefined
}

/**
 * Returns a warning if the dismissal looks like a typo: the advisory names the artifact but does
 * not affect the version, or neither the advisory nor any repository knows the artifact.
 */
async function checkEffect(
  { repositories, tree }: DismissalOptions,
  { groupId, artifactId, artifactDirectory, version }: ArtifactSelector,
  affected: readonly AffectedPackage[],
): Promise<Result<string[], Refusal>> {
  const name = formatGa({ groupId, artifactId })
  if (affected.length > 0) {
    const isAffected = version === undefined || affected.some((each) => affects(each, version))
    return ok(isAffected ? [] : [`The advisory does not affect ${name}:${version}.`])
  }
  for (const member of [...repositories.hosted(), ...repositories.proxies()]) {
    const exists = await tree.has(member.name, artifactDirectory)
    if (!exists.ok) return exists
    if (exists.value) return ok([])
  }
  return ok([
    `Check the spelling of ${name}. The artifact was not found in the advisory or in any repository.`,
  ])
}

/**
 * Returns the dismissals that the principal may see. A dismissal reveals an artifact name and a
 * reason, so it has the same visibility as a block.
 */
async function visibleDismissals(
  options: DismissalOptions,
  principal: Principal,
): Promise<Result<readonly Dismissal[], Refusal>> {
  const records = await options.advisories.read()
  if (!records.ok) return records
  return filterVisibleDecisions(
    options,
    principal,
    records.value.dismissals,
    (dismissal) => dismissal.artifact,
  )
}

/** Filters dismissals or exemptions to those whose artifact the principal may see, oldest first. */
export async function filterVisibleDecisions<T extends { readonly timeMs: number }>(
  options: DismissalOptions,
  principal: Principal,
  decisions: readonly T[],
  artifactOf: (decision: T) => string,
): Promise<Result<readonly T[], Refusal>> {
  const all = decisions.toSorted((a, b) => a.timeMs - b.timeMs)
  if (principal.may('read')) return ok(all)
  const visible: T[] = []
  for (const decision of all) {
    const artifact = parseArtifactSelector(artifactOf(decision))
    if (!artifact.ok) continue
    const isVisible = await maySeeBlockOn(options, principal, artifact.value.artifactDirectory)
    if (!isVisible.ok) return isVisible
    if (isVisible.value) visible.push(decision)
  }
  return ok(visible)
}
