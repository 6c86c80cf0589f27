import { abbreviateList, commonName, describeRefusal } from '../../../api-types/advisories-text.ts'
import { previewRefusal } from '../../../api-types/advisory-methods.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { flagOf, REFUSABLE } from '../../../api-types/repository-settings.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeSet } from './set-status.ts'

/** Limit on printed rows: about two screens. `--json` lists up to a thousand. */
const ROWS_MAX = 50

/** Limit on printed user names. `--json` lists the rest. */
const USERS_MAX = 20

/**
 * Runs `aether repo set --refuse … --dry-run`, which lists the versions in use that would be
 * rejected.
 */
export async function refusalPreview(
  repository: string,
  { refuse: refuseSetting, ...otherSettings }: Readonly<Record<string, unknown>>,
  session: Session,
): CommandOutcome {
  const names: readonly unknown[] = Array.isArray(refuseSetting) ? refuseSetting : []
  const refuse = REFUSABLE.filter((severity) => names.includes(severity))
  const invalidName = names.find((name) => !refuse.some((severity) => severity === name))
  if (invalidName !== undefined) {
    return err(
      badUsage(
        `"${invalidName}" is not a valid severity`,
        `Valid severities: ${REFUSABLE.join(', ')}.`,
      ),
    )
  }
  for (const name of Object.keys(otherSettings)) {
    warn(session, `the preview ignores --${flagOf(name)}`)
  }
  const preview = await callAdmin(session, ARTIFACT_REPO, previewRefusal, { repository, refuse })
  if (!preview.ok) return preview
  const { days, versions, totalVersions, users, advisories } = preview.value
  const rows = versions.slice(0, ROWS_MAX).map((it) => {
    const advisory = `${commonName(it.advisory)} (${it.advisory.severity})`
    return [
      it.component,
      advisory,
      it.fixedIn ?? 'none',
      formatUtcMinute(it.lastUsedMs),
      abbreviateList(it.users),
    ]
  })
  const table = plainTable(['refused', 'for', 'fixed in', 'last used (UTC)', 'by'], rows)
  const summary = describeRefusal(repository, totalVersions, days)
  const canExempt = versions.some(({ advisory }) => advisory.severity !== 'malicious')
  // `REFUSABLE` lists the highest severity first.
  const lowestSeverity = refuse.at(-1) ?? ''
  const exemptionHint = [
    'To keep serving these versions, exempt them. Their findings are still reported:',
    `  aether advisories exempt --in-use ${shellWord(repository)} --severity ${shellWord(lowestSeverity)} ` +
      `--reason 'In use before the policy change' --until 90d`,
  ]
  const lines = [
    ...(rows.length > 0 ? [table] : []),
    ...(totalVersions > rows.length ? [`and ${totalVersions - rows.length} more`] : []),
    plain(
      users.length === 0
        ? `${summary}.`
        : `${summary}. Affected users: ${abbreviateList(users, USERS_MAX)}.`,
    ),
    'Machines that have already cached a jar are only affected when they download it again.',
    ...(canExempt ? exemptionHint : []),
    describeSet(advisories, Date.now()),
    'Nothing was changed.',
  ]
  return ok({ data: preview.value, text: lines.join('\n') })
}
