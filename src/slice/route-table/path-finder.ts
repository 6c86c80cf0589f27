import type { Match, Route } from './route-table.ts'

/** A node in the trie of paths with parameters, keyed by path segment. */
type Branch = {
  readonly parts: Map<string, Branch>
  /** The child for a parameter, which matches any segment. */
  any?: Branch
  routes: readonly Route[]
}

/**
 * Finds the route for a path among the routes of one host. The precedence is:
 * 1. An exact path.
 * 2. A path with parameters. At the first segment that differs, a literal beats a parameter.
 * 3. A prefix, longest first.
 *
 * Among equal paths, a route for the request's method beats a route for any method.
 */
export class PathFinder {
  readonly #exact = new Map<string, Route[]>()
  readonly #prefixes = new Map<string, Route[]>()
  readonly #prefixLengthMax: number
  readonly #templates = newBranch()

  constructor(routes: readonly Route[]) {
    for (const route of routes) {
      const path = encodePath(route.path)
      if (path.includes('/{')) {
        this.#addTemplate(path, route)
        continue
      }
      const isPrefix = path.endsWith('/*')
      const key = isPrefix ? path.slice(0, -'/*'.length) : path
      const table = isPrefix ? this.#prefixes : this.#exact
      table.set(key, [...(table.get(key) ?? []), route])
    }
    const prefixLengths = [...this.#prefixes.keys()].map((prefix) => prefix.length)
    this.#prefixLengthMax = Math.max(...prefixLengths, -1)
  }

  /** Returns the best route for `path`, which must not include the query. */
  find(method: string, path: string): Match | undefined {
    const exact = pickByMethod(this.#exact.get(path), method)
    if (exact !== undefined) return { route: exact, prefix: '' }
    if (this.#templates.parts.size > 0) {
      const found = findTemplateRoute(this.#templates, path.split('/'), 0, method)
      if (found !== undefined) return { route: found, prefix: '' }
    }
    return this.#findPrefix(method, path)
  }

  #findPrefix(method: string, path: string): Match | undefined {
    const longest = this.#prefixLengthMax
    // Try the path's prefixes from longest to shortest, skipping those longer than any route's.
    let end = path.length > longest ? path.lastIndexOf('/', longest) : path.length
    while (end >= 0) {
      const prefix = path.slice(0, end)
      const route = pickByMethod(this.#prefixes.get(prefix), method)
      if (route !== undefined) {
        const keepsPrefix = route.keepsPrefix || route.source === 'registered'
        return { route, prefix: keepsPrefix ? '' : prefix }
      }
      if (end === 0) break
      end = path.lastIndexOf('/', end - 1)
    }
    return undefined
  }

  #addTemplate(path: string, route: Route): void {
    let branch = this.#templates
    for (const segment of path.split('/')) {
      const isParameter = segment.startsWith('{')
      const existing = isParameter ? branch.any : branch.parts.get(segment)
      const next = existing ?? newBranch()
      if (isParameter) branch.any = next
      else branch.parts.set(segment, next)
      branch = next
    }
    branch.routes = [...branch.routes, route]
  }
}

/** Percent-encodes a route's path as clients do. */
export function encodePath(path: string): string {
  return path.replace(/[^\x21-\x7e]+/g, encodeURIComponent)
}

function newBranch(): Branch {
  return { parts: new Map(), routes: [] }
}

/** Searches the trie depth-first, literals before parameters. Visits each branch at most once. */
function findTemplateRoute(
  branch: Branch,
  parts: readonly string[],
  index: number,
  method: string,
): Route | undefined {
  const segment = parts[index]
  if (segment === undefined) return pickByMethod(branch.routes, method)
  const next = branch.parts.get(segment)
  const found = next && findTemplateRoute(next, parts, index + 1, method)
  if (found !== undefined) return found
  // A parameter does not match an empty segment.
  if (branch.any === undefined || segment === '') return undefined
  return findTemplateRoute(branch.any, parts, index + 1, method)
}

function pickByMethod(routes: readonly Route[] | undefined, method: string): Route | undefined {
  if (routes === undefined) return undefined
  const exact = routes.find((route) => route.method === method)
  if (exact !== undefined) return exact
  if (method === 'HEAD') {
    // RFC 9110 §9.3.2: a route for GET also serves HEAD.
    const getRoute = routes.find((route) => route.method === 'GET')
    if (getRoute !== undefined) return getRoute
  }
  return routes.find((route) => route.method === undefined)
}
