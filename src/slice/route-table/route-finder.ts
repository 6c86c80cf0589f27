import { PathFinder } from './path-finder.ts'
import { withMergedSlashes } from './request-target.ts'
import type { HostBlueprints, Match, Route } from './route-table.ts'

/**
 * Finds the most specific route for a request, regardless of the order of the routes. An exact host
 * comes first, then wildcard hosts from longest to shortest, then routes for any host. Within a
 * host, `PathFinder` decides. From an environment's host, the search continues only among the routes
 * of that environment.
 */
export class RouteFinder {
  /** Path finders by host name. A wildcard host is keyed by the suffix after its `*`. */
  readonly #hosts = new Map<string, PathFinder>()
  #anyHost: PathFinder
  readonly #restricted = new Map<string, RouteFinder>()
  /** The finders that take over from the hosts of environments, keyed like `#hosts`. */
  readonly #environments = new Map<string, RouteFinder>()

  constructor(routes: readonly Route[], hostBlueprints: HostBlueprints = []) {
    for (const hosts of Map.groupBy(hostBlueprints, (it) => it.blueprints.join()).values()) {
      const allowed = new Set(hosts[0]?.blueprints)
      const finder = new RouteFinder(routes.filter(({ blueprint }) => allowed.has(blueprint)))
      for (const { host } of hosts) this.#environments.set(host.replace(/^\*/, ''), finder)
    }
    const byHost = Map.groupBy(routes, ({ host }) => host?.replace(/^\*/, ''))
    for (const [host, hostRoutes] of byHost) {
      if (host !== undefined) this.#hosts.set(host, new PathFinder(hostRoutes))
    }
    this.#anyHost = new PathFinder(byHost.get(undefined) ?? [])
  }

  /**
   * Returns the best route. `requestPath` is a path without its query. `host` is the `Host` header,
   * or the authority of an absolute target.
   */
  find(method: string, requestPath: string, host = ''): Match | undefined {
    const path = withMergedSlashes(requestPath)
    if (this.#hosts.size + this.#environments.size > 0) {
      const name = normalizeHost(host)
      // Try the whole name, then each suffix that begins with a dot.
      for (let from = 0; from >= 0; from = name.indexOf('.', from + 1)) {
        const suffix = name.slice(from)
        const found = this.#hosts.get(suffix)?.find(method, path)
        if (found !== undefined) return found
        const environment = this.#environments.get(suffix)
        if (environment !== undefined) return environment.find(method, path, name)
      }
    }
    return this.#anyHost.find(method, path)
  }

  /**
   * Returns a finder that has only the routes of this host, whichever host a request names. This is
   * the only way to find internal routes.
   */
  restrictedTo(host: string): RouteFinder {
    const cached = this.#restricted.get(host)
    if (cached !== undefined) return cached
    const finder = new RouteFinder([])
    const paths = this.#hosts.get(host)
    if (paths === undefined) return finder
    finder.#anyHost = paths
    this.#restricted.set(host, finder)
    return finder
  }

  /** Reports whether a route names the host, in full or with a wildcard. */
  namesHost(host: string): boolean {
    const name = normalizeHost(host)
    for (let from = 0; from >= 0; from = name.indexOf('.', from + 1)) {
      if (this.#hosts.has(name.slice(from))) return true
    }
    return false
  }

  /** Returns the common HTTP methods that have a route for the path. */
  methodsOf(path: string, host?: string): readonly string[] {
    return METHODS.filter((method) => this.find(method, path, host) !== undefined)
  }
}

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']

/**
 * Returns the lowercase host name without its port and trailing dot (RFC 9110 §4.2.3, RFC 3986
 * §3.2.2). Returns an empty string for a name that is too long. The result never has a colon, which
 * keeps internal routes out of reach.
 */
export function normalizeHost(host: string): string {
  const colon = host.indexOf(':')
  const end = colon < 0 ? host.length : colon
  if (end > HOST_LENGTH_MAX) return ''
  const hasTrailingDot = host[end - 1] === '.'
  return host.slice(0, hasTrailingDot ? end - 1 : end).toLowerCase()
}

/** Length limit of a host name (RFC 1035 §2.3.4), including the trailing dot. */
const HOST_LENGTH_MAX = 254
