/** The nodes on which a service should serve and does not. Pure. */
import type { Outage } from '../../api-types/services.ts'
import type { NodeId } from '../../base/ids.ts'
import type { MemberStatus } from '../../cluster/membership/index.ts'
import { SERVICE_OWNER } from '../agent/tasks.ts'
import type { InstanceReport, NodeReport } from '../state/report.ts'

type MemberHealth = Pick<MemberStatus, 'id' | 'state' | 'isConnected' | 'vitals'>

/** For the service that runs inside the nodes, and so serves where they are ready. */
export function outagesInside(members: readonly MemberHealth[]): readonly Outage[] {
  return members.flatMap((member) => {
    const notReady = member.vitals?.isReady ? undefined : 'the node is not ready'
    const reason = absenceOf(member) ?? notReady
    return reason === undefined ? [] : { node: member.id, reason }
  })
}

/** For a service with a process on each node. Without a current report it counts as not serving. */
export function outagesOf(
  service: string,
  members: readonly MemberHealth[],
  reports: readonly NodeReport[],
): readonly Outage[] {
  return members.flatMap((member) => {
    const status = reports.find(({ node }) => node === member.id)?.host.services?.[service]
    const reason =
      absenceOf(member) ?? troubleOf(processesOf(service, member.id, reports)) ?? status?.problem
    return reason === undefined ? [] : { node: member.id, reason }
  })
}

/** There are two while a new version starts beside the old one. */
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

function absenceOf({ state, isConnected }: MemberHealth): string | undefined {
  if (state === 'down') return 'the node is down'
  return isConnected ? undefined : 'not checked because the node is unreachable'
}

function troubleOf(processes: readonly InstanceReport[]): string | undefined {
  if (processes.some(({ state }) => state === 'healthy')) return undefined
  const [process] = processes
  if (process === undefined) return 'the node has not reported a process for this service'
  const { state, reason, restarts } = process
  const what = state === 'starting' && restarts > 0 ? PHRASES.waiting : PHRASES[state]
  return reason === undefined ? what : `${what} (${reason})`
}

const PHRASES: Readonly<Record<InstanceReport['state'], string>> = {
  starting: 'it is starting',
  healthy: 'it is running',
  unhealthy: 'it is failing its health checks',
  stopping: 'it is stopping',
  waiting: 'it is being restarted',
  failed: 'it keeps failing',
}
