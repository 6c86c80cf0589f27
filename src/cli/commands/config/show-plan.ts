/** Prepares a configuration plan for display, and adds the side effects of each change. */

import { describeExpired, hasOnlyFiles } from '../../../api-types/cleanup-text.ts'
import { rightOfGrant } from '../../../api-types/grant-right.ts'
import { cleanUp } from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO, previewRepository } from '../../../api-types/repositories.ts'
import type { Preview } from '../../../base/confirm-plan.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { callRepository } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { headingOf, type ShownChange } from '../../../configuration/change-lines.ts'
import { RepositoryEffects } from '../../../configuration/effects.ts'
import type { Change, Plan } from '../../../configuration/plan.ts'
import { hasRules } from '../../../maven/index.ts'
import { anonymousGrantWarning } from '../../../safeguards/anonymous-grant.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { Session } from '../../session/session.ts'

/** Maximum number of versions in a cleanup preview, which only needs to show examples. */
const VERSIONS_SHOWN_MAX = 10

type DetailLines = Promise<Result<readonly string[], Failure>>

/**
 * Returns the changes to display, each with its side effects. Repository changes are previewed on
 * the server, and this fails if the server rejects a preview, or if a new repository would inherit
 * something without `mayInherit`. `previews` receives the cleanup previews by repository.
 */
export async function showChanges(
  plan: Plan,
  session: Session,
  { mayInherit = false, previews = new Map<string, Preview>() } = {},
): Promise<Result<readonly ShownChange[], Failure>> {
  const effects = new RepositoryEffects(plan)
  const shown: ShownChange[] = []
  for (const change of plan.changes) {
    const { calls: _, ...heading } = change
    // A trust rule is replaced in two changes. The first removes it, and has no details to show.
    if (change.action === 'change' && change.details.length === 0) continue
    const cleanup = await cleanupPreview(plan, change, previews, session)
    if (!cleanup.ok) return cleanup
    const warnings = await serverWarnings(plan, change, mayInherit, session)
    if (!warnings.ok) return warnings
    const details = [...change.details, ...effects.of(change), ...cleanup.value, ...warnings.value]
    shown.push({ ...heading, details: [...details, ...grantWarnings(change)] })
  }
  return ok(shown)
}

function grantWarnings({ calls }: Change): readonly string[] {
  return calls.flatMap((call) => (call.kind === 'grant' && anonymousGrantWarning(call.grant)) || [])
}

/** Describes what a change's new cleanup rules would delete, based on a dry run. */
async function cleanupPreview(
  plan: Plan,
  { name, calls }: Change,
  previews: Map<string, Preview>,
  session: Session,
): DetailLines {
  const [call] = calls
  if (call?.kind !== 'set-cleanup') return ok([])
  const settings = plan.file.repositories.get(name)
  if (settings === undefined || !hasRules(settings)) return ok([])
  // The rules may depend on other settings that the plan changes first.
  const changed = plan.changes
    .filter((change) => change.section === 'repositories' && change.name === name)
    .flatMap((change) => change.calls)
    .flatMap((each) =>
      'settings' in each && each.kind !== 'add-repository' ? [each.settings] : [],
    )
  const input = { repository: name, dryRun: true, settings: Object.assign({}, ...changed) }
  const { nonEmpty, repositories } = plan.state
  const hasFiles = nonEmpty.has(name) || repositories.get(name)?.type === 'proxy'
  const preview = hasFiles ? await callAdmin(session, ARTIFACT_REPO, cleanUp, input) : undefined
  if (preview?.ok === false) return preview
  if (preview) previews.set(name, preview.value)
  const {
    versions = 0,
    bytes = 0,
    keptVersions = 0,
    listed = [],
    warnings = [],
  } = preview?.value ?? {}
  const examples = listed.slice(0, VERSIONS_SHOWN_MAX).map(({ artifact }) => `  ${artifact}`)
  const omittedCount = versions - examples.length
  const ofFiles = preview ? (describeExpired(preview.value) ?? []) : []
  const isForFiles = preview ? hasOnlyFiles(preview.value) : settings.type === 'proxy'
  if (isForFiles) return ok([ofFiles, warnings].flat())
  return ok([
    `The next cleanup would move ${showCount(versions, 'version')} (${showBytes(bytes)}) to the trash, and keep ${keptVersions}.`,
    ...examples,
    ...(omittedCount > 0 ? [`  and ${omittedCount} more`] : []),
    ...[ofFiles, warnings].flat(),
  ])
}

/**
 * Returns the server's warnings about a repository change: data and permissions that the repository
 * inherits or leaves behind, and settings that have no effect.
 */
async function serverWarnings(
  plan: Plan,
  change: Change,
  mayInherit: boolean,
  { server }: Session,
): DetailLines {
  const { section, name } = change
  const settings = plan.file.repositories.get(name)
  // New cleanup rules are a second change of the same repository. Warn only on the first change.
  const firstChange = plan.changes.find((other) => other.section === section && other.name === name)
  if (section !== 'repositories' || settings?.type === 'group' || change !== firstChange) {
    return ok([])
  }
  const previewed = await callRepository(server, previewRepository, { name, settings })
  if (!previewed.ok) {
    const message = `cannot ${headingOf(change)}: ${previewed.error.message}`
    return err({ ...previewed.error, message })
  }
  const revocations = plan.changes.flatMap(revokeCommandsOf)
  const { warnings, permissions = [], inherited = [] } = previewed.value
  const isResolvedBy = (warning: string, command: string) =>
    permissions.some(
      (permission) => permission.warning === warning && permission.revokeCommand === command,
    )
  const isResolved = (warning: string) =>
    revocations.some((command) => isResolvedBy(warning, command))
  const leftovers = inherited.filter((warning) => !isResolved(warning))
  if (leftovers.length > 0 && !mayInherit) {
    const message = `cannot ${headingOf(change)}: it would inherit what a removed repository of this name has left`
    const next = `If that is intended, add it with --inherit, which aether repo add and aether config apply accept. Otherwise remove what is left. Nothing was changed.`
    return err({ ...refused(message, next), lines: leftovers.map((text) => plain(`  ${text}`)) })
  }
  return ok(warnings.filter((warning) => !isResolved(warning)))
}

/**
 * Returns the commands that revoke the same permissions as this change. A warning about a
 * permission is irrelevant if the plan already revokes it.
 */
function revokeCommandsOf({ action, name, calls: [call] }: Change): readonly string[] {
  if (call?.kind === 'revoke') return [rightOfGrant(call.grant).revokeCommand]
  const removesTrustRule = action === 'remove' && call?.kind === 'distrust'
  return removesTrustRule ? [`aether trust remove ${shellWord(name)}`] : []
}
