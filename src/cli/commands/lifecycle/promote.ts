import { type PromotionChecks, promote } from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { plain } from '../../../client/plain.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export type PromoteFlags = PromotionChecks & {
  readonly from: string
  readonly to: string
  readonly modules?: true
  readonly dryRun?: true
}

/** Implements `aether promote`, which copies a release between hosted repositories. */
export async function promoteBuild(
  artifact: string,
  flags: PromoteFlags,
  session: Session,
): CommandOutcome {
  const promoted = await callAdmin(session, ARTIFACT_REPO, promote, {
    artifact,
    from: flags.from,
    to: flags.to,
    modules: flags.modules,
    dryRun: flags.dryRun,
    failOn: flags.failOn,
    allowUnchecked: flags.allowUnchecked,
    allowSnapshots: flags.allowSnapshots,
    allowMissingDependencies: flags.allowMissingDependencies,
    allowMissingModules: flags.allowMissingModules,
  })
  if (!promoted.ok) return promoted
  const { from, to, dryRun, artifacts, leftBehind = [], warnings = [] } = promoted.value
  for (const warning of warnings) warn(session, warning)
  const lines = artifacts.map(({ artifact, files, bytes, isNew }) => {
    const amount = `${showCount(files, 'file')}, ${showBytes(bytes)}`
    return `  ${artifact} (${amount})${isNew ? '' : ` is in ${to} already`}`
  })
  const [firstLeftBehind] = leftBehind
  if (firstLeftBehind !== undefined) {
    lines.push(
      `These artifacts are also needed, but remain in ${from} and are missing from ${to}:`,
      ...leftBehind.map(({ artifact, reason }) => `  ${artifact} (${reason})`),
      `Promote each: aether promote ${shellWord(firstLeftBehind.artifact)} --from ${shellWord(from)} --to ${shellWord(to)}`,
    )
  }
  const heading = `${dryRun ? 'Would promote' : 'Promoted'} from ${from} to ${to}:`
  return ok({ data: promoted.value, text: [heading, ...lines].map(plain).join('\n') })
}
