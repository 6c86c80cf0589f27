import { parseTarget, type Route, RouteFinder, type Target } from '../../slice/route-table/index.ts'
import type { PlacedRoute } from './routes.ts'

/** A route as administrators see it. */
export type ListedRoute = Omit<Route, 'targets' | 'canary'> & {
  /** The healthy instances that get its requests. */
  readonly instances: readonly string[]
  /** The instances of the canary, with their share. */
  readonly canary?: { readonly percent: number; readonly instances: readonly string[] }
  /** Another route for the same requests is in its place. */
  readonly isSuperseded: boolean
}

/** A request without its headers and body. */
export type AskedRequest = {
  readonly method: string
  /** Without the query. */
  readonly path: string
  readonly host: string | undefined
}

/** `target` is a path, or a URL with the host. Undefined when it is neither. */
export function requestOf(
  method: string,
  target: string,
  host: string | null,
): AskedRequest | undefined {
  const parsed = parseTarget(target)
  if (parsed === undefined) return undefined
  return { method: method.toUpperCase(), path: parsed.path, host: host ?? parsed.host }
}

/** Who answers a request, and why not another. */
export type RouteTest = AskedRequest & {
  readonly route: ListedRoute | undefined
  /** What the router answers itself; undefined when an instance does. */
  readonly refusal: 404 | 405 | 503 | undefined
  /** Other routes that match the path. */
  readonly others: readonly (ListedRoute & { readonly why: WhyNot })[]
}

type WhyNot = 'less-specific' | 'other-method' | 'superseded'

/** All routes, by host and path. */
export function listedRoutes(placed: readonly PlacedRoute[]): readonly ListedRoute[] {
  const textOf = ({ host = '', path, method = '' }: ListedRoute) => `${host}${path} ${method}`
  return placed.map(listed).sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1))
}

export function testRoute(placed: readonly PlacedRoute[], request: AskedRequest): RouteTest {
  const { method, path, host } = request
  const used = placed.flatMap(({ route, isUsed }) => (isUsed ? route : []))
  const found = new RouteFinder(used).find(method, path, host)?.route
  const others = placed.flatMap(({ route, isUsed }) => {
    const alone = new RouteFinder([route])
    if (route === found || alone.methodsOf(path, host).length === 0) return []
    const isFor = alone.find(method, path, host) !== undefined
    const why: WhyNot = !isFor ? 'other-method' : isUsed ? 'less-specific' : 'superseded'
    return [{ ...listed({ route, isUsed }), why }]
  })
  const answering = found && listed({ route: found, isUsed: true })
  const isServed = answering !== undefined && answering.instances.length > 0
  const isKnown = others.some(({ why }) => why === 'other-method')
  const refusal = isServed ? undefined : answering ? 503 : isKnown ? 405 : 404
  return { ...request, route: answering, refusal, others }
}

function listed({ route: { targets, canary, ...route }, isUsed }: PlacedRoute): ListedRoute {
  const shared = canary && { percent: canary.percent, instances: staying(canary.targets) }
  return {
    ...route,
    instances: staying(targets),
    ...(shared && { canary: shared }),
    isSuperseded: !isUsed,
  }
}

function staying(targets: readonly Target[]): readonly string[] {
  return targets.flatMap((target) =>
    'isLeaving' in target && target.isLeaving ? [] : target.instance,
  )
}
