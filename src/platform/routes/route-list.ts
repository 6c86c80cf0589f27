import { isInternalHost } from '../../base/internal-host.ts'
import {
  type HostBlueprints,
  parseTarget,
  type Route,
  RouteFinder,
  reachesMetrics,
  type Target,
} from '../../slice/route-table/index.ts'
import { isLeavingTarget, type PlacedRoute } from './routes.ts'

/** A route as shown to administrators. */
export type ListedRoute = Omit<Route, 'targets' | 'canary' | 'metricsPaths'> & {
  /** Healthy instances that receive the route's requests. */
  readonly instances: readonly string[]
  /** The canary's instances, and its share of the requests. */
  readonly canary?: { readonly percent: number; readonly instances: readonly string[] }
  /** Whether another route for the same requests takes precedence. */
  readonly isSuperseded: boolean
}

/** The parts of a request that determine its route. */
export type RouteQuery = {
  readonly method: string
  /** Path without the query string. */
  readonly path: string
  readonly host: string | undefined
}

/**
 * Parses `target`, which is a path or an absolute URL, into a route query. Returns undefined if it
 * is neither.
 */
export function parseRouteQuery(
  method: string,
  target: string,
  host: string | null,
): RouteQuery | undefined {
  const parsed = parseTarget(target)
  if (parsed === undefined) return undefined
  return { method: method.toUpperCase(), path: parsed.path, host: host ?? parsed.host }
}

/** Result of a route test: the route that serves a request, and why other routes do not. */
export type RouteTest = RouteQuery & {
  readonly route: ListedRoute | undefined
  /** Error status that the router would return. Undefined if an instance serves the request. */
  readonly refusal: 404 | 405 | 503 | undefined
  /** Other routes that match the path. */
  readonly others: readonly (ListedRoute & { readonly why: WhyNot })[]
}

type WhyNot = 'less-specific' | 'other-method' | 'superseded' | 'other-environment'

/** Returns all routes, sorted by host and path. */
export function listedRoutes(placed: readonly PlacedRoute[]): readonly ListedRoute[] {
  const sortKey = ({ host = '', path, method = '' }: ListedRoute) => `${host}${path} ${method}`
  return placed.map(toListedRoute).sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))
}

/** Finds the route that the router would choose for a request, and the routes that it passes over. */
export function testRoute(
  placed: readonly PlacedRoute[],
  request: RouteQuery,
  hostBlueprints: HostBlueprints = [],
): RouteTest {
  const { method, path, host } = request
  const used = placed.flatMap(({ route, isUsed }) => (isUsed ? route : []))
  const finderOf = (routes: readonly Route[], environments = hostBlueprints) => {
    const finder = new RouteFinder(routes, environments)
    return isInternalHost(host) ? finder.restrictedTo(host) : finder
  }
  const match = finderOf(used).find(method, path, host)
  const matched = match?.route
  const others = placed.flatMap(({ route, isUsed }) => {
    if (route === matched || finderOf([route], []).methodsOf(path, host).length === 0) return []
    const finder = finderOf([route])
    const isReachable = finder.methodsOf(path, host).length > 0
    const matchesMethod = finder.find(method, path, host) !== undefined
    const why = isReachable ? whyNotChosen(matchesMethod, isUsed) : 'other-environment'
    return [{ ...toListedRoute({ route, isUsed }), why }]
  })
  const chosen = matched && toListedRoute({ route: matched, isUsed: true })
  const refusal = match && reachesMetrics(match, path) ? 404 : errorStatus(chosen, others)
  return { ...request, route: chosen, refusal, others }
}

function whyNotChosen(matchesMethod: boolean, isUsed: boolean): WhyNot {
  if (!matchesMethod) return 'other-method'
  return isUsed ? 'less-specific' : 'superseded'
}

function errorStatus(
  route: ListedRoute | undefined,
  others: RouteTest['others'],
): RouteTest['refusal'] {
  if (route !== undefined) return route.instances.length > 0 ? undefined : 503
  return others.some(({ why }) => why === 'other-method') ? 405 : 404
}

function toListedRoute({ route: placed, isUsed }: PlacedRoute): ListedRoute {
  const { targets, canary, metricsPaths, ...route } = placed
  const canaryShare = canary && {
    percent: canary.percent,
    instances: activeInstances(canary.targets),
  }
  return {
    ...route,
    instances: activeInstances(targets),
    ...(canaryShare && { canary: canaryShare }),
    isSuperseded: !isUsed,
  }
}

function activeInstances(targets: readonly Target[]): readonly string[] {
  return targets.filter((target) => !isLeavingTarget(target)).map(({ instance }) => instance)
}
