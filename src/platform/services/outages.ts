/** Finds the nodes on which a service should be available but is not. */
import type { Outage } from '../../api-types/services.ts'
import type { NodeId } from '../../base/ids.ts'
import type { MemberStatus } from '../../cluster/membership/index.ts'
import { SERVICE_OWNER } from '../agent/workloads.ts'
import type { InstanceReport, NodeReport } from '../state/report.ts'

type MemberHealth = Pick<MemberStatus, 'id' | 'state' | 'isConnected' | 'vitals'>

/** Returns the outages of the in-process service, which is available wherever its node is ready. */
export function inProcessOutages(members: readonly MemberHealth[]): readonly Outage[] {
  return members.flatMap((member) => {
    const notReady = member.vitals?.isReady ? undefined : 'the node is not ready'
    const reason = nodeProblem(member) ?? notReady
    return reason === undefined ? [] : { node: member.id, reason }
  })
}

/**
 * Returns the outages of a service that runs a process on each node. A node without a current
 * report counts as an outage.
 */
export function outagesOf(
  service: string,
  members: readonly MemberHealth[],
  reports: readonly NodeReport[],
): readonly Outage[] {
  return members.flatMap((member) => {
    const status = reports.find(({ node }) => node === member.id)?.host.services?.[service]
    const reason =
      nodeProblem(member) ??
      processProblem(processesOf(service, member.id, reports)) ??
      status?.problem
    return reason === undefined ? [] : { node: member.id, reason }
  })
}

/** Returns a service's processes on a node. There are two while a new version is starting. */
export function processesOf(
  service: string,
  node: string,
  reports: readonly NodeReport[],
): readonly InstanceReport[] {
  const instances = reports.find((report) => report.node === (node as NodeId))?.instances ?? []
  return instances.filter(
    ({ blueprint, slice }) => blueprint === SERVICE_OWNER && slice === service,
  )
}

function nodeProblem({ state, isConnected }: MemberHealth): string | undefined {
  if (state === 'down') return 'the node is down'
  return isConnected ? undefined : 'not checked because the node is unreachable'
}

function processProblem(processes: readonly InstanceReport[]): string | undefined {
  if (processes.some(({ state }) => state === 'healthy')) return undefined
  const [process] = processes
  if (process === undefined) return 'the node has not reported a process for this service'
  const { state, reason, restarts } = process
  const phrase = state === 'starting' && restarts > 0 ? PHRASES.waiting : PHRASES[state]
  return reason === undefined ? phrase : `${phrase} (${reason})`
}

const PHRASES: Readonly<Record<InstanceReport['state'], string>> = {
  starting: 'it is starting',
  healthy: 'it is running',
  unhealthy: 'it is failing its health checks',
  stopping: 'it is stopping',
  waiting: 'it is being restarted',
  failed: 'it keeps failing',
}
