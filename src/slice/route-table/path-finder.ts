import type { Match, Route } from './route-table.ts'

/** Paths with parameters, by their parts. */
type Branch = {
  readonly parts: Map<string, Branch>
  /** For a part that may be anything. */
  any?: Branch
  routes: readonly Route[]
}

/**
 * Finds the route of a path among those of one host: an exact path before one with parameters, and
 * that before a prefix; of two with parameters the one whose first different part is no parameter;
 * a longer prefix before a shorter one; and of equal ones that with the method.
 */
export class PathFinder {
  readonly #exact = new Map<string, Route[]>()
  readonly #prefixes = new Map<string, Route[]>()
  readonly #prefixLengthMax: number
  readonly #templates = newBranch()

  constructor(routes: readonly Route[]) {
    for (const route of routes) {
      // As clients send it.
      const path = route.path.replace(/[^\x21-\x7e]+/g, encodeURIComponent)
      if (path.includes('/{')) {
        this.#addTemplate(path, route)
        continue
      }
      const isPrefix = path.endsWith('/*')
      const key = isPrefix ? path.slice(0, -2) : path
      const routesOf = isPrefix ? this.#prefixes : this.#exact
      routesOf.set(key, [...(routesOf.get(key) ?? []), route])
    }
    this.#prefixLengthMax = Math.max(...[...this.#prefixes.keys()].map((key) => key.length), -1)
  }

  /** `path` has no query. */
  find(method: string, path: string): Match | undefined {
    const exact = pick(this.#exact.get(path), method)
    if (exact !== undefined) return { route: exact, prefix: '' }
    if (this.#templates.parts.size > 0) {
      const found = findIn(this.#templates, path.split('/'), 0, method)
      if (found !== undefined) return { route: found, prefix: '' }
    }
    return this.#findPrefix(method, path)
  }

  #findPrefix(method: string, path: string): Match | undefined {
    const longest = this.#prefixLengthMax
    let end = path.length > longest ? path.lastIndexOf('/', longest) : path.length
    for (; end >= 0; end = end === 0 ? -1 : path.lastIndexOf('/', end - 1)) {
      const prefix = path.slice(0, end)
      const route = pick(this.#prefixes.get(prefix), method)
      if (route === undefined) continue
      return { route, prefix: route.keepsPrefix || route.source === 'registered' ? '' : prefix }
    }
    return undefined
  }

  #addTemplate(path: string, route: Route): void {
    let branch = this.#templates
    for (const part of path.split('/')) {
      const next = (part.startsWith('{') ? branch.any : branch.parts.get(part)) ?? newBranch()
      if (part.startsWith('{')) branch.any = next
      else branch.parts.set(part, next)
      branch = next
    }
    branch.routes = [...branch.routes, route]
  }
}

function newBranch(): Branch {
  return { parts: new Map(), routes: [] }
}

/** Visits each branch once at most, whatever the path. */
function findIn(
  branch: Branch,
  parts: readonly string[],
  at: number,
  method: string,
): Route | undefined {
  const part = parts[at]
  if (part === undefined) return pick(branch.routes, method)
  const next = branch.parts.get(part)
  const found = next && findIn(next, parts, at + 1, method)
  if (found !== undefined || branch.any === undefined || part === '') return found
  return findIn(branch.any, parts, at + 1, method)
}

function pick(routes: readonly Route[] | undefined, method: string): Route | undefined {
  return (
    routes?.find((route) => route.method === method) ??
    // RFC 9110 §9.3.2: what answers GET answers HEAD.
    (method === 'HEAD' ? routes?.find((route) => route.method === 'GET') : undefined) ??
    routes?.find((route) => route.method === undefined)
  )
}
