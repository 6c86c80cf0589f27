import { isInternalHost } from '../../base/internal-host.ts'
import { compareText } from '../../base/text.ts'
import { approvalOf } from '../deployments/approval.ts'
import type { Records } from '../state/records.ts'
import { stableRevisionOf } from '../state/revisions.ts'
import { ownedRoutes } from './owned-routes.ts'

export type RouteHost = {
  readonly host: string
  readonly blueprints: string[]
  /** Whether an administrator has put the host into `[routing]` or `route_host`. */
  readonly isApproved: boolean
}

/** Returns the hosts of all public routes, and those that administrators have approved, by name. */
export function routeHostsOf(records: Records): RouteHost[] {
  const approved = [...records.blueprints].flatMap(([blueprint, { record }]) =>
    [record.desired, stableRevisionOf(record)].flatMap((version) => {
      const { routes, routeHost } = approvalOf(version, records).blueprint
      const hosts = [routeHost, ...routes.map(({ host }) => host)]
      return hosts.map((host) => ({ host, blueprint }))
    }),
  )
  const approvedHosts = new Set(approved.map(({ host }) => host))
  const usesByHost = Map.groupBy([...approved, ...ownedRoutes(records)], ({ host }) => host ?? '')
  return [...usesByHost]
    .filter(([host]) => host !== '' && !isInternalHost(host))
    .map(([host, uses]) => ({
      host,
      blueprints: [...new Set(uses.map(({ blueprint }) => blueprint))],
      isApproved: approvedHosts.has(host),
    }))
    .sort((a, b) => compareText(a.host, b.host))
}
