import type { Result } from '../../base/result.ts'
import type { Route, RoutedCall } from '../../slice/route-table/index.ts'
import { pathAfter, type RequestTarget, withMergedSlashes } from '../../slice/route-table/index.ts'
import { requestHead, withoutBody } from '../upstream/request-head.ts'
import { type CallRefusal, type CallRequest, callRequest } from './call-request.ts'
import { JsonInput } from './json-input.ts'
import type { Expectation, UpstreamRequest } from './response.http.ts'

/** A request as it has come. */
export type Incoming = Omit<UpstreamRequest, 'head' | 'input'> & {
  /** The names of the programs that were asked so far. */
  readonly programs: string[]
}

/** Tells the next router that the request is for the canary. */
export const FOR_CANARY = 'aether-canary'

/**
 * For an instance, without the prefix of its route; or for the router of another node, as it is.
 */
export function upstreamRequestOf(
  incoming: Incoming,
  { path, query }: RequestTarget,
  way: { readonly prefix: string } | { readonly hop: string; readonly isCanary: boolean },
): UpstreamRequest {
  const { request, client, expects } = incoming
  const { method = '' } = request
  // Servers and older routers take even `Content-Length: 0` for a body, and refuse to upgrade.
  const rawHeaders = expects === 'upgrade' ? withoutBody(request.rawHeaders) : request.rawHeaders
  const added = expects === undefined ? [] : [...EXPECTED[expects]]
  const prefix = 'prefix' in way ? way.prefix : ''
  if ('hop' in way) added.push('Aether-Hop', way.hop, ...(way.isCanary ? [FOR_CANARY, '1'] : []))
  const removed = client.prefix + prefix
  if (removed !== '') added.push('X-Forwarded-Prefix', removed)
  const target = pathAfter(prefix, path) + query
  return { ...incoming, head: requestHead({ method, target, rawHeaders, client, added }) }
}

/** The call of a method for a request to `route`. */
export function callOf(
  { request, body }: Incoming,
  { path, query }: RequestTarget,
  route: Route & { readonly call: RoutedCall },
): Result<CallRequest, CallRefusal> {
  const { headers } = request
  return callRequest(route, withMergedSlashes(path), new URLSearchParams(query), {
    framing: body,
    contentType: headers['content-type'],
    contentLength: headers['content-length'],
    isEncoded: (headers['content-encoding'] ?? 'identity') !== 'identity',
  })
}

export function upstreamRequestOfCall(incoming: Incoming, call: CallRequest): UpstreamRequest {
  const { request, response, client, expects } = incoming
  const { target, headers, start, body } = call
  const isAwaited = expects === 'continue' && body !== undefined
  const added = isAwaited ? [...EXPECTED.continue, ...headers] : [...headers]
  if (client.prefix !== '') added.push('X-Forwarded-Prefix', client.prefix)
  const rawHeaders = withoutBody(request.rawHeaders)
  return {
    head: requestHead({ method: 'POST', target, rawHeaders, client, added }) + start,
    request,
    response,
    client,
    body: body?.framing,
    input: body && new JsonInput(body.isPart),
    expects: isAwaited ? expects : undefined,
  }
}

const EXPECTED: Readonly<Record<Expectation, readonly string[]>> = {
  continue: ['Expect', '100-continue'],
  upgrade: ['Connection', 'Upgrade', 'Upgrade', 'websocket'],
}
