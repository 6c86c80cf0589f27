import { problem } from './reply.js'
import { decoded } from './request-parts.js'

/** @import { Route } from './route-types.js' */

/**
 * Finds the route of a request as the router does: the most specific one, in whatever order they
 * were registered.
 */
export class RouteMatcher {
  #patterns
  #hasHosts

  /** @param {readonly Route[]} routes */
  constructor(routes) {
    this.#patterns = routes.map(patternOf).sort((a, b) => (a.rank < b.rank ? -1 : 1))
    this.#hasHosts = routes.some(({ host }) => host !== undefined)
  }

  /**
   * Undefined when there is no route for the request. Never rejects: `failed` is called with errors
   * that are not for the client.
   * @param {Request} request
   * @param {(cause: unknown, message: string) => void} failed
   * @returns {Promise<Response> | undefined}
   */
  answer(request, failed) {
    const { method, host, path } = partsOf(request, this.#hasHosts)
    const found = this.#patterns.find(
      (pattern) => takes(pattern.route.method, method) && matches(pattern, host, path),
    )
    return found && answerWith(found, path, request, failed)
  }

  /**
   * For a request without a route.
   * @param {Request} request
   * @returns {Response}
   */
  refuse(request) {
    const { host, path } = partsOf(request, this.#hasHosts)
    const there = this.#patterns.filter((pattern) => matches(pattern, host, path))
    if (there.length === 0) return problem(404, `Nothing is registered for ${path}.`)
    const methods = METHODS.filter((it) => there.some(({ route }) => takes(route.method, it)))
    const allowed = methods.join(', ')
    return problem(405, `Allowed methods: ${allowed}.`, { headers: { Allow: allowed } })
  }
}

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']

/** @param {Route} route */
function patternOf(route) {
  // As clients send it.
  const path = route.path.replace(/[^\x21-\x7e]+/g, encodeURIComponent)
  const parts = path.split('/')
  const isPrefix = parts.at(-1) === '*'
  // Slashes in a row count as one, except within what `*` stands for.
  const source = parts.slice(1).map((part) => {
    if (part.startsWith('{')) return '/+([^/]+)'
    return part === '*' ? '(?:/(.*))?' : `/+${part.replace(/[.*+?^$()|[\]\\]/g, '\\$&')}`
  })
  const names = parts.filter((part) => part === '*' || part.startsWith('{'))
  // Compared as text, the first difference decides: a host, no prefix, then the parts from the
  // left, and the method.
  const kinds = parts.map((part) => (part === '*' ? 2 : part.startsWith('{') ? 1 : 0))
  const method = route.method === undefined ? 2 : route.method === 'HEAD' ? 0 : 1
  return {
    route,
    names: names.map((name) => name.replace(/[{}]/g, '')),
    pattern: new RegExp(`^${source.join('')}$`),
    rank: [hostRank(route.host), isPrefix ? 1 : 0, ...kinds, method].join(''),
  }
}

/**
 * A host, then the longest wildcard, then any.
 * @param {string | undefined} host
 */
function hostRank(host) {
  if (host === undefined) return 'c'
  return host.startsWith('*') ? `b${String(HOST_MAX - host.length).padStart(3, '0')}` : 'a'
}

/** RFC 1035 §2.3.4 */
const HOST_MAX = 253

/**
 * RFC 9110 §9.3.2: what answers GET answers HEAD.
 * @param {string | undefined} known
 * @param {string} method
 */
function takes(known, method) {
  return known === undefined || known === method || (method === 'HEAD' && known === 'GET')
}

/**
 * @param {ReturnType<typeof patternOf>} pattern
 * @param {string} host
 * @param {string} path
 */
function matches({ route, pattern }, host, path) {
  const isHost = route.host?.startsWith('*')
    ? host.endsWith(route.host.slice(1))
    : route.host === host
  return (route.host === undefined || isHost) && pattern.test(path)
}

/**
 * The router has chosen by the header `Host`; behind a proxy the URL may name another host.
 * @param {Request} request
 * @param {boolean} needsHost
 */
function partsOf(request, needsHost) {
  const { method, url } = request
  const [, host = '', path] = /** @type {string[]} */ (
    /^[^/]*\/\/(?:[^@/]*@)?(\[[^\]]*\]|[^:/?#]*)[^/?#]*([^?#]*)/.exec(url)
  )
  const name = (needsHost && request.headers.get('host')?.replace(/:\d*$/, '')) || host
  return { method, host: name.toLowerCase().replace(/\.$/, ''), path: path || '/' }
}

/**
 * @param {ReturnType<typeof patternOf>} pattern
 * @param {string} path
 * @param {Request} request
 * @param {(cause: unknown, message: string) => void} failed
 */
async function answerWith({ route, names, pattern }, path, request, failed) {
  const [, ...texts] = /** @type {string[]} */ (pattern.exec(path))
  const values = texts.map((text = '') => decoded(text))
  if (values.includes(undefined)) {
    return problem(400, 'The path is not valid percent-encoded UTF-8.')
  }
  const params = Object.fromEntries(
    names.map((name, at) => [name, /** @type {string} */ (values[at])]),
  )
  const response = await route.answer(request, params).catch((cause) => {
    failed(cause, `${request.method} ${route.path} failed`)
    return problem(500, 'The request failed; see the application log for details.')
  })
  if (request.method !== 'HEAD') return response
  // Its end may be far away: an event stream has none.
  response.body?.cancel().catch(() => {})
  return new Response(null, response)
}
