import { Hono } from 'hono'
import { TrieRouter } from 'hono/router/trie-router'
import {
  API_ROOT,
  type Endpoint,
  isPayload,
  PATH_PARAMETER,
  rightsOf,
} from '../../api-types/endpoint.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { AuditEvent } from '../../slice/index.ts'
import { type Exchange, HttpMethod, type Principal } from '../../slice/index.ts'
import { isAllowed } from '../access/rights.ts'
import { type Answered, type ApiRefusal, methodNotAllowed, notFound } from './api-refusal.ts'
import { checkParams, parseBody, parseQuery, pathOf } from './request.ts'
import type { Route } from './route.ts'

/** Writes an entry to the audit log. */
export type AuditLog = (entry: AuditEvent) => Promise<unknown>

export type RouterOptions = {
  readonly routes: readonly Route[]
  readonly audit: AuditLog
  /** Gets the requests for which there is no route that their sender may use. */
  readonly otherwise: (exchange: Exchange) => Answered
}

type Params = Readonly<Record<string, string>>

/**
 * Serves routes with Hono. Of several routes that match, the first whose right the principal has
 * gets the request. Bodies pass through the exchange, not through `Request` and `Response`: those
 * cannot hold back `100 Continue`, nor refuse a client that is still sending.
 */
export function createRouter(options: RouterOptions): (exchange: Exchange) => Promise<undefined> {
  const app = new Hono<{ Bindings: Exchange }>({
    router: new TrieRouter(),
    getPath: (_, { env } = {}) => (env === undefined ? '' : pathOf(env)),
  })
  for (const route of options.routes) {
    app.on(route.endpoint.method, patternsOf(route.endpoint), async (context, next) => {
      const exchange = context.env
      const { _slashes, ...params }: Params = context.req.param()
      if (!mayUse(exchange.principal, route.endpoint, params)) return next()
      const invalid = checkParams(context.req.path, params)
      return finish(exchange, invalid ?? (await serve(route, exchange, params, options.audit)))
    })
  }
  app.notFound(async ({ env }) => finish(env, await options.otherwise(env)))
  // The server logs the error and answers with 500.
  app.onError((error) => Promise.reject(error))
  return async (exchange) => {
    await app.fetch(REQUESTS.get(methodOf(exchange)) ?? OTHER_REQUEST, exchange)
  }
}

/** Hono reads only the method of these, and making one for each call would slow the hot routes. */
const REQUESTS = new Map<string, Request>(
  HttpMethod.options.map((method) => [method, new Request('http://api', { method })]),
)
const OTHER_REQUEST = new Request('http://api', { method: 'OPTIONS' })
const ALREADY_SENT = new Response()

async function serve(
  { endpoint, serve }: Route,
  exchange: Exchange,
  params: Params,
  auditLog: AuditLog,
): Promise<ApiRefusal | undefined> {
  const query = parseQuery(exchange, endpoint)
  if (!query.ok) return query.error
  const schema = endpoint.body === undefined || isPayload(endpoint.body) ? undefined : endpoint.body
  const body = schema && (await parseBody(exchange, endpoint, schema))
  if (body?.ok === false) return body.error
  const declared = endpoint.audit ? endpoint.audit.action : endpoint.method.toLowerCase()
  const { principal, request } = exchange
  // A socket forgets its peer when it closes, which may be before a long call ends.
  const from = endpoint.audit ? (request.socket.remoteAddress ?? '') : ''
  return await serve({
    params,
    query: query.value,
    body: body?.value,
    principal,
    exchange,
    async audit(subject, { action = declared, by = principal.name, detail, artifact } = {}) {
      await auditLog({ by, from, action, subject, detail, artifact })
    },
  })
}

function finish(exchange: Exchange, refusal: ApiRefusal | undefined): Response {
  if (refusal !== undefined) exchange.refuse(refusal.problem, refusal.headers)
  return ALREADY_SENT
}

/** Explains why none of the endpoints took a request: a missing right, the method, or the path. */
export function createExplainer(
  endpoints: readonly Endpoint[],
): (exchange: Exchange) => ApiRefusal {
  const byPath = new TrieRouter<Endpoint>()
  for (const endpoint of endpoints) {
    for (const pattern of patternsOf(endpoint)) byPath.add('ALL', pattern, endpoint)
  }
  return (exchange) => {
    const { principal } = exchange
    const path = pathOf(exchange)
    const matching = byPath.match('ALL', path)[0].map(([endpoint]) => endpoint)
    const usable = (endpoint: Endpoint) => mayUse(principal, endpoint, {})
    if (matching.length > 0) {
      const methods = new Set<string>(matching.map(({ method }) => method))
      if (methods.has(methodOf(exchange)) || !matching.some(usable)) return challengeOf(principal)
      return methodNotAllowed([...methods].join(', ').replace('GET', 'GET, HEAD'))
    }
    const { nearby, depth } = nearestTo(path, endpoints)
    const mayKnow =
      depth > ROOT_DEPTH ? nearby.some(usable) : isAllowed(principal, 'read:somewhere', {})
    if (!mayKnow) return challengeOf(principal)
    const paths = nearby
      .filter((endpoint) => !endpoint.isInternal || usable(endpoint))
      .map((endpoint) =>
        segmentsOf(endpoint)
          .slice(0, depth + 1)
          .join('/'),
      )
    return notFound(`There are ${[...new Set(paths)].sort().join(', ')}.`)
  }
}

const ROOT_DEPTH = API_ROOT.split('/').length

/** The endpoints that share the most leading segments with the path, and how many those are. */
function nearestTo(path: string, endpoints: readonly Endpoint[]) {
  const segments = path.split('/')
  const depthOf = (endpoint: Endpoint) => {
    const own = segmentsOf(endpoint)
    const differsAt = own.findIndex((segment, at) => segment !== segments[at])
    return differsAt === -1 ? own.length : differsAt
  }
  const depth = Math.max(...endpoints.map(depthOf))
  return { nearby: endpoints.filter((endpoint) => depthOf(endpoint) === depth), depth }
}

function segmentsOf({ path }: Endpoint): string[] {
  return `${API_ROOT}${path}`.split('/')
}

function mayUse(principal: Principal, endpoint: Endpoint, params: Params): boolean {
  return rightsOf(endpoint).some((right) => isAllowed(principal, right, params))
}

/** HEAD is served by the route of GET. */
function methodOf({ request: { method = '' } }: Exchange): string {
  return method === 'HEAD' ? 'GET' : method
}

/** The path in Hono's syntax. Slashes at the end are ignored, unless they belong to a parameter. */
function patternsOf({ path }: Endpoint): string[] {
  const pattern = `${API_ROOT}${path}`.replace(PATH_PARAMETER, (_, name, quantifier) =>
    quantifier === '' ? `:${name}` : `:${name}{.${quantifier}}`,
  )
  return pattern.endsWith('}') ? [pattern] : [pattern, `${pattern}/:_slashes{/*}`]
}
