import { describeDependents } from '../../../api-types/deletion-text.ts'
import {
  deleteArtifacts,
  listTrash,
  purgeTrash,
  restoreFromTrash,
} from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { TRASH_DAYS } from '../../../api-types/trash-retention.ts'
import { OUTDATED_PLAN, type Preview } from '../../../base/confirm-plan.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { promptYesNo } from '../../input/prompt.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import { warnUnlessHosted } from '../../session/hosted-repository.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { moduleLines, showAmount } from './format.ts'

export type TrashFlags = {
  readonly deletion?: string
  readonly limit?: number
  readonly all?: true
  readonly modules?: true
}

export type DeleteFlags = {
  readonly purge?: true
  readonly force?: true
  readonly modules?: true
  readonly dryRun?: true
}

const STILL_NEEDED = 'Builds or applications may need it:'

/** Implements `aether delete`. */
export async function remove(
  target: string,
  flags: DeleteFlags & Preview,
  session: Session,
): CommandOutcome {
  const input = { target, repository: session.repository, ...flags }
  const deleted = await callAdmin(session, ARTIFACT_REPO, deleteArtifacts, input)
  if (!deleted.ok) {
    const { cause } = deleted.error
    const { stdin, stderr } = session.environment
    if (stdin.isTTY !== true || (cause !== 'needed' && cause !== OUTDATED_PLAN.kind)) return deleted
    if (cause !== 'needed') stderr.write(`${OUTDATED_PLAN.detail}\n`)
    return confirmRemove(target, flags, session)
  }
  const { repository, artifacts, remainingParent, deletion, preview, isTakeBack } = deleted.value
  const subject = artifacts === undefined ? target : showCount(artifacts.length, 'artifact')
  const [verb, doneVerb] = isTakeBack ? ['take back', 'Took back'] : ['delete', 'Deleted']
  const lines = [
    `${flags.dryRun ? `Would ${verb}` : doneVerb} ${subject} from ${repository}: ${showAmount(deleted.value)}.`,
    ...(preview?.listed ?? artifacts ?? []).map((artifact) => `  ${artifact}`),
  ]
  if (preview !== undefined && preview.total > preview.listed.length) {
    lines.push(`  and ${preview.total - preview.listed.length} more`)
  }
  if (remainingParent !== undefined) {
    lines.push(
      `The parent POM was not part of this deletion. To delete the parent and its other modules: aether delete ${shellWord(remainingParent)} --modules --repository ${shellWord(repository)}`,
    )
  }
  const dependents = describeDependents(deleted.value)
  if (dependents.length > 0) lines.push(STILL_NEEDED, ...dependents.map((line) => `  ${line}`))
  lines.push(...(deleted.value.warnings ?? []))
  if (deletion !== undefined && isTakeBack) {
    lines.push(`You can deploy it again. The files stay in the trash for ${TRASH_DAYS} days.`)
  } else if (deletion !== undefined) {
    const quotedItems = artifacts ? `--deletion ${shellWord(deletion)}` : shellWord(target)
    lines.push(
      `To undo it within ${TRASH_DAYS} days: aether trash restore ${quotedItems} --repository ${shellWord(repository)}`,
    )
  }
  return ok({ data: deleted.value, text: lines.map(plain).join('\n') })
}

/** Shows what a delete covers and what needs it, and deletes exactly that if the user agrees. */
async function confirmRemove(target: string, flags: DeleteFlags, session: Session): CommandOutcome {
  const { environment } = session
  const shown = await remove(target, { ...flags, dryRun: true }, session)
  if (!shown.ok) return shown
  environment.stderr.write(`${shown.value.text}\n`)
  if (!(await promptYesNo('Delete it anyway?', environment)))
    return err(refused('nothing was deleted'))
  const { plan } = shown.value.data as Preview
  return remove(target, { ...flags, force: true, plan }, session)
}

/** Implements `aether trash list`. */
export async function list(
  target: string | undefined,
  flags: TrashFlags,
  session: Session,
): CommandOutcome {
  const input = { target, repository: session.repository, ...flags }
  const listed = await callAdmin(session, ARTIFACT_REPO, listTrash, input)
  if (!listed.ok) return listed
  const { items, total } = listed.value
  if (items.length === 0) {
    await warnUnlessHosted(session)
    const filters = [target, session.repository, flags.deletion]
    const isUnfiltered = filters.every((value) => value === undefined)
    return ok({
      data: listed.value,
      text: `The trash ${isUnfiltered ? 'is empty' : 'has no such item'}.`,
    })
  }
  const rows = items.map((item) => [
    item.name,
    item.repository,
    showBytes(item.bytes),
    formatUtcMinute(item.deletedMs),
    item.cause === 'delete' ? item.by : `${item.by} (clean-up)`,
    item.deletion,
  ])
  const table = plainTable(['what', 'repository', 'size', 'deleted (UTC)', 'by', 'deletion'], rows)
  const truncationNote = items.length < total.items ? ` The latest ${items.length} are shown.` : ''
  const summary = `${showCount(total.items, 'item')}: ${showAmount(total)}.${truncationNote}`
  return ok({ data: listed.value, text: `${table}\n${summary}` })
}

/** Implements `aether trash restore`. Exits with 1 if an item could not be restored. */
export async function restore(
  target: string | undefined,
  { deletion, modules }: TrashFlags,
  session: Session,
): CommandOutcome {
  if (target === undefined && deletion === undefined) {
    return err(
      badUsage(
        'specify what to restore: an item in the trash, or --deletion <id>',
        'List items and deletion IDs with aether trash.',
      ),
    )
  }
  const input = { target, deletion, modules, repository: session.repository }
  const restored = await callAdmin(session, ARTIFACT_REPO, restoreFromTrash, input)
  if (!restored.ok) return restored
  const { items, skipped, skippedItems, hasEarlier, note, needed = [] } = restored.value
  const lines = [`Restored ${showCount(items, 'item')}: ${showAmount(restored.value)}.`]
  const quotedPlace = session.repository ? ` --repository ${shellWord(session.repository)}` : ''
  const quotedDeletion = deletion ? ` --deletion ${shellWord(deletion)}` : ''
  const command = (quotedRoot: string) =>
    `trash restore ${quotedRoot}${quotedPlace}${quotedDeletion}`
  const { modules: included, otherModules } = restored.value
  lines.push(...moduleLines({ modules: included }, 'still in the trash', command))
  if (needed.length > 0) lines.push('That includes these, which are needed:')
  lines.push(...needed.map(({ artifact, reason }) => `  ${artifact} (${reason})`))
  lines.push(...moduleLines({ otherModules }, 'still in the trash', command))
  if (note !== undefined) lines.push(note)
  if (skippedItems > 0) lines.push(`Still in the trash: ${showCount(skippedItems, 'item')}.`)
  lines.push(...skipped.map(({ name, reason }) => `  ${name}: ${reason}`))
  if (hasEarlier && target !== undefined) {
    lines.push(
      `Only the latest deletion of ${target} was undone. To see earlier deletions: aether trash list ${shellWord(target)}`,
    )
  }
  if (items > 0) lines.push('If a build missed them, run Maven with -U: it caches failed lookups.')
  const text = lines.map(plain).join('\n')
  return ok({ data: restored.value, text, exitCode: skippedItems > 0 ? 1 : 0 })
}

/** Implements `aether trash purge`. */
export async function purge(
  target: string | undefined,
  flags: TrashFlags,
  session: Session,
): CommandOutcome {
  const selectsSome = target !== undefined || flags.deletion !== undefined
  const selectsAll = flags.all === true
  // Exactly one kind of selection is required.
  if (selectsSome === selectsAll) {
    return err(
      badUsage(
        'specify what to purge. To purge some items, give a target or --deletion. To purge everything, give only --all',
      ),
    )
  }
  const input = { target, repository: session.repository, ...flags }
  const purged = await callAdmin(session, ARTIFACT_REPO, purgeTrash, input)
  if (!purged.ok) return purged
  if (purged.value.items === 0) await warnUnlessHosted(session)
  const text = `Purged ${showCount(purged.value.items, 'item')}: ${showAmount(purged.value)}.`
  return ok({ data: purged.value, text })
}
