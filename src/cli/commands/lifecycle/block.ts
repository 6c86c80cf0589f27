import { getAffected } from '../../../api-types/contents.ts'
import {
  addBlock,
  listBlocks,
  type ReleaseOutcome,
  removeBlock,
} from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeAffected } from '../contents/affected.ts'
import { moduleLines } from './format.ts'

export type BlockFlags = { readonly reason?: string; readonly modules?: true }

/** Implements `aether block`. Without arguments, it lists the blocks. */
export async function block(
  target: string | undefined,
  { reason, modules }: BlockFlags,
  session: Session,
): CommandOutcome {
  if (target === undefined && reason === undefined && !modules) {
    if (session.repository !== undefined) {
      warn(
        session,
        '--repository has no effect on the list of blocks, which apply to all repositories',
      )
    }
    return blockList(session)
  }
  if (target === undefined || !reason?.trim()) {
    const example = 'aether block org.lib:lib:1.0 --reason CVE-2024-1234'
    return err(
      badUsage(
        'specify what to block, and a --reason to show when the block fails a build',
        example,
      ),
    )
  }
  if (session.repository !== undefined) {
    return err(badUsage('a block cannot be limited to one repository', 'Omit --repository.'))
  }
  const added = await callAdmin(session, ARTIFACT_REPO, addBlock, { target, reason, modules })
  if (!added.ok) return added
  const command = (quotedRoot: string) => `block ${quotedRoot} --reason ${shellWord(reason)}`
  const ofModules = moduleLines(added.value, 'not blocked', command)
  const blocked = plain(`Blocked ${withModules(added.value)} in every repository.`)
  // The block stays in effect even if this lookup fails, as it does for an unknown checksum.
  const found = await callAdmin(session, ARTIFACT_REPO, getAffected, { target: added.value.target })
  const existingCopies = found.ok
    ? `Existing copies${modules ? ` of ${plain(target)}` : ''} are not removed:\n\n${describeAffected(found.value)}`
    : `Existing copies are not removed, and could not be listed: ${plain(found.error.message)}`
  const data = { ...added.value, affected: found.ok ? found.value : undefined }
  return ok({
    data,
    text: [blocked, ...ofModules, existingCopies].join(ofModules.length ? '\n' : ' '),
  })
}

/** Implements `aether block list`. */
export async function blockList(session: Session): CommandOutcome {
  const listed = await callAdmin(session, ARTIFACT_REPO, listBlocks, {})
  if (!listed.ok) return listed
  const { blocks } = listed.value
  const rows = blocks.map(({ target, reason, timeMs, by }) => [
    target,
    reason,
    formatUtcMinute(timeMs),
    by,
  ])
  const table = plainTable(['target', 'reason', 'since (UTC)', 'by'], rows)
  return ok({ data: listed.value, text: rows.length === 0 ? 'Nothing is blocked.' : table })
}

/** Implements `aether unblock` and `aether block remove`. */
export async function unblock(
  target: string,
  { modules }: BlockFlags,
  session: Session,
): CommandOutcome {
  const removed = await callAdmin(session, ARTIFACT_REPO, removeBlock, { target, modules })
  if (!removed.ok) return removed
  const lines = [
    plain(`Removed the block on ${withModules(removed.value)}.`),
    ...moduleLines(removed.value, 'still blocked', (quotedRoot) => `unblock ${quotedRoot}`),
  ]
  return ok({ data: removed.value, text: lines.join('\n') })
}

function withModules({ target, modules }: ReleaseOutcome & { readonly target: string }): string {
  return modules === undefined ? target : `${target} and ${showCount(modules.length, 'module')}`
}
