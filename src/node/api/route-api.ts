import { setTimeout as sleep } from 'node:timers/promises'
import { listedRoutes, requestOf, serviceOwner, testRoute } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { sendJson } from '../http/json.ts'
import {
  type ApiRefusal,
  badRequest,
  methodNotAllowed,
  notFound,
  unanswered,
} from './api-refusal.ts'

/**
 * For administrators `GET /api/v1/routes` lists all routes, and `GET /api/v1/routes/test` says who answers a request. Routers get their table
 * from the former.
 */
export async function serveRoutes(
  exchange: Exchange,
  part: string,
  search: URLSearchParams,
  platform: Platform,
): Promise<ApiRefusal | undefined> {
  const { principal, request, response } = exchange
  if (part === '' && principal.instanceOf === ROUTER) return sendTable(exchange, search, platform)
  if (!principal.may('administer')) return challengeOf(principal)
  if (part !== '' && part !== 'test') {
    return notFound('There are /api/v1/routes and /api/v1/routes/test?method=GET&path=/.')
  }
  if (request.method !== 'GET' && request.method !== 'HEAD') return methodNotAllowed('GET, HEAD')
  const routes = platform.routes.all()
  if (part === '') {
    sendJson(response, 200, { routes: listedRoutes(routes) }, request.method)
    return undefined
  }
  const asked = requestOf(
    search.get('method') ?? 'GET',
    search.get('path') ?? '',
    search.get('host'),
  )
  if (asked === undefined)
    return badRequest('path has to be a path such as /api/orders/7, or a URL.')
  sendJson(response, 200, testRoute(routes, asked), request.method)
  return undefined
}

/** The service whose instances may ask for routes. */
const ROUTER = serviceOwner('http-routing')

/**
 * Answers when the routes differ from `after`, when the state of awaited requests may have changed, or after a while. A node that has just
 * started has yet to hear of the instances: until then its router goes on with the routes that it has.
 */
async function sendTable(
  exchange: Exchange,
  search: URLSearchParams,
  platform: Platform,
): Promise<ApiRefusal | undefined> {
  const busy = new Set((search.get('busy') ?? '').split(',').filter(Boolean))
  const after = search.get('after')
  const skills = {
    calls: search.has('calls'),
    hosts: search.has('hosts'),
    prefixes: search.has('prefixes'),
  }
  platform.routerTold(busy, search.get('router') ?? '')
  platform.routes.isAskedAfter(after ?? '', skills)
  const table = () => platform.routes.for(skills)
  const deadline = performance.now() + ROUTES_MS
  const isAwaited = () => table().routes.some(({ targets }) => targets.some(isLeaving))
  const isNews = () => platform.isKnown && table().version !== after
  while (!isNews() && performance.now() < deadline) {
    if (exchange.response.destroyed || platform.stopping.aborted) break
    await sleep(POLL_INTERVAL_MS)
    if (platform.isKnown && (busy.size > 0 || isAwaited())) break
  }
  if (!platform.isKnown) return unanswered(STARTING, 'aether cluster status')
  const { request, response } = exchange
  const { version } = table()
  if (request.headers['if-none-match'] === `"${version}"`) response.writeHead(304).end()
  else sendJson(response, 200, table(), request.method)
  return undefined
}

function isLeaving(target: object): boolean {
  return 'isLeaving' in target && target.isLeaving === true
}

const STARTING = {
  kind: 'unavailable',
  reason: 'this node has yet to hear of the instances',
} as const

const ROUTES_MS = 25_000
const POLL_INTERVAL_MS = 50
