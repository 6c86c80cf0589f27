import { PathFinder } from './path-finder.ts'
import { withMergedSlashes } from './request-target.ts'
import type { Match, Route } from './route-table.ts'

/**
 * Finds the route of a request. The most specific one wins, whatever the order: one with the host
 * before one with a wildcard, a longer wildcard before a shorter one, and both before those for any
 * host. Among them `PathFinder` decides.
 */
export class RouteFinder {
  /** By name; those with a wildcard by what follows the star. */
  readonly #hosts = new Map<string, PathFinder>()
  readonly #anyHost: PathFinder

  constructor(routes: readonly Route[]) {
    const byHost = Map.groupBy(routes, ({ host }) => host?.replace(/^\*/, ''))
    for (const [host, own] of byHost) {
      if (host !== undefined) this.#hosts.set(host, new PathFinder(own))
    }
    this.#anyHost = new PathFinder(byHost.get(undefined) ?? [])
  }

  /** `requested` is a path without query; `host` is the header, or the authority of the target. */
  find(method: string, requested: string, host = ''): Match | undefined {
    const path = withMergedSlashes(requested)
    if (this.#hosts.size > 0) {
      const name = nameIn(host)
      for (let from = 0; from >= 0; from = name.indexOf('.', from + 1)) {
        const found = this.#hosts.get(name.slice(from))?.find(method, path)
        if (found !== undefined) return found
      }
    }
    return this.#anyHost.find(method, path)
  }

  /** The methods that have a route for the path. */
  methodsOf(path: string, host?: string): readonly string[] {
    return METHODS.filter((method) => this.find(method, path, host) !== undefined)
  }
}

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']

/**
 * Without the port and the dot at the end, in lower case (RFC 9110 §4.2.3, RFC 3986 §3.2.2). Empty
 * for what no route names.
 */
function nameIn(host: string): string {
  const colon = host.indexOf(':')
  const end = colon < 0 ? host.length : colon
  if (end > HOST_MAX) return ''
  return host.slice(0, host[end - 1] === '.' ? end - 1 : end).toLowerCase()
}

/** RFC 1035 §2.3.4, and the dot at the end. */
const HOST_MAX = 254
