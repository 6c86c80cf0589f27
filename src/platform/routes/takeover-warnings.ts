/** Tells both blueprints when a route of one takes requests from a route of the other. */
import { routeKey, routeText } from '../blueprint/index.ts'
import type { Deployment } from '../state/records.ts'
import { type OwnedRoute, ownedRoutes, type RouteRecords } from './owned-routes.ts'
import { describeOwned, type Takeover, takeovers } from './takeovers.ts'

/**
 * Warnings by blueprint for the latest routes. A waiting command polls the status, and comparing
 * thousands of routes takes a tenth of a second.
 */
let known = { routes: '', warnings: new Map<string, readonly string[]>() }

/** Returns warnings about the requests that a blueprint takes from others, or loses to them. */
export function takeoverWarnings(blueprint: string, records: RouteRecords): readonly string[] {
  const owned = ownedRoutes(records)
  const routes = owned.map(describeOwned).join('\n')
  if (routes !== known.routes) known = { routes, warnings: new Map() }
  const warnings = known.warnings.get(blueprint) ?? findWarnings(blueprint, owned)
  known.warnings.set(blueprint, warnings)
  return warnings
}

/** Returns the warnings that `next` will have, if its slices keep their registered routes. */
export function plannedTakeoverWarnings(
  next: Deployment,
  records: RouteRecords,
): readonly string[] {
  const { name: blueprint, slices, routeHost } = next
  const keepsHost = records.blueprints.get(blueprint)?.record.desired.routeHost === routeHost
  const stays = ({ source, slice, isWanted }: OwnedRoute) =>
    source === 'registered' && isWanted && keepsHost && slices.some(({ name }) => name === slice)
  const kept = ownedRoutes(records).filter((it) => it.blueprint !== blueprint || stays(it))
  const declared = next.routes.map(
    (route): OwnedRoute => ({
      ...route,
      blueprint,
      source: 'blueprint',
      builds: [],
      isWanted: true,
      isProvisional: false,
    }),
  )
  return findWarnings(blueprint, [...declared, ...kept])
}

function findWarnings(blueprint: string, owned: readonly OwnedRoute[]): readonly string[] {
  // A route appears twice if it is both declared and registered, or is moving between slices.
  const routes = [...new Map(owned.map((route) => [routeKey(route), route])).values()]
  const own = routes.filter((route) => route.blueprint === blueprint)
  const others = routes.filter((route) => route.blueprint !== blueprint)
  const taken = summarize(takeovers(own, others)).map(({ route, from, more }) => {
    const verb = more === '' ? 'takes' : 'take'
    return `${routeText(route)}${more} ${verb} requests from ${describeOwned(from)}`
  })
  const lost = summarize(takeovers(others, own)).map(
    ({ route, from, more }) =>
      `${routeText(from)} loses requests to ${routeText(route)}${more} of the blueprint "${route.blueprint}"`,
  )
  return [...taken, ...lost]
}

/** Returns the first takeover for each losing route and winning blueprint, and counts the rest. */
function summarize(all: Iterable<Takeover<OwnedRoute>>) {
  const groups = Map.groupBy(all, ({ route, from }) => `${route.blueprint} ${routeKey(from)}`)
  return [...groups.values()].flatMap(([first, ...rest]) => {
    const more = rest.length === 0 ? '' : ` and ${rest.length} more`
    return first === undefined ? [] : { ...first, more }
  })
}
