import { err, ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { refused } from '../../../client/failure.ts'
import { enterUnit } from '../../../node/config/unit-user.ts'
import type { RecoveryPlan } from '../../../node/index.ts'
import { recoverNode } from '../../../node/recover.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { localFailure } from './local-failure.ts'

export type RecoverFlags = {
  readonly config?: string
  readonly data?: string
  readonly othersAreOff?: boolean
}

/**
 * Runs `aether cluster recover`. It reports possible data loss, and recovers the node only with
 * `--others-are-off`.
 */
export async function clusterRecover(recoverFlags: RecoverFlags, session: Session): CommandOutcome {
  const { othersAreOff: areOthersOff = false, ...flags } = recoverFlags
  const { env, cwd, stdout } = session.environment
  let plan: RecoveryPlan | undefined
  const onPlan = (found: RecoveryPlan) => {
    plan = found
    if (!session.json) stdout.write(`${describePlan(found).join('\n')}\n\n`)
  }
  try {
    const isRecovered = await recoverNode({
      ...enterUnit({ flags, env, cwd }),
      areOthersOff,
      onPlan,
    })
    const data = { ...plan, isRecovered }
    if (isRecovered) return ok({ data, text: RECOVERED })
    const next = 'If the other members are permanently stopped, add --others-are-off.'
    return err({ ...refused('nothing was changed', next), data })
  } catch (error) {
    return err(localFailure(error))
  }
}

function describePlan(plan: RecoveryPlan): string[] {
  const { cluster, self, others, partitions, lostPartitions, missingChunks } = plan
  const partitionLine =
    lostPartitions === 0
      ? `${self} has a copy of all ${partitions} partitions.`
      : `${lostPartitions} of ${partitions} partitions have no complete copy on ${self}. Requests for them return 503 until you run: aether cluster accept-loss`
  const chunkLine = `${self} is missing ${showCount(missingChunks, 'chunk')} of large files, so those files cannot be read.`
  return [
    `${self} becomes the only member of the cluster ${cluster}.`,
    `These nodes will be rejected: ${others.map(({ id }) => id).join(', ')}. Data stored only on those nodes is lost.`,
    '',
    `  ${partitionLine}`,
    ...(missingChunks > 0 ? [`  ${chunkLine}`] : []),
    '  This node may have missed writes while it was down, or just before the other nodes failed.',
    '  Deploys that this node missed are lost. If it missed a deletion, the deleted data returns. If it missed a token revocation, the token works again.',
  ]
}

const RECOVERED =
  'Recovered. Start the node as before. Then move the data directories of the other nodes aside, and add these nodes again: aether cluster invite'
