import { Hono } from 'hono'
import { TrieRouter } from 'hono/router/trie-router'
import { isPayload } from '../../api-types/endpoint.ts'
import { type AuditEvent, type Exchange, HttpMethod } from '../../slice/index.ts'
import type { ApiRefusal, HandlerResult } from './api-refusal.ts'
import { mayUse, methodOf, type Params, patternsOf } from './matching.ts'
import { checkParams, parseBody, parseQuery, pathOf } from './request.ts'
import type { Route } from './route.ts'

/** Writes an entry to the audit log. */
export type AuditLog = (entry: AuditEvent) => Promise<unknown>

export type RouterOptions = {
  readonly routes: readonly Route[]
  readonly audit: AuditLog
  /** Fallback handler for requests that match no route that their principal may use. */
  readonly otherwise: (exchange: Exchange) => HandlerResult
}

/**
 * Creates a Hono router for the routes. If several routes match, the first route that the principal
 * may use handles the request. Bodies go through the exchange, because `Request` and `Response` can
 * neither delay `100 Continue` nor reject a client that is still sending.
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
      const paramRefusal = checkParams(context.req.path, params)
      if (paramRefusal !== undefined) return finish(exchange, paramRefusal)
      return finish(exchange, await validateAndServe(route, exchange, params, options.audit))
    })
  }
  app.notFound(async ({ env }) => finish(env, await options.otherwise(env)))
  // Rethrow, so that the HTTP server logs the error and responds with 500.
  app.onError((error) => Promise.reject(error))
  return async (exchange) => {
    await app.fetch(REQUESTS.get(methodOf(exchange)) ?? OTHER_REQUEST, exchange)
  }
}

/**
 * Shared placeholder requests, by method. Hono reads only their method, and creating a `Request`
 * for each call would slow down the hot routes.
 */
const REQUESTS = new Map<string, Request>(
  HttpMethod.options.map((method) => [method, new Request('http://api', { method })]),
)
const OTHER_REQUEST = new Request('http://api', { method: 'OPTIONS' })
/** Placeholder for the response that Hono requires. Handlers respond through the exchange. */
const ALREADY_SENT = new Response()

async function validateAndServe(
  { endpoint, serve }: Route,
  exchange: Exchange,
  params: Params,
  auditLog: AuditLog,
): Promise<ApiRefusal | undefined> {
  const query = parseQuery(exchange, endpoint)
  if (!query.ok) return query.error
  const isUnparsed = endpoint.body === undefined || isPayload(endpoint.body)
  const schema = isUnparsed ? undefined : endpoint.body
  const body = schema && (await parseBody(exchange, endpoint, schema))
  if (body?.ok === false) return body.error
  const defaultAction = endpoint.audit ? endpoint.audit.action : endpoint.method.toLowerCase()
  const { principal } = exchange
  // Read the address now: it is lost when the socket closes, which may happen during a long call.
  const from = endpoint.audit ? (exchange.clientAddress ?? '') : ''
  return await serve({
    params,
    query: query.value,
    body: body?.value,
    principal,
    exchange,
    async audit(subject, { action = defaultAction, by = principal.name, detail, artifact } = {}) {
      await auditLog({ by, from, action, subject, detail, artifact })
    },
  })
}

function finish(exchange: Exchange, refusal: ApiRefusal | undefined): Response {
  if (refusal !== undefined) exchange.refuse(refusal.problem, refusal.headers)
  return ALREADY_SENT
}
