import { setTimeout as sleep } from 'node:timers/promises'
import { type ClusterStatus, cancelDrain, drainMember } from '../../../api-types/cluster.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { askStatus, checkNodeId } from './admin.ts'
import { describeDrain } from './moves.ts'
import { formatStatus } from './status.ts'

export type DrainFlags = { readonly cancel?: boolean }

/** A node that has left the cluster answers for three more seconds. */
const POLL_INTERVAL_MS = 500

/** The asked node may restart during a drain of hours. */
const SILENCE_MAX_MS = 60_000

/**
 * `aether cluster drain n2`: waits until the cluster has moved everything off the node and removed
 * it. The drain goes on when the command is stopped.
 */
export async function clusterDrain(id: string, flags: DrainFlags, session: Session): Outcome {
  const invalid = checkNodeId(id)
  if (invalid !== undefined) return err(invalid)
  if (flags.cancel) return cancel(id, session)
  const begun = await callApi(session.server, drainMember, { params: { id } })
  if (!begun.ok) return begun
  const ended = await untilRemoved(id, begun.value, session)
  if (!ended.ok) return ended
  // The others may still need its vote to learn of the removal; it stops when they have.
  if (ended.value.self === id) while ((await askStatus(session)).ok) await sleep(POLL_INTERVAL_MS)
  const text = `${id} was drained and has left the cluster. You can now shut it down.`
  return ok({ data: ended.value, text })
}

async function cancel(id: string, session: Session): Outcome {
  const status = await callApi(session.server, cancelDrain, { params: { id } })
  if (!status.ok) return status
  const text = `${id} remains a member, and data will be rebalanced back onto it.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

async function untilRemoved(
  id: string,
  first: ClusterStatus,
  session: Session,
): Promise<Result<ClusterStatus, Failure>> {
  using progress = new TaskProgress(session)
  let status = first
  let heardMs = performance.now()
  for (;;) {
    const member = status.members.find((each) => each.id === id)
    if (member === undefined) return ok(status)
    if (member.isDraining !== true) {
      return err(refused(`the drain of ${id} was cancelled`, 'See aether cluster status.'))
    }
    progress.show({ message: describeDrain(status, member) })
    await sleep(POLL_INTERVAL_MS)
    const answer = await askStatus(session)
    if (answer.ok) {
      status = answer.value
      heardMs = performance.now()
    } else if (performance.now() - heardMs > SILENCE_MAX_MS) {
      const next =
        'The drain continues. Check its progress from another node: aether cluster status.'
      return err({ ...answer.error, next })
    }
  }
}
