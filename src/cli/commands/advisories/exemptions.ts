import type { Exemption } from '../../../api-types/advisories.ts'
import { firstOf } from '../../../api-types/advisories-text.ts'
import {
  EXEMPTIONS_AT_ONCE,
  exemptVersions,
  listExemptions,
  previewRefusal,
  unexemptVersion,
} from '../../../api-types/advisory-methods.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import type { REFUSABLE } from '../../../api-types/repository-settings.ts'
import { err, ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { showTime } from '../lifecycle/format.ts'

export type ExemptFlags = {
  readonly inUse?: string
  readonly severity?: (typeof REFUSABLE)[number]
  readonly reason: string
  readonly until: string
}

/** `aether advisories exempt log4j:log4j:1.2.12 --reason … --until 90d`, or with `--in-use central` */
export async function exempt(
  named: readonly string[],
  flags: ExemptFlags,
  session: Session,
): Outcome {
  const { inUse, severity, reason, until } = flags
  if (inUse === undefined && named.length === 0) {
    return err(
      badUsage('no version was specified', 'Specify group:artifact:version, or --in-use <proxy>.'),
    )
  }
  if (inUse === undefined && severity !== undefined)
    return err(badUsage('--severity needs --in-use'))
  const used = inUse === undefined ? ok([]) : await versionsInUse(inUse, flags, session)
  if (!used.ok) return used
  const left = [...new Set([...named, ...used.value])]
  const exemptions: Exemption[] = []
  while (left.length > 0) {
    const components = left.splice(0, EXEMPTIONS_AT_ONCE)
    const done = await callAdmin(session, ARTIFACT_REPO, exemptVersions, {
      components,
      reason,
      until,
    })
    if (!done.ok && exemptions.length > 0) warn(session, describeExempted(exemptions))
    if (!done.ok) return done
    for (const warning of done.value.warnings) warn(session, warning)
    exemptions.push(...done.value.exemptions)
  }
  return ok({ data: { exemptions }, text: plain(describeExempted(exemptions)) })
}

async function versionsInUse(
  repository: string,
  { severity = 'critical' }: ExemptFlags,
  session: Session,
) {
  const preview = await callAdmin(session, ARTIFACT_REPO, previewRefusal, {
    repository,
    refuse: [severity],
  })
  if (!preview.ok) return preview
  const { versions, totalVersions } = preview.value
  const more = totalVersions - versions.length
  if (more > 0)
    warn(
      session,
      `${showCount(more, 'more version is', 'more versions are')} in use: repeat this command to exempt the rest`,
    )
  const malicious = versions.filter(({ advisory }) => advisory.severity === 'malicious')
  for (const { component } of malicious)
    warn(session, `${component} is malicious, so it was not exempted`)
  return ok(versions.filter((it) => !malicious.includes(it)).map(({ component }) => component))
}

function describeExempted(exemptions: readonly Exemption[]): string {
  const [first] = exemptions
  if (first === undefined)
    return 'Nothing to exempt: the proxy would not reject any version that builds use.'
  const names = firstOf(exemptions.map(({ component }) => component))
  const count = showCount(exemptions.length, 'version')
  return `Exempted ${count} until ${showTime(first.untilMs)} UTC: ${names}. All findings are still reported.`
}

/** `aether advisories unexempt log4j:log4j:1.2.12` */
export async function unexempt(component: string, session: Session): Outcome {
  const done = await callAdmin(session, ARTIFACT_REPO, unexemptVersion, { component })
  if (!done.ok) return done
  return ok({ data: done.value, text: plain(`Revoked the exemption of ${component}.`) })
}

/** `aether advisories exemptions` */
export async function list(session: Session): Outcome {
  const listed = await callAdmin(session, ARTIFACT_REPO, listExemptions, {})
  if (!listed.ok) return listed
  const rows = listed.value.exemptions.map(({ component, untilMs, hasEnded, by, reason }) => {
    return [component, showTime(untilMs) + (hasEnded ? ' (ended)' : ''), by, reason]
  })
  const table = plainTable(['version', 'until (UTC)', 'by', 'reason'], rows)
  return ok({ data: listed.value, text: rows.length === 0 ? 'Nothing is exempt.' : table })
}
