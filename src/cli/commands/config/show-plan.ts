/** A plan as people read it, with what its clean-up rules would take. */
import { cleanUp } from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { hasRules } from '../../../maven/index.ts'
import { callAdmin } from '../../client/api.ts'
import type { Session } from '../../client/session.ts'
import type { Failure } from '../../output/failure.ts'
import { plain } from '../../output/plain.ts'
import type { Section } from './configuration.ts'
import type { Change, Plan } from './plan.ts'

/** What `--json` has of a change. */
export type ShownChange = Omit<Change, 'calls'>

export const NOUNS: Readonly<Record<Section, string>> = {
  repositories: 'repository',
  blocks: 'block',
  grants: 'grant',
  trust: 'trust rule',
  webhooks: 'webhook',
}

/** `add repository central` */
export function headingOf({ action, section, name }: ShownChange): string {
  return plain(`${action} ${NOUNS[section]} ${name}`)
}

export function linesOf(changes: readonly ShownChange[]): readonly string[] {
  return changes.flatMap((change) => [
    headingOf(change),
    ...change.details.map((line) => `    ${plain(line)}`),
  ])
}

/** Enough to see of what kind they are. */
const VERSIONS_SHOWN_MAX = 10

/** The changes that are worth a line. New clean-up rules are tried in a dry run. */
export async function showChanges(
  plan: Plan,
  session: Session,
): Promise<Result<readonly ShownChange[], Failure>> {
  const shown: ShownChange[] = []
  for (const { calls, ...change } of plan.changes) {
    // The first half of a replacement has nothing to show.
    if (change.action === 'change' && change.details.length === 0) continue
    const [call] = calls
    const { name } = change
    if (call?.kind !== 'set-cleanup' || !hasRules(plan.file.repositories.get(name) ?? {})) {
      shown.push(change)
      continue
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
    const preview = [
      `The next clean-up would move ${showCount(versions, 'version')} (${showBytes(bytes)}) to the trash, and keep ${keptVersions}.`,
      ...first,
      ...(versions > first.length ? [`  and ${versions - first.length} more`] : []),
      ...warnings,
    ]
    shown.push({ ...change, details: [...change.details, ...preview] })
  }
  return ok(shown)
}
