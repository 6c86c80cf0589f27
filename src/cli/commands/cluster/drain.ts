import { setTimeout as sleep } from 'node:timers/promises'
import { type ClusterStatus, cancelDrain, drainMember } from '../../../api-types/cluster.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { drainWarning } from '../../../safeguards/drain.ts'
import { confirmWarning } from '../../input/confirm-warning.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { checkNodeId, fetchClusterStatus } from './admin.ts'
import { describeDrain } from './moves.ts'
import { formatStatus } from './status.ts'

export type DrainFlags = { readonly cancel?: boolean }

/**
 * Status poll interval. It must be short, because a node keeps responding for only three seconds
 * after it leaves the cluster.
 */
const POLL_INTERVAL_MS = 500

/** How long the server may be unreachable. It may restart during a drain that takes hours. */
const UNAVAILABLE_MS_MAX = 60_000

/**
 * Runs `aether cluster drain`, which waits until the cluster has moved everything off the node and
 * removed it. Interrupting the command does not cancel the drain.
 */
export async function clusterDrain(
  id: string,
  flags: DrainFlags,
  session: Session,
): CommandOutcome {
  const usageError = checkNodeId(id)
  if (usageError !== undefined) return err(usageError)
  if (flags.cancel) return cancel(id, session)
  // Without a status there is no warning. The drain then reports what is wrong.
  const before = await fetchClusterStatus(session)
  const confirmed = await confirmWarning(
    before.ok ? drainWarning(before.value, id) : undefined,
    session,
  )
  if (!confirmed.ok) return confirmed
  const started = await callApi(session.server, drainMember, { params: { id } })
  if (!started.ok) return started
  const removed = await untilRemoved(id, started.value, session)
  if (!removed.ok) return removed
  // If the queried node is the drained node, wait until it stops. The other members may need its
  // vote to learn of the removal.
  if (removed.value.self === id) await untilStopped(id, session)
  const text = `${id} was drained and has left the cluster. You can now shut it down.`
  return ok({ data: removed.value, text })
}

/**
 * Waits until a status request fails, or another node responds to it, as happens behind a load
 * balancer.
 */
async function untilStopped(id: string, session: Session): Promise<void> {
  for (;;) {
    const status = await fetchClusterStatus(session)
    if (!status.ok || status.value.self !== id) return
    await sleep(POLL_INTERVAL_MS)
  }
}

async function cancel(id: string, session: Session): CommandOutcome {
  const status = await callApi(session.server, cancelDrain, { params: { id } })
  if (!status.ok) return status
  const text = `${id} remains a member, and data will be rebalanced back onto it.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

async function untilRemoved(
  id: string,
  initialStatus: ClusterStatus,
  session: Session,
): Promise<Result<ClusterStatus, Failure>> {
  using progress = new TaskProgress(session)
  let status = initialStatus
  let lastResponseMs = performance.now()
  for (;;) {
    const member = status.members.find((each) => each.id === id)
    if (member === undefined) return ok(status)
    if (member.isDraining !== true) {
      return err(refused(`the drain of ${id} was cancelled`, 'See aether cluster status.'))
    }
    progress.show({ message: describeDrain(status, member) })
    await sleep(POLL_INTERVAL_MS)
    const response = await fetchClusterStatus(session)
    if (response.ok) {
      status = response.value
      lastResponseMs = performance.now()
    } else if (performance.now() - lastResponseMs > UNAVAILABLE_MS_MAX) {
      const next =
        'The drain continues. Check its progress from another node: aether cluster status.'
      return err({ ...response.error, next })
    }
  }
}
