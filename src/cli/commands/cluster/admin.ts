import {
  acceptLoss,
  addMember,
  type ClusterStatus,
  getCluster,
  removeMember,
  setReplicas,
} from '../../../api-types/cluster.ts'
import { describeWeakness } from '../../../api-types/cluster-strength.ts'
import { listDataDirectories, nodeRemovalWarning } from '../../../api-types/data-directories.ts'
import { getUnreadable } from '../../../api-types/verify.ts'
import { NODE_NAME } from '../../../base/names.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeUnreadable } from '../verify/unreadable.ts'
import { hasUnreadable } from './copies.ts'
import { formatStatus } from './status.ts'

/** Limit on listed unreadable files, so that the status fits on one screen. */
const UNREADABLE_LINES_MAX = 20

export type StatusFlags = { readonly check?: boolean }

export type RemoveFlags = { readonly force?: boolean }

/** Runs `aether cluster status`, which shows the cluster as seen by the queried node. */
export async function clusterStatus({ check }: StatusFlags, session: Session): CommandOutcome {
  const status = await fetchClusterStatus(session)
  if (!status.ok) return status
  const text = formatStatus(status.value)
  const exitCode = check && describeWeakness(status.value) !== undefined ? 1 : 0
  // Only administrators may list the unreadable files. Other users see just the counts.
  const unreadableList = hasUnreadable(status.value)
    ? await callApi(session.server, getUnreadable)
    : undefined
  if (!unreadableList?.ok) return ok({ data: status.value, text, exitCode })
  const lines = describeUnreadable(unreadableList.value, UNREADABLE_LINES_MAX)
  return ok({
    data: { ...status.value, unreadable: unreadableList.value },
    text: lines.length > 0 ? [text, '', ...lines].join('\n') : text,
    exitCode,
  })
}

/** Runs `aether cluster add`, which admits a node that is waiting to join. */
export async function clusterAdd(id: string, session: Session): CommandOutcome {
  const usageError = checkNodeId(id)
  if (usageError !== undefined) return err(usageError)
  const status = await callApi(session.server, addMember, { body: { id } })
  if (!status.ok) return status
  const text = `${id} is now a member. It is receiving its share of the data, and becomes a voter if the cluster has fewer than five voters.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** Runs `aether cluster remove`. The node can rejoin only with a new data directory. */
export async function clusterRemove(
  id: string,
  { force }: RemoveFlags,
  session: Session,
): CommandOutcome {
  const usageError = checkNodeId(id)
  if (usageError !== undefined) return err(usageError)
  await warnOfDataDirectories(id, session)
  const status = await callApi(session.server, removeMember, { params: { id }, query: { force } })
  if (!status.ok) return status
  const text = `${id} was removed and is shutting down. To let it join again, move its data directory aside.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** Warns about the application data on a node. Prints nothing if the data cannot be listed. */
async function warnOfDataDirectories(node: string, session: Session): Promise<void> {
  const status = await fetchClusterStatus(session)
  // Without a quorum, every attempt to list the directories would block while waiting for one.
  if (!status.ok || !status.value.hasQuorum) return
  const listed = await callApi(session.server, listDataDirectories)
  if (!listed.ok) return
  const directories = listed.value.directories.filter(
    (directory) => directory.state !== 'deleting' && !directory.isMissing,
  )
  const warning = nodeRemovalWarning(node, directories)
  if (warning !== undefined) warn(session, warning)
}

/** Runs `aether cluster replicas`. The cluster then adds or deletes replicas to match the count. */
export async function clusterReplicas(countArgument: string, session: Session): CommandOutcome {
  const count = Number(countArgument)
  if (count !== 3 && count !== 5) {
    const next = 'Three copies survive the loss of one node, and five copies the loss of two nodes.'
    return err(badUsage(`the replica count must be 3 or 5, not "${countArgument}"`, next))
  }
  const status = await callApi(session.server, setReplicas, { body: { count } })
  if (!status.ok) return status
  const when = status.value.members.length < count ? ` once there are ${count} members` : ''
  const text = `All data gets ${showCount(count, 'copy', 'copies')}${when}.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/**
 * Runs `aether cluster accept-loss`, which brings lost partitions online with their remaining data.
 */
export async function clusterAcceptLoss(session: Session): CommandOutcome {
  const status = await callApi(session.server, acceptLoss)
  if (!status.ok) return status
  const text =
    'Partitions are no longer marked as lost. Requests for the lost data return "not found".'
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** Fetches the current cluster status from the server. */
export function fetchClusterStatus({ server }: Session): Promise<Result<ClusterStatus, Failure>> {
  return callApi(server, getCluster)
}

/** Returns a usage error if `id` is not a valid node name. */
export function checkNodeId(id: string): Failure | undefined {
  if (NODE_NAME.test(id)) return undefined
  return badUsage(
    `"${id}" is not a valid node name`,
    'Node names are in the first column of aether cluster status.',
  )
}
