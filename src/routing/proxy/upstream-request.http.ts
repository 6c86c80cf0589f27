import { ok, type Result } from '../../base/result.ts'
import type { Route, RoutedCall } from '../../slice/route-table/index.ts'
import { pathAfter, type RequestTarget, withMergedSlashes } from '../../slice/route-table/index.ts'
import { requestHead, withoutBody } from '../upstream/request-head.ts'
import { type CallRefusal, type CallRequest, callRequest, routeHeader } from './call-request.ts'
import { INTERNAL_HEADER } from './internal-routes.ts'
import { JsonInput } from './json-input.ts'
import type { Expectation, UpstreamRequest } from './response.http.ts'

/** A request as it was received from the client. */
export type Incoming = Omit<UpstreamRequest, 'head' | 'input'> & {
  /** Names of the programs that have been tried so far. */
  readonly programs: string[]
  /** The host of the internal routes that the request is for. Undefined for a public request. */
  readonly internalHost?: string | undefined
}

/** Header that tells the next router to send the request to the canary. */
export const CANARY_HEADER = 'aether-canary'

/**
 * Builds the request to forward. An instance gets the path without the route prefix, and another
 * node's router gets the path unchanged.
 */
export function upstreamRequestOf(
  incoming: Incoming,
  { path, query }: RequestTarget,
  destination: { readonly prefix: string } | { readonly hop: string; readonly isCanary: boolean },
): UpstreamRequest {
  const { request, client, expects } = incoming
  const { method = '' } = request
  // Servers and older routers treat even `Content-Length: 0` as a body, and reject the upgrade.
  const rawHeaders = expects === 'upgrade' ? withoutBody(request.rawHeaders) : request.rawHeaders
  const added = expects === undefined ? [] : [...EXPECTATION_HEADERS[expects]]
  const prefix = 'prefix' in destination ? destination.prefix : ''
  if ('hop' in destination) {
    added.push('Aether-Hop', destination.hop)
    if (destination.isCanary) added.push(CANARY_HEADER, '1')
    if (incoming.internalHost !== undefined) added.push(INTERNAL_HEADER, incoming.internalHost)
  }
  const strippedPrefix = client.prefix + prefix
  if (strippedPrefix !== '') added.push('X-Forwarded-Prefix', strippedPrefix)
  const target = pathAfter(prefix, path) + query
  return { ...incoming, head: requestHead({ method, target, rawHeaders, client, added }) }
}

/** Builds the method call for a request to `route`. */
export function callOf(
  { request, body }: Incoming,
  { path, query }: RequestTarget,
  route: Route & { readonly call: RoutedCall },
): Result<CallRequest, CallRefusal> {
  const { method = '', headers } = request
  const matchedPath = withMergedSlashes(path)
  const call = callRequest(route, matchedPath, new URLSearchParams(query), {
    framing: body,
    contentType: headers['content-type'],
    contentLength: headers['content-length'],
    isEncoded: (headers['content-encoding'] ?? 'identity') !== 'identity',
  })
  if (!call.ok) return call
  const added = routeHeader(method, matchedPath + query, route)
  return ok({ ...call.value, headers: [...call.value.headers, ...added] })
}

export function upstreamRequestOfCall(incoming: Incoming, call: CallRequest): UpstreamRequest {
  const { request, response, client, expects } = incoming
  const { target, headers, start, body } = call
  const expectsContinue = expects === 'continue' && body !== undefined
  const added = expectsContinue ? [...EXPECTATION_HEADERS.continue, ...headers] : [...headers]
  if (client.prefix !== '') added.push('X-Forwarded-Prefix', client.prefix)
  const rawHeaders = withoutBody(request.rawHeaders)
  return {
    head: requestHead({ method: 'POST', target, rawHeaders, client, added }) + start,
    request,
    response,
    client,
    body: body?.framing,
    input: body && new JsonInput(body.isEmbedded),
    expects: expectsContinue ? expects : undefined,
  }
}

const EXPECTATION_HEADERS: Readonly<Record<Expectation, readonly string[]>> = {
  continue: ['Expect', '100-continue'],
  upgrade: ['Connection', 'Upgrade', 'Upgrade', 'websocket'],
}
