import * as z from 'zod'
import { utf8 } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { patternOf, type RoutePattern, routeKey, routeText } from './route-pattern.ts'

/**
 * A route that the instances of a slice have registered: they get its requests as clients have sent
 * them.
 */
export type RegisteredRoute = RoutePattern & {
  /** For how long a request may take. */
  readonly timeoutMs?: number | undefined
  /** The largest body that is passed on. */
  readonly bodyBytesMax?: number | undefined
}

/** A large interface has some hundred operations. */
const ROUTES_MAX = 500

/** The size of the list as JSON, which is a value of the control state and has 64 KiB there. */
const BYTES_MAX = 60 * 1_024

/** The longest delay of a timer, 24 days; a longer one fires at once. */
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
 * The routes in what an instance has sent, in an order that does not depend on its own; or what is
 * wrong.
 */
export function registeredRoutes(
  given: unknown,
  defaultHost?: string,
): Result<readonly RegisteredRoute[], string> {
  const list = Registered.safeParse(given)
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
  const sorted = [...routes].sort(([a], [b]) => (a < b ? -1 : 1)).map(([_, route]) => route)
  if (utf8(JSON.stringify(sorted)).length <= BYTES_MAX) return ok(sorted)
  return err(`the routes must not exceed ${BYTES_MAX / 1_024} KiB of JSON in total`)
}
