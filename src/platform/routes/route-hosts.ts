import { isInternalHost } from '../../base/internal-host.ts'
import { compareText } from '../../base/text.ts'
import type { HostBlueprints } from '../../slice/route-table/index.ts'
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

/**
 * Gives each approved host to the environments that name it. Other hosts do not count, or released
 * code could cut off another environment by registering a route.
 */
export function hostBlueprintsOf(records: Records): HostBlueprints {
  const all = [...records.blueprints.keys()]
  const environmentOf = (name: string) => records.blueprints.get(name)?.record.desired.environment
  if (new Set(all.map(environmentOf)).size < 2) return []
  return routeHostsOf(records)
    .filter(({ isApproved }) => isApproved)
    .map(({ host, blueprints }) => {
      const environments = new Set(blueprints.map(environmentOf))
      return { host, blueprints: all.filter((name) => environments.has(environmentOf(name))) }
    })
}

/** Names each blueprint whose routes would match a host, if that were not another environment's. */
export function describeCutOffRoutes(records: Records): string[] {
  const broad = ownedRoutes(records).filter(({ host = '*' }) => host.startsWith('*'))
  return hostBlueprintsOf(records).flatMap(({ host, blueprints }) => {
    const cutOff = broad.filter(
      (it) => !blueprints.includes(it.blueprint) && host.endsWith(it.host?.slice(1) ?? ''),
    )
    return [...new Set(cutOff.map(({ blueprint }) => blueprint))].map(
      (blueprint) =>
        `requests for ${host} do not reach the routes of ${blueprint}, which is in another environment. If they should, name that host in its [routing]`,
    )
  })
}
