import { describeExpired, hasOnlyFiles } from '../../../api-types/cleanup-text.ts'
import { cleanUp } from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { TRASH_DAYS } from '../../../api-types/trash-retention.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount, showNumber } from '../../../base/text.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { showAmount } from './format.ts'

type CleanupRequest = {
  readonly repository: string
  readonly dryRun?: boolean | undefined
  /** Setting changes to preview in a dry run. */
  readonly settings?: Readonly<Record<string, unknown>>
}

/** Maximum rows per table, a screen or two. `--json` lists up to 1,000. */
const ROWS_MAX = 50

/**
 * Implements `aether repo cleanup`, and the cleanup preview of `aether repo set --dry-run`. Exits
 * with 1 if a kept POM is unreadable.
 */
export async function cleanup(request: CleanupRequest, session: Session): CommandOutcome {
  const response = await callAdmin(session, ARTIFACT_REPO, cleanUp, request)
  if (!response.ok) return response
  const { repository, dryRun, versions, files, bytes, keptVersions, listed, deletion } =
    response.value
  const { needed = [], neededVersions = 0, warnings = [], surplus, expired } = response.value
  for (const warning of warnings) warn(session, warning)
  const sizeRows = (entries = listed) =>
    entries.map((each) => [each.artifact, showBytes(each.bytes)])
  const reasons = [...needed, ...(response.value.kept ?? [])]
  const keptRows = reasons.map((entry) => [entry.artifact, entry.reason])
  const keptCount = response.value.kept?.length ? keptVersions + (expired?.keptFiles ?? 0) : 0
  const oldBuildRows = (surplus?.listed ?? []).map((entry) => [
    entry.artifact,
    `${entry.builds}`,
    showBytes(entry.bytes),
  ])
  const lines = [
    ...truncatedTable(['version', 'size'], sizeRows(), versions),
    ...truncatedTable(['file', 'size'], sizeRows(expired?.listed ?? []), expired?.files ?? 0),
    ...truncatedTable(['version', 'old builds', 'size'], oldBuildRows, surplus?.versions ?? 0),
    ...truncatedTable(['kept', 'reason'], keptRows, Math.max(neededVersions, keptCount)),
  ]
  const versionSummary = `${showCount(versions, 'version')} (${showAmount({ files, bytes })})`
  const builds = surplus && `${showCount(surplus.builds, 'old build')} (${showAmount(surplus)})`
  const removed = builds === undefined ? versionSummary : `${versionSummary} and ${builds}`
  const kept = surplus ? showCount(keptVersions, 'version') : showNumber(keptVersions)
  const ofVersions = dryRun
    ? `Would move ${removed} from ${repository} to the trash, and keep ${kept}.`
    : `Moved ${removed} from ${repository} to the trash, and kept ${kept}.`
  const sentences = [!hasOnlyFiles(response.value) && ofVersions, describeExpired(response.value)]
  lines.push([...sentences, dryRun && 'Nothing was changed.'].filter(Boolean).join(' '))
  if (deletion !== undefined) {
    lines.push(
      `To undo it within ${TRASH_DAYS} days: aether trash restore --deletion ${shellWord(deletion)}`,
    )
  }
  const exitCode = response.value.unreadable?.length ? 1 : 0
  return ok({ data: response.value, text: lines.join('\n'), exitCode })
}

function truncatedTable(
  headings: string[],
  rows: readonly string[][],
  total: number,
): readonly string[] {
  if (rows.length === 0) return []
  const shown = rows.slice(0, ROWS_MAX)
  const omittedCount = total - shown.length
  const more = omittedCount > 0 ? [`and ${showNumber(omittedCount)} more`] : []
  return [plainTable(headings, shown), ...more]
}
