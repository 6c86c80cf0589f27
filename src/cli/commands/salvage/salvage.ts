import { existsSync, readdirSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type CheckedFiles, checkSalvagedFiles } from '../../../maven/index.ts'
import { makeOwnedDirectory, type Owner } from '../../../node/config/file-owner.ts'
import { type LocalNode, settingsPathOf } from '../../../node/config/systemd-unit.ts'
import { enterUnit } from '../../../node/config/unit-user.ts'
import { divergedCopyStartCommand, salvageNode } from '../../../node/salvage.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { localFailure } from '../cluster/local-failure.ts'
import { describeLosses, lossesOf } from './losses.ts'

export type SalvageFlags = { readonly config?: string; readonly data?: string }

/** Maximum lines per list in the terminal. The report file has the full lists. */
const LIST_LINES_MAX = 20

/** Implements `aether salvage`, which copies a stopped node's readable data to `target`. */
export async function salvage(
  target: string,
  flags: SalvageFlags,
  session: Session,
): CommandOutcome {
  const { env, cwd, stderr } = session.environment
  let files: CheckedFiles = { intact: 0, newestMs: 0, lost: [] }
  try {
    const directory = resolve(cwd, target)
    const node = enterUnit(
      { flags, env, cwd },
      { prepare: (user) => prepareDirectory(user, directory) },
    )
    const { from, to, ...salvaged } = await salvageNode({
      flags: node.flags,
      env: node.env,
      to: directory,
      onStep: (step) => void stderr.write(`aether: ${step}\n`),
      check: async (data) => {
        files = await checkSalvagedFiles(data)
      },
    })
    const losses = lossesOf(salvaged, files)
    const report = join(to, 'salvage-report.txt')
    await writeFile(report, `${describeLosses(losses, Number.POSITIVE_INFINITY)}\n`)
    const hasDiverged = losses.control === 'diverged'
    const startCommand = hasDiverged
      ? divergedCopyStartCommand(to)
      : `aether start --data ${shellWord(to)}`
    const text = [
      describeLosses(losses, LIST_LINES_MAX),
      '',
      `${from} was not modified. The full report is in ${report}.`,
      node.unitUser === undefined || hasDiverged
        ? `Start the node with the copy as its data directory, and keep its other settings: ${startCommand}`
        : unitStartHint(node, from, to),
    ]
    return ok({ data: { from, to, ...losses }, text: text.join('\n') })
  } catch (error) {
    return err(localFailure(error))
  }
}

/**
 * Creates the new directory, owned by the systemd unit's user. Leaves a non-empty directory alone,
 * because the salvage rejects it.
 */
function prepareDirectory(user: Owner, directory: string): void {
  const isUsable = existsSync(directory)
    ? readdirSync(directory).every((name) => name === 'lost+found')
    : existsSync(dirname(directory))
  if (isUsable) makeOwnedDirectory(directory, user)
}

function unitStartHint(node: LocalNode, from: string, to: string): string {
  const setting = `data = ${JSON.stringify(to)}`
  return `To use the copy, move the contents of ${from} elsewhere, set ${setting} in ${settingsPathOf(node)}, and run: systemctl start aether`
}
