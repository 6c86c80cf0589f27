/** Cookie-based session affinity. */
import type { Route } from '../../slice/route-table/index.ts'

/**
 * Returns the cookie name, which all routes to a slice share. It is unambiguous, because blueprint
 * and slice names cannot contain `_`.
 */
function cookieName({ blueprint, slice }: Route): string {
  return `aether_${blueprint}_${slice}`
}

/** Returns the instance that the `Cookie` header names for the route's slice, if any. */
export function stickyInstanceOf(cookies: string | undefined, route: Route): string | undefined {
  const namePrefix = `${cookieName(route)}=`
  const pairs = cookies?.split(';').map((pair) => pair.trim())
  return pairs?.find((pair) => pair.startsWith(namePrefix))?.slice(namePrefix.length)
}

/**
 * Returns the `Set-Cookie` value that pins a client to `instance` for the browser session. Over TLS
 * the cookie is also sent with cross-site requests, such as the POST that completes a single
 * sign-on.
 */
export function stickyCookie(
  route: Route,
  instance: string,
  { scheme, prefix }: { readonly scheme: string; readonly prefix: string },
): string {
  const secure = scheme === 'https' ? '; Secure; SameSite=None' : ''
  return `${cookieName(route)}=${instance}; Path=${prefix || '/'}; HttpOnly${secure}`
}
