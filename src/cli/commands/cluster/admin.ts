import {
  acceptLoss,
  addMember,
  type ClusterStatus,
  getCluster,
  removeMember,
  setReplicas,
} from '../../../api-types/cluster.ts'
import { weakness } from '../../../api-types/cluster-strength.ts'
import { listDataDirectories, warningOnLeaving } from '../../../api-types/data-directories.ts'
import { getUnreadable } from '../../../api-types/verify.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { warn } from '../../output/warn.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { describeUnreadable } from '../verify/unreadable.ts'
import { hasUnreadable } from './copies.ts'
import { formatStatus } from './status.ts'

/** The status stays on one screen. */
const UNREADABLE_LINES = 20

export type StatusFlags = { readonly check?: boolean }

export type RemoveFlags = { readonly force?: boolean }

/** `aether cluster status`: the members, as the asked node sees them. */
export async function clusterStatus({ check }: StatusFlags, session: Session): Outcome {
  const status = await askStatus(session)
  if (!status.ok) return status
  const text = formatStatus(status.value)
  const exitCode = check && weakness(status.value) !== undefined ? 1 : 0
  // Only administrators get the names; others see the numbers.
  const named = hasUnreadable(status.value)
    ? await callApi(session.server, getUnreadable)
    : undefined
  if (!named?.ok) return ok({ data: status.value, text, exitCode })
  const lines = describeUnreadable(named.value, UNREADABLE_LINES)
  return ok({
    data: { ...status.value, unreadable: named.value },
    text: [text, ...(lines.length > 0 ? ['', ...lines] : [])].join('\n'),
    exitCode,
  })
}

/** `aether cluster add n4`: adds a node that waits to join. */
export async function clusterAdd(id: string, session: Session): Outcome {
  const invalid = checkNodeId(id)
  if (invalid !== undefined) return err(invalid)
  const status = await callApi(session.server, addMember, { body: { id } })
  if (!status.ok) return status
  const text = `${id} is now a member. It is receiving its share of the data, and becomes a voter if the cluster has fewer than five voters.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/**
 * `aether cluster remove n4`: permanent. The node can return only with a new data directory.
 */
export async function clusterRemove(id: string, { force }: RemoveFlags, session: Session): Outcome {
  const invalid = checkNodeId(id)
  if (invalid !== undefined) return err(invalid)
  await warnOfDataDirectories(id, session)
  const status = await callApi(session.server, removeMember, { params: { id }, query: { force } })
  if (!status.ok) return status
  const text = `${id} was removed and is shutting down. To let it join again, move its data directory aside.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** Names the application data on a node. If the server cannot list it, the removal says why. */
async function warnOfDataDirectories(node: string, session: Session): Promise<void> {
  const status = await askStatus(session)
  // Without a quorum, each attempt to read the list would wait for one.
  if (!status.ok || !status.value.hasQuorum) return
  const listed = await callApi(session.server, listDataDirectories)
  if (!listed.ok) return
  const kept = listed.value.directories.filter((it) => it.state !== 'deleting' && !it.isMissing)
  const warning = warningOnLeaving(node, kept)
  if (warning !== undefined) warn(session, warning)
}

/** `aether cluster replicas 5`: sets the number of copies; the cluster makes or deletes them. */
export async function clusterReplicas(given: string, session: Session): Outcome {
  const count = Number(given)
  if (count !== 3 && count !== 5) {
    const next = 'Three copies survive the loss of one node, and five copies the loss of two nodes.'
    return err(badUsage(`the replica count must be 3 or 5, not "${given}"`, next))
  }
  const status = await callApi(session.server, setReplicas, { body: { count } })
  if (!status.ok) return status
  const when = status.value.members.length < count ? ` once there are ${count} members` : ''
  const text = `All data gets ${showCount(count, 'copy', 'copies')}${when}.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** `aether cluster accept-loss`: lost partitions go on with what is left. */
export async function clusterAcceptLoss(session: Session): Outcome {
  const status = await callApi(session.server, acceptLoss)
  if (!status.ok) return status
  const text =
    'Partitions are no longer marked as lost. Requests for the lost data return "not found".'
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** The status as the server has it now. */
export function askStatus({ server }: Session): Promise<Result<ClusterStatus, Failure>> {
  return callApi(server, getCluster)
}

/** Undefined when `id` can be the name of a node. */
export function checkNodeId(id: string): Failure | undefined {
  if (/^[a-z0-9][a-z0-9-]{0,62}$/.test(id)) return undefined
  return badUsage(
    `"${id}" is not a valid node name`,
    'Node names are in the first column of aether cluster status.',
  )
}
