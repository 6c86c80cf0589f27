import {
  acceptLoss,
  addMember,
  type ClusterStatus,
  getCluster,
  removeMember,
} from '../../../api-types/cluster.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callApi } from '../../client/api.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { badUsage, type Failure } from '../../output/failure.ts'
import { formatStatus } from './status.ts'

/** `aether cluster status`: the members, as the asked node sees them. */
export async function clusterStatus(session: Session): Outcome {
  const status = await askStatus(session)
  if (!status.ok) return status
  return ok({ data: status.value, text: formatStatus(status.value) })
}

/** `aether cluster add n4`: adds a node that waits to join. */
export async function clusterAdd(id: string, session: Session): Outcome {
  if (!isNodeId(id)) return err(notAnId(id))
  const status = await callApi(session.server, addMember, { body: { id } })
  if (!status.ok) return status
  const text = `${id} is a member. It fetches the state now and votes once it has caught up, if fewer than five do.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** `aether cluster remove n4`: for good; the node may come back only with an empty data directory. */
export async function clusterRemove(id: string, session: Session): Outcome {
  if (!isNodeId(id)) return err(notAnId(id))
  const status = await callApi(session.server, removeMember, { params: { id } })
  if (!status.ok) return status
  const text = `${id} was removed and stops. It can join again with an empty data directory.`
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** `aether cluster accept-loss`: after a recovery, lost partitions go on with what is left. */
export async function clusterAcceptLoss(session: Session): Outcome {
  const status = await callApi(session.server, acceptLoss)
  if (!status.ok) return status
  const text = 'No partition is marked as lost now. What was lost is answered as not found.'
  return ok({ data: status.value, text: `${text}\n\n${formatStatus(status.value)}` })
}

/** The status as the server has it now. */
export function askStatus({ server }: Session): Promise<Result<ClusterStatus, Failure>> {
  return callApi(server, getCluster)
}

function isNodeId(id: string): boolean {
  return /^[a-z0-9][a-z0-9-]{0,62}$/.test(id)
}

function notAnId(id: string): Failure {
  return badUsage(
    `"${id}" is not the name of a node`,
    'Names are in the first column of the status.',
  )
}
