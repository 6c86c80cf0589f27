/**
 * The admin methods for exemptions. An exemption allows the download of a denied version, but does
 * not hide its findings.
 */
import type * as z from 'zod/mini'
import * as api from '../../../api-types/advisory-methods.ts'
import { err, ok } from '../../../base/result.ts'
import { type AdminCall, type AdminMethod, defineAdminMethod } from '../../../slice/index.ts'
import { formatGav, parseGav } from '../../model/coordinates.ts'
import { invalidValue, refusal } from '../../model/refusal.ts'
import { isIndexable } from '../contents/names.ts'
import { blockingFindings } from './advisory-policy.ts'
import {
  type DismissalOptions,
  filterVisibleDecisions,
  hasRangeOrWildcard,
  parseDismissalExpiry,
} from './dismissal-admin.ts'
import type { Matcher } from './matcher.ts'
import { exemptionKey } from './records.ts'

/**
 * Limit on exemptions, which then take about 1 MB with typical reasons. Every node holds the
 * control state in memory.
 */
const EXEMPTIONS_MAX = 5_000

export function exemptionMethods(options: () => DismissalOptions): AdminMethod[] {
  return [
    defineAdminMethod(api.exemptVersions, (input, call) => exempt(options(), input, call)),

    defineAdminMethod(api.unexemptVersion, async ({ component }, { audit }) => {
      const { advisories } = options()
      const records = await advisories.read()
      if (!records.ok) return records
      const exemption = records.value.exemptions.find((each) => each.component === component)
      if (exemption === undefined) {
        return err(
          refusal(
            'not-found',
            `${component} is not exempt. List the exemptions: aether advisories exemptions`,
          ),
        )
      }
      const written = await advisories.write([{ kind: 'delete', key: exemptionKey(component) }])
      if (!written.ok) return written
      await audit(component)
      return ok({ exemption })
    }),

    defineAdminMethod(api.listExemptions, async (_, { principal }) => {
      const records = await options().advisories.read()
      if (!records.ok) return records
      const visible = await filterVisibleDecisions(
        options(),
        principal,
        records.value.exemptions,
        (exemption) => exemption.component,
      )
      if (!visible.ok) return visible
      const nowMs = options().store.wallMs()
      return ok({
        exemptions: visible.value.map((exemption) => ({
          ...exemption,
          hasEnded: exemption.untilMs <= nowMs,
        })),
      })
    }),
  ]
}

async function exempt(
  { advisories, store }: DismissalOptions,
  input: z.output<typeof api.exemptVersions.input>,
  { principal, audit }: AdminCall,
) {
  const components = [...new Set(input.components)]
  const malformed = components.find((name) => !isSingleVersion(name))
  if (malformed !== undefined) {
    const detail = `"${malformed}" is not a single version. Use group:artifact:version.`
    return invalidValue(malformed, detail)
  }
  const timeMs = store.wallMs()
  const untilMs = parseDismissalExpiry(input.until, timeMs)
  if (!untilMs.ok) return untilMs
  const matcher = await advisories.current()
  if (!matcher.ok) return matcher
  const { exemptions: all } = advisories.records
  const isNew = (name: string) => all.every(({ component }) => component !== name)
  const isNearLimit = all.length + components.length > EXEMPTIONS_MAX
  if (isNearLimit && all.length + components.filter(isNew).length > EXEMPTIONS_MAX) {
    const detail =
      `At most ${EXEMPTIONS_MAX} exemptions are allowed. Remove some first. To list them: ` +
      'aether advisories exemptions'
    return err(refusal('policy', detail))
  }
  const reason = input.reason.replace(/[\s\p{Cc}]+/gu, ' ')
  const terms = { reason, by: principal.name, timeMs, untilMs: untilMs.value }
  const exemptions = components.map((component) => ({ component, ...terms }))
  const written = await advisories.write(
    exemptions.map((exemption) => ({
      kind: 'put',
      key: exemptionKey(exemption.component),
      value: JSON.stringify(exemption),
    })),
  )
  if (!written.ok) return written
  const detail = `${reason} (until ${new Date(untilMs.value).toISOString()})`
  await Promise.all(components.map((component) => audit(component, { detail })))
  const warnings = components.flatMap((component) => checkEffect(matcher.value, component))
  return ok({ exemptions, warnings })
}

function isSingleVersion(name: string): boolean {
  const gav = parseGav(name)
  return formatGav(gav) === name && isIndexable(gav) && !hasRangeOrWildcard(name)
}

/**
 * Returns a warning if no advisory affects the version, which suggests a typo, or if the version is
 * malicious, which an exemption does not cover.
 */
export function checkEffect(matcher: Matcher, component: string): string[] {
  const library = parseGav(component)
  if (matcher.findings([library]).length === 0) return [`No advisory affects ${component}.`]
  return blockingFindings(matcher, library, 'malicious').length > 0
    ? [`${component} is malicious and remains blocked.`]
    : []
}
