import { cleanUp } from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { TRASH_DAYS } from '../../../api-types/trash-retention.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { Outcome, Session } from '../../session/session.ts'

type CleanupRequest = {
  readonly repository: string
  readonly dryRun?: boolean | undefined
  /** Changes of its settings, for a dry run. */
  readonly settings?: Readonly<Record<string, unknown>>
}

/** A screen or two. `--json` has a thousand. */
const ROWS_MAX = 50

const OLDER_SERVER =
  'This preview omits the builds that the limit would delete, because the server runs an older ' +
  'version of artifact-repo. Run aether infra upgrade.'

/** `aether repo cleanup snapshots`, and `aether repo set snapshots --keep-versions 5 --dry-run` */
export async function cleanup(request: CleanupRequest, session: Session): Outcome {
  const done = await callAdmin(session, ARTIFACT_REPO, cleanUp, request)
  if (!done.ok) return done
  const { repository, dryRun, versions, files, bytes, keptVersions, listed, deletion } = done.value
  const { needed = [], neededVersions = 0, warnings = [], surplus } = done.value
  for (const warning of warnings) warn(session, warning)
  if (request.settings?.['snapshotBuildsMax'] && surplus === undefined) warn(session, OLDER_SERVER)
  const sizes = listed.map((it) => [it.artifact, showBytes(it.bytes)])
  const reasons = needed.map((it) => [it.artifact, it.reason])
  const trimmed = surplus?.listed.map((it) => [it.artifact, `${it.builds}`, showBytes(it.bytes)])
  const lines = [
    ...firstRows(['version', 'size'], sizes, versions),
    ...firstRows(['version', 'old builds', 'size'], trimmed ?? [], surplus?.versions ?? 0),
    ...firstRows(['kept', 'reason'], reasons, neededVersions),
  ]
  const whole = `${showCount(versions, 'version')} (${showAmount({ files, bytes })})`
  const builds = surplus && `${showCount(surplus.builds, 'old build')} (${showAmount(surplus)})`
  const taken = builds === undefined ? whole : `${whole} and ${builds}`
  const kept = surplus ? showCount(keptVersions, 'version') : keptVersions.toLocaleString('en')
  lines.push(
    dryRun
      ? `Would move ${taken} from ${repository} to the trash, and keep ${kept}. Nothing was changed.`
      : `Moved ${taken} from ${repository} to the trash, and kept ${kept}.`,
  )
  if (deletion !== undefined) {
    lines.push(
      `To undo it within ${TRASH_DAYS} days: aether trash restore --deletion ${shellWord(deletion)}`,
    )
  }
  return ok({ data: done.value, text: lines.join('\n') })
}

function showAmount({ files, bytes }: { readonly files: number; readonly bytes: number }): string {
  return `${showCount(files, 'file')}, ${showBytes(bytes)}`
}

function firstRows(head: string[], rows: readonly string[][], total: number): readonly string[] {
  if (rows.length === 0) return []
  const shown = rows.slice(0, ROWS_MAX)
  const more =
    total > shown.length ? [`and ${(total - shown.length).toLocaleString('en')} more`] : []
  return [plainTable(head, shown), ...more]
}
