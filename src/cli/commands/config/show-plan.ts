/** A plan as people read it, with all that follows from its changes. */

import { cleanUp } from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO, previewRepository } from '../../../api-types/repositories.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { callRepository } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { headingOf, type ShownChange } from '../../../configuration/change-lines.ts'
import { RepositoryEffects } from '../../../configuration/effects.ts'
import type { Change, Plan } from '../../../configuration/plan.ts'
import { hasRules } from '../../../maven/index.ts'
import { rightOfGrant } from '../../../node/access/repository-rights.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { Session } from '../../session/session.ts'

/** Enough to see of what kind they are. */
const VERSIONS_SHOWN_MAX = 10

type Sentences = Promise<Result<readonly string[], Failure>>

/** The changes that are worth a line, with their effects. Fails if the server would refuse one. */
export async function showChanges(
  plan: Plan,
  session: Session,
): Promise<Result<readonly ShownChange[], Failure>> {
  const effects = new RepositoryEffects(plan)
  const shown: ShownChange[] = []
  for (const change of plan.changes) {
    const { calls: _, ...heading } = change
    // The first half of a replacement has nothing to show.
    if (change.action === 'change' && change.details.length === 0) continue
    const cleanup = await cleanupPreview(plan, change, session)
    if (!cleanup.ok) return cleanup
    const warnings = await serverWarnings(plan, change, session)
    if (!warnings.ok) return warnings
    const details = [...change.details, ...effects.of(change), ...cleanup.value, ...warnings.value]
    shown.push({ ...heading, details })
  }
  return ok(shown)
}

/** New clean-up rules are tried in a dry run. */
async function cleanupPreview(plan: Plan, { name, calls }: Change, session: Session): Sentences {
  const [call] = calls
  if (call?.kind !== 'set-cleanup' || !hasRules(plan.file.repositories.get(name) ?? {})) {
    return ok([])
  }
  const input = { repository: name, dryRun: true, settings: call.settings }
  const isFilled = plan.state.filled.has(name)
  const tried = isFilled ? await callAdmin(session, ARTIFACT_REPO, cleanUp, input) : undefined
  if (tried?.ok === false) return tried
  const {
    versions = 0,
    bytes = 0,
    keptVersions = 0,
    listed = [],
    warnings = [],
  } = tried?.value ?? {}
  const first = listed.slice(0, VERSIONS_SHOWN_MAX).map(({ artifact }) => `  ${artifact}`)
  return ok([
    `The next cleanup would move ${showCount(versions, 'version')} (${showBytes(bytes)}) to the trash, and keep ${keptVersions}.`,
    ...first,
    ...(versions > first.length ? [`  and ${versions - first.length} more`] : []),
    ...warnings,
  ])
}

const NOT_PREVIEWED =
  'If an earlier repository had this name, its cached files, trash items and permissions may still exist. This server cannot list them in the plan.'

/** What a repository takes over or leaves behind, and settings that have no effect. */
async function serverWarnings(plan: Plan, change: Change, { server }: Session): Sentences {
  const { section, name } = change
  const settings = plan.file.repositories.get(name)
  // New clean-up rules are a further change of the repository.
  const first = plan.changes.find((it) => it.section === section && it.name === name)
  if (section !== 'repositories' || settings?.type === 'group' || change !== first) return ok([])
  const previewed = await callRepository(server, previewRepository, { name, settings })
  if (!previewed.ok) {
    if (previewed.error.statusCode === 404) return ok([NOT_PREVIEWED])
    const message = `cannot ${headingOf(change)}: ${previewed.error.message}`
    return err({ ...previewed.error, message })
  }
  const ended = plan.changes.flatMap(commandsThatEnd)
  return ok(previewed.value.warnings.filter((it) => !ended.some((command) => it.endsWith(command))))
}

/** A warning on a right names its command, and is void if the plan ends that right itself. */
function commandsThatEnd({ action, name, calls: [call] }: Change): readonly string[] {
  if (call?.kind === 'revoke') return [rightOfGrant(call.grant).revokeCommand]
  const isDistrusted = action === 'remove' && call?.kind === 'distrust'
  return isDistrusted ? [`aether trust remove ${shellWord(name)}`] : []
}
