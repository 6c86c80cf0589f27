import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type CheckedFiles, checkSalvagedFiles } from '../../../maven/index.ts'
import { salvageNode, startOfDivergedCopy } from '../../../node/salvage.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { localFailure } from '../cluster/local-failure.ts'
import { describeLosses, lossesOf } from './losses.ts'

export type SalvageFlags = { readonly config?: string; readonly data?: string }

/** Lines of each list in the terminal. The report has all. */
const SHOWN_MAX = 20

/** `aether salvage <new directory>` */
export async function salvage(target: string, flags: SalvageFlags, session: Session): Outcome {
  const { env, stderr } = session.environment
  let files: CheckedFiles = { intact: 0, newestMs: 0, lost: [] }
  try {
    const { from, to, ...salvaged } = await salvageNode({
      flags,
      env,
      to: target,
      onStep: (step) => void stderr.write(`aether: ${step}\n`),
      check: async (data) => {
        files = await checkSalvagedFiles(data)
      },
    })
    const losses = lossesOf(salvaged, files)
    const report = join(to, 'salvage-report.txt')
    await writeFile(report, `${describeLosses(losses, Number.POSITIVE_INFINITY)}\n`)
    const start =
      losses.control === 'diverged'
        ? startOfDivergedCopy(to)
        : `aether start --data ${shellWord(to)}`
    const text = [
      describeLosses(losses, SHOWN_MAX),
      '',
      `${from} was not modified. The full report is in ${report}.`,
      `Start the node with the copy as its data directory, and keep its other settings: ${start}`,
    ]
    return ok({ data: { from, to, ...losses }, text: text.join('\n') })
  } catch (error) {
    return err(localFailure(error))
  }
}
