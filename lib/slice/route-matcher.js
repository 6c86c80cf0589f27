import { problem } from './reply.js'
import { tryDecode } from './request-parts.js'

/** @import { Route } from './route-types.js' */

/**
 * Finds the most specific route for a request, regardless of registration order. It follows the
 * same rules as the router.
 */
export class RouteMatcher {
  #patterns
  #hasHosts

  /** @param {readonly Route[]} routes */
  constructor(routes) {
    this.#patterns = routes.map(compilePattern).sort((a, b) => (a.rank < b.rank ? -1 : 1))
    this.#hasHosts = routes.some(({ host }) => host !== undefined)
  }

  /**
   * Handles a request, or returns undefined if no route matches. Never rejects: errors that are not
   * meant for the client are passed to `failed`.
   * @param {Request} request
   * @param {(cause: unknown, message: string) => void} failed
   * @returns {Promise<Response> | undefined}
   */
  answer(request, failed) {
    const { method, host, path } = parseRequest(request, this.#hasHosts)
    const found = this.#patterns.find(
      (pattern) => acceptsMethod(pattern.route.method, method) && matches(pattern, host, path),
    )
    return found && runRoute(found, path, request, failed)
  }

  /**
   * Returns the 404 or 405 response for a request that matches no route.
   * @param {Request} request
   * @returns {Response}
   */
  refuse(request) {
    const { host, path } = parseRequest(request, this.#hasHosts)
    const matching = this.#patterns.filter((pattern) => matches(pattern, host, path))
    if (matching.length === 0) return problem(404, `Nothing is registered for ${path}.`)
    const methods = METHODS.filter((method) =>
      matching.some(({ route }) => acceptsMethod(route.method, method)),
    )
    const allowed = methods.join(', ')
    return problem(405, `Allowed methods: ${allowed}.`, { headers: { Allow: allowed } })
  }
}

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']

/** @param {Route} route */
function compilePattern(route) {
  // Percent-encode the path as clients do.
  const path = route.path.replace(/[^\x21-\x7e]+/g, encodeURIComponent)
  const parts = path.split('/')
  const isPrefix = parts.at(-1) === '*'
  // Repeated slashes count as one, except in the part that `*` matches.
  const source = parts.slice(1).map((part) => {
    if (part.startsWith('{')) return '/+([^/]+)'
    if (part === '*') return '(?:/(.*))?'
    const escaped = part.replace(/[.*+?^$()|[\]\\]/g, '\\$&')
    return `/+${escaped}`
  })
  const names = parts.filter((part) => part === '*' || part.startsWith('{'))
  // Patterns are sorted by this string, lowest first. It compares the host, then whether the path
  // is a prefix, then the segments from the left, then the method.
  const rank = [
    hostRank(route.host),
    isPrefix ? 1 : 0,
    ...parts.map(segmentRank),
    methodRank(route.method),
  ].join('')
  return {
    route,
    names: names.map((name) => name.replace(/[{}]/g, '')),
    pattern: new RegExp(`^${source.join('')}$`),
    rank,
  }
}

/**
 * Returns the sort key of a path segment: a literal first, then a parameter, then `*`.
 * @param {string} segment
 */
function segmentRank(segment) {
  if (segment === '*') return 2
  return segment.startsWith('{') ? 1 : 0
}

/**
 * Returns the sort key of a method. HEAD comes first, because a GET route also matches it.
 * @param {string | undefined} method
 */
function methodRank(method) {
  if (method === undefined) return 2
  return method === 'HEAD' ? 0 : 1
}

/**
 * Returns the sort key of a host: exact hosts first, then the longest wildcard, then any host.
 * @param {string | undefined} host
 */
function hostRank(host) {
  if (host === undefined) return 'c'
  if (!host.startsWith('*')) return 'a'
  // Pad the number, so that text order equals numeric order.
  const lengthRank = String(HOST_LENGTH_MAX - host.length).padStart(3, '0')
  return `b${lengthRank}`
}

/** Length limit of a host name (RFC 1035 §2.3.4). */
const HOST_LENGTH_MAX = 253

/**
 * Reports whether a route's method accepts a request's method. GET also serves HEAD (RFC 9110
 * §9.3.2).
 * @param {string | undefined} routeMethod
 * @param {string} method
 */
function acceptsMethod(routeMethod, method) {
  return (
    routeMethod === undefined ||
    routeMethod === method ||
    (method === 'HEAD' && routeMethod === 'GET')
  )
}

/**
 * @param {ReturnType<typeof compilePattern>} pattern
 * @param {string} host
 * @param {string} path
 */
function matches({ route, pattern }, host, path) {
  return acceptsHost(route.host, host) && pattern.test(path)
}

/**
 * @param {string | undefined} routeHost
 * @param {string} host
 */
function acceptsHost(routeHost, host) {
  if (routeHost === undefined) return true
  return routeHost.startsWith('*') ? host.endsWith(routeHost.slice(1)) : routeHost === host
}

/** Captures the host and the path of a URL, without its user, port and query. */
const URL_HOST_AND_PATH = /^[^/]*\/\/(?:[^@/]*@)?(\[[^\]]*\]|[^:/?#]*)[^/?#]*([^?#]*)/

/**
 * Returns the request's method, host and path. The `Host` header takes precedence, because the
 * router matched on it, and behind a proxy the URL may name another host.
 * @param {Request} request
 * @param {boolean} needsHost
 */
function parseRequest(request, needsHost) {
  const { method, url } = request
  const [, host = '', path] = /** @type {string[]} */ (URL_HOST_AND_PATH.exec(url))
  const headerHost = needsHost ? request.headers.get('host')?.replace(/:\d*$/, '') : undefined
  const name = headerHost || host
  return { method, host: name.toLowerCase().replace(/\.$/, ''), path: path || '/' }
}

/**
 * @param {ReturnType<typeof compilePattern>} pattern
 * @param {string} path
 * @param {Request} request
 * @param {(cause: unknown, message: string) => void} failed
 */
async function runRoute({ route, names, pattern }, path, request, failed) {
  const [, ...encodedValues] = /** @type {string[]} */ (pattern.exec(path))
  const values = encodedValues.map((text = '') => tryDecode(text))
  if (values.includes(undefined)) {
    return problem(400, 'The path is not valid percent-encoded UTF-8.')
  }
  const params = Object.fromEntries(
    names.map((name, index) => [name, /** @type {string} */ (values[index])]),
  )
  const response = await route.answer(request, params).catch((cause) => {
    failed(cause, `${request.method} ${route.path} failed`)
    return problem(500, 'The request failed; see the application log for details.')
  })
  if (request.method !== 'HEAD') return response
  // Cancel the body instead of draining it, since an event stream never ends.
  response.body?.cancel().catch(() => {})
  return new Response(null, response)
}
