import {
  type Endpoint,
  type Parsed,
  type PathParams,
  type Sent,
  successStatusOf,
} from '../../api-types/endpoint.ts'
import { ownValue } from '../../base/own-value.ts'
import type { Result } from '../../base/result.ts'
import type { Exchange, Principal, WriteAudit } from '../../slice/index.ts'
import { sendJson } from '../http/json.ts'
import type { ApiRefusal, HandlerResult } from './api-refusal.ts'

/** An authorized request, with its path parameters, query and body decoded and validated. */
export type ApiRequest<E extends Endpoint = Endpoint> = {
  readonly params: PathParams<E['path']>
  readonly query: Parsed<E, 'query'>
  readonly body: Parsed<E, 'body'>
  readonly principal: Principal
  readonly exchange: Exchange
  readonly audit: WriteAudit
}

type AnyRequest = Omit<ApiRequest, 'query' | 'body'> & { query: unknown; body: unknown }

/** An endpoint with its handler. */
export type Route = {
  readonly endpoint: Endpoint
  readonly serve: (request: AnyRequest) => HandlerResult
}

type Reply<E> = Result<Sent<E, 'response'>, ApiRefusal>

/**
 * Creates a route that responds with JSON, or with no content if the endpoint declares no response.
 * The handler may set `response.statusCode` to one of the endpoint's `otherStatuses`.
 */
export function route<E extends Endpoint>(
  endpoint: E,
  handler: (request: ApiRequest<E>) => Reply<E> | Promise<Reply<E>>,
): Route {
  const status = successStatusOf(endpoint)
  return rawRoute(endpoint, async (request) => {
    const { params, query, body, exchange } = request
    const { response } = exchange
    response.statusCode = status
    const result = await handler(request)
    if (!result.ok) return result.error
    await auditDeclared(endpoint, request, Object.assign({}, query, body, params))
    if (result.value === undefined) response.end()
    else sendJson(response, response.statusCode, result.value)
    return undefined
  })
}

/** Creates a route whose handler writes the response itself, to stream it or to set headers. */
export function rawRoute<E extends Endpoint>(
  endpoint: E,
  handler: (request: ApiRequest<E>) => HandlerResult,
): Route {
  // The cast is safe: the router validates each request against this endpoint's schemas.
  return { endpoint, serve: (request) => handler(request as ApiRequest<E>) }
}

/**
 * Writes the audit entry of a successful change, if the endpoint declares its subject. Each
 * `{name}` in the subject is replaced with that field of `input`, or with `*` if it is absent.
 */
export async function auditDeclared(
  { audit }: Endpoint,
  request: Pick<ApiRequest, 'audit'>,
  input: Readonly<Record<string, unknown>>,
): Promise<void> {
  if (!audit || audit.subject === undefined) return
  const subject = audit.subject.replace(/\{(\w+)\}/g, (_, name) => {
    const value = ownValue(input, name) ?? '*'
    return typeof value === 'string' ? value : JSON.stringify(value)
  })
  await request.audit(subject)
}
