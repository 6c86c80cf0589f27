/** Tells from the nodes' reports which instances have a registered route. */
import { sha256Hex } from '../../base/hash.ts'
import { oncePerObject } from '../../base/once-per-object.ts'
import { type RoutePattern, routeKey } from '../blueprint/index.ts'

/** Hex digits that tell the few hundred routes of a build apart. */
const DIGEST_DIGITS = 10

const digestOf = oncePerObject((route: RoutePattern) =>
  sha256Hex(routeKey(route)).slice(0, DIGEST_DIGITS),
)

const setOf = oncePerObject((digests: readonly string[]) => new Set(digests))

/** Returns an instance's routes in the form of `NodeReport.routes`. */
export function routeDigests(routes: readonly RoutePattern[]): readonly string[] {
  return routes.map(digestOf)
}

/** Reports whether an instance has a route of its build. One whose routes are unknown has all. */
export function hasRoute(digests: readonly string[] | undefined, route: RoutePattern): boolean {
  return digests === undefined || setOf(digests).has(digestOf(route))
}
