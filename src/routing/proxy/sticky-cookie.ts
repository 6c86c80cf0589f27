/** Session affinity by a cookie. */
import type { Route } from '../../slice/route-table/index.ts'

/** One for each slice, whatever the route. Names of blueprints and slices have no `_`. */
function cookieName({ blueprint, slice }: Route): string {
  return `aether_${blueprint}_${slice}`
}

/** The instance that the header `Cookie` names for the route's slice. */
export function stickyInstanceOf(cookies: string | undefined, route: Route): string | undefined {
  const start = `${cookieName(route)}=`
  const pairs = cookies?.split(';').map((pair) => pair.trim())
  return pairs?.find((pair) => pair.startsWith(start))?.slice(start.length)
}

/**
 * The value of `Set-Cookie` that keeps a client on `instance` until its browser closes. With TLS
 * it also comes with requests from other sites, such as the POST that ends a single sign-on.
 */
export function stickyCookie(
  route: Route,
  instance: string,
  { scheme, prefix }: { readonly scheme: string; readonly prefix: string },
): string {
  const secure = scheme === 'https' ? '; Secure; SameSite=None' : ''
  return `${cookieName(route)}=${instance}; Path=${prefix || '/'}; HttpOnly${secure}`
}
