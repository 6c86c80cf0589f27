/**
 * An internal route is an ordinary route for the reserved host `internal:<environment>`. Routers
 * cut a request's host at the first colon, so no request on a public port can match such a route,
 * not even in a router that does not know internal routes.
 */

const PREFIX = 'internal:'

/** Returns the host of an environment's internal routes. */
export function internalHostOf(environment: string): string {
  return PREFIX + environment
}

export function isInternalHost(host: string | undefined): host is string {
  return host?.startsWith(PREFIX) === true
}
