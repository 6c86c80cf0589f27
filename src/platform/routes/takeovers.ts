/**
 * Finds the routes that would lose requests to a new route. It asks the router's own `RouteFinder`
 * about the most general requests that two routes share, so the precedence has one definition.
 */
import { isInternalHost } from '../../base/internal-host.ts'
import { encodePath, type Route, RouteFinder } from '../../slice/route-table/index.ts'
import { type RoutePattern, routeText } from '../blueprint/index.ts'
import type { OwnedRoute } from './owned-routes.ts'

export type Takeover<Added> = { readonly route: Added; readonly from: OwnedRoute }

/** A method or path segment that no route has as a literal. */
const UNNAMED = '*'

/**
 * Yields each of `others` that would lose a request to one of `added`. Requests that already go to
 * one of `own` do not count.
 */
export function* takeovers<Added extends RoutePattern>(
  added: readonly Added[],
  others: readonly OwnedRoute[],
  own: readonly RoutePattern[] = [],
): Generator<Takeover<Added>> {
  if (added.length === 0) return
  const rivals = others.map((from) => ({ from, shape: shapeOf(from) }))
  // Among equal routes the first wins, so a tie never counts in favor of the new route's owner.
  const existing = [...rivals.map(({ shape }) => shape), ...own.map(shapeOf)]
  const current = new RouteFinder(existing.map(({ entry }) => entry))
  const depths = new Set(existing.map(({ segments }) => segments.length))
  for (const route of added) {
    const shape = shapeOf(route)
    for (const { from, shape: rival } of rivals) {
      if (!mayShareAPath(shape, rival) || !mayShareAHost(route, from)) continue
      const pair = new RouteFinder([shape.entry, rival.entry])
      const isTaken = sharedRequests(shape, rival, depths).some(
        (request) =>
          pair.find(...request)?.route === shape.entry &&
          current.find(...request)?.route === rival.entry,
      )
      if (isTaken) yield { route, from }
    }
  }
}

export function describeOwned(route: OwnedRoute): string {
  return `${routeText(route)} of the blueprint "${route.blueprint}"`
}

type Shape = {
  readonly entry: Route
  /** The segments as clients send them, with `UNNAMED` for a parameter, and without a final `*`. */
  readonly segments: readonly string[]
  readonly isPrefix: boolean
}

function shapeOf({ method, host, path }: RoutePattern): Shape {
  const isPrefix = path.endsWith('/*')
  const segments = encodePath(path)
    .split('/')
    .map((segment) => (segment.startsWith('{') ? UNNAMED : segment))
  if (isPrefix) segments.pop()
  // The finder would take the colon in an internal host for the start of a port.
  const entry = {
    method,
    host: host?.replace(':', '_'),
    path,
    blueprint: '',
    slice: '',
    targets: [],
  }
  return { entry, segments, isPrefix }
}

/** Rules out most pairs cheaply, since a slice can have hundreds of routes. */
function mayShareAPath(a: Shape, b: Shape): boolean {
  if (a.segments.length > b.segments.length) return mayShareAPath(b, a)
  if (a.segments.length < b.segments.length && !a.isPrefix) return false
  return a.segments.every((segment, index) => {
    const other = b.segments[index]
    return segment === other || segment === UNNAMED || other === UNNAMED
  })
}

function mayShareAHost({ host: a = '*' }: RoutePattern, { host: b = '*' }: RoutePattern): boolean {
  if ([a, b].some(isInternalHost)) return a === b
  return a.endsWith(b.replace('*', '')) || b.endsWith(a.replace('*', ''))
}

/**
 * Returns the most general requests that `a` and `b` may share. Another route that matches these
 * matches all shared requests. `depths` are the segment counts of all routes.
 */
function sharedRequests(a: Shape, b: Shape, depths: ReadonlySet<number>) {
  const length = Math.max(a.segments.length, b.segments.length)
  const sharedPath = Array.from({ length }, (_, index) => {
    const segment = a.segments[index] ?? UNNAMED
    return segment === UNNAMED ? (b.segments[index] ?? UNNAMED) : segment
  }).join('/')
  const paths = [sharedPath]
  if (a.isPrefix && b.isPrefix) {
    // At a depth that no route has, only prefixes match.
    let depth = length + 1
    while (depths.has(depth)) depth++
    paths.push(sharedPath + `/${UNNAMED}`.repeat(depth - length))
  }
  // A route for GET also serves HEAD.
  const methods = new Set([a.entry.method ?? UNNAMED, b.entry.method ?? UNNAMED, 'HEAD'])
  // As a host name, `*.shop.example` stands for a subdomain that no route names.
  const hosts = [...new Set([a.entry.host, b.entry.host])]
  return [...methods].flatMap((method) =>
    paths.flatMap((path) => hosts.map((host) => [method, path, host] as const)),
  )
}
