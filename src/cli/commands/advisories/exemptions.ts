import type { Exemption } from '../../../api-types/advisories.ts'
import { abbreviateList } from '../../../api-types/advisories-text.ts'
import {
  EXEMPTIONS_PER_REQUEST_MAX,
  exemptVersions,
  listExemptions,
  previewRefusal,
  unexemptVersion,
} from '../../../api-types/advisory-methods.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import type { REFUSABLE } from '../../../api-types/repository-settings.ts'
import { err, ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export type ExemptFlags = {
  readonly inUse?: string
  readonly severity?: (typeof REFUSABLE)[number]
  readonly reason: string
  readonly until: string
}

const NONE_IN_USE = { components: [], omittedCount: 0 }

/** Runs `aether advisories exempt` for the given versions, plus those selected by `--in-use`. */
export async function exempt(
  specified: readonly string[],
  flags: ExemptFlags,
  session: Session,
): CommandOutcome {
  const { inUse, severity, reason, until } = flags
  if (inUse === undefined && specified.length === 0) {
    return err(
      badUsage('no version was specified', 'Specify group:artifact:version, or --in-use <proxy>.'),
    )
  }
  if (inUse === undefined && severity !== undefined) {
    return err(badUsage('--severity needs --in-use'))
  }
  const used =
    inUse === undefined ? ok(NONE_IN_USE) : await fetchVersionsInUse(inUse, flags, session)
  if (!used.ok) return used
  const pending = [...new Set([...specified, ...used.value.components])]
  const exemptions: Exemption[] = []
  while (pending.length > 0) {
    const components = pending.splice(0, EXEMPTIONS_PER_REQUEST_MAX)
    const response = await callAdmin(session, ARTIFACT_REPO, exemptVersions, {
      components,
      reason,
      until,
    })
    if (!response.ok) {
      if (exemptions.length > 0) warn(session, describeExempted(exemptions))
      return response
    }
    for (const warning of response.value.warnings) warn(session, warning)
    exemptions.push(...response.value.exemptions)
  }
  const exitCode = used.value.omittedCount > 0 ? 1 : 0
  return ok({ data: { exemptions }, text: plain(describeExempted(exemptions)), exitCode })
}

async function fetchVersionsInUse(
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
  const omittedCount = totalVersions - versions.length
  if (omittedCount > 0) {
    const subject = showCount(omittedCount, 'more version is', 'more versions are')
    warn(session, `${subject} in use: repeat this command to exempt the rest`)
  }
  const malicious = versions.filter(({ advisory }) => advisory.severity === 'malicious')
  for (const { component } of malicious) {
    warn(session, `${component} is malicious, so it was not exempted`)
  }
  const exemptable = versions.filter(({ advisory }) => advisory.severity !== 'malicious')
  return ok({ components: exemptable.map(({ component }) => component), omittedCount })
}

function describeExempted(exemptions: readonly Exemption[]): string {
  const [first] = exemptions
  if (first === undefined) {
    return 'Nothing to exempt: the proxy would not reject any version that builds use.'
  }
  const names = abbreviateList(exemptions.map(({ component }) => component))
  const count = showCount(exemptions.length, 'version')
  return `Exempted ${count} until ${formatUtcMinute(first.untilMs)} UTC: ${names}. All findings are still reported.`
}

/** Runs `aether advisories unexempt`. */
export async function unexempt(component: string, session: Session): CommandOutcome {
  const response = await callAdmin(session, ARTIFACT_REPO, unexemptVersion, { component })
  if (!response.ok) return response
  return ok({ data: response.value, text: plain(`Revoked the exemption of ${component}.`) })
}

/** Runs `aether advisories exemptions`. */
export async function list(session: Session): CommandOutcome {
  const listed = await callAdmin(session, ARTIFACT_REPO, listExemptions, {})
  if (!listed.ok) return listed
  const rows = listed.value.exemptions.map(({ component, untilMs, hasEnded, by, reason }) => {
    return [component, formatUtcMinute(untilMs) + (hasEnded ? ' (ended)' : ''), by, reason]
  })
  const table = plainTable(['version', 'until (UTC)', 'by', 'reason'], rows)
  return ok({ data: listed.value, text: rows.length === 0 ? 'Nothing is exempt.' : table })
}
