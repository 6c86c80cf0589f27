import * as z from 'zod'
import { utf8 } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { patternOf, type RoutePattern, routeKey, routeText } from './route-pattern.ts'

/**
 * A route that a slice's instances have registered themselves. Matching requests are forwarded
 * unchanged.
 */
export type RegisteredRoute = RoutePattern & {
  /** Maximum duration of a request. */
  readonly timeoutMs?: number | undefined
  /** Maximum size of a forwarded request body. */
  readonly bodyBytesMax?: number | undefined
}

/** Maximum routes per slice. A large API has a few hundred operations. */
const ROUTES_MAX = 500

/**
 * Maximum size of the route list as JSON. The list is stored in a control state value, which is
 * limited to 64 KiB.
 */
const BYTES_MAX = 60 * 1_024

/**
 * The longest delay that a timer supports, about 24 days. A timer with a longer delay fires
 * immediately.
 */
const TIMEOUT_MS_MAX = 2 ** 31 - 1

const Registered = z.strictObject({
  routes: z
    .array(
      z.strictObject({
        method: z.string().optional(),
        host: z.string().optional(),
        path: z.string(),
        timeoutMs: z.int().min(1).max(TIMEOUT_MS_MAX).optional(),
        bodyBytesMax: z.int().min(0).optional(),
      }),
    )
    .max(ROUTES_MAX),
})

/**
 * Validates the routes that an instance has sent. Returns them in a canonical order, or an error
 * message.
 */
export function registeredRoutes(
  input: unknown,
  defaultHost?: string,
): Result<readonly RegisteredRoute[], string> {
  const list = Registered.safeParse(input)
  if (!list.success) {
    const [issue] = list.error.issues
    return err(`${issue?.path.join('.')}: ${issue?.message}`)
  }
  const routes = new Map<string, RegisteredRoute>()
  for (const route of list.data.routes) {
    const pattern = patternOf({ ...route, host: route.host ?? defaultHost })
    if (!pattern.ok) return err(pattern.error)
    const key = routeKey(pattern.value)
    if (routes.has(key)) return err(`${routeText(pattern.value)} is registered twice`)
    routes.set(key, { ...route, ...pattern.value })
  }
  return canonicalRoutes([...routes.values()])
}

/** Returns distinct routes in a canonical order, or an error message if they exceed a limit. */
export function canonicalRoutes(
  routes: readonly RegisteredRoute[],
): Result<readonly RegisteredRoute[], string> {
  if (routes.length > ROUTES_MAX) {
    return err(`the instances of a slice must not have more than ${ROUTES_MAX} routes together`)
  }
  const sorted = routes.toSorted((a, b) => (routeKey(a) < routeKey(b) ? -1 : 1))
  if (utf8(JSON.stringify(sorted)).length <= BYTES_MAX) return ok(sorted)
  return err(`the routes must not exceed ${BYTES_MAX / 1_024} KiB of JSON in total`)
}
