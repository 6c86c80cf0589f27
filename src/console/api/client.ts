/**
 * Client for the management API, which the CLI also uses. Endpoint declarations are imported only
 * as types, so no schema is bundled for the browser, yet the compiler checks each method and path.
 */
import type { Endpoint, Infer, PathParams, Schema, Sent } from '../../api-types/endpoint.ts'
import { JSON_LINES } from '../../base/json.ts'
import type { AdminSpec } from '../../slice/index.ts'
import { encodePath, NODE_URL } from '../location.ts'
import { ApiError, NO_RESPONSE, type Problem, parseApiError, problemOf } from './api-error.ts'
import { type OnProgress, readResult } from './progress.ts'
import { expireToken, storedToken } from './stored-token.ts'

export type RequestOptions = {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: BodyInit | undefined
  readonly signal?: AbortSignal | undefined
  /** Token to send instead of the stored token. Null sends no token. */
  readonly token?: string | null | undefined
}

/** Sends a request to the node. Rejects with an `ApiError` if it does not succeed. */
export async function request(path: string, options: RequestOptions = {}): Promise<Response> {
  const { method = 'GET', body = null, signal = null, token = storedToken() } = options
  // A browser would resolve such a segment, and request another path.
  if (/^[^?]*\/\.\.?(?:[/?]|$)/.test(path)) throw new Error('A name cannot be “.” or “..”.')
  const headers = { ...options.headers, ...(token && { Authorization: `Bearer ${token}` }) }
  // Omit credentials, or a 401 would make the browser show its own password prompt.
  const sending = fetch(NODE_URL + path, { method, headers, body, signal, credentials: 'omit' })
  const response = await sending.catch((cause: unknown) => {
    throw signal?.aborted ? cause : new ApiError(NO_RESPONSE)
  })
  if (response.ok) return response
  const sentStoredToken = options.token === undefined && token !== undefined
  const isTokenRejected = response.status === 401 && sentStoredToken
  // The stored token may have been replaced while the request was in flight.
  if (isTokenRejected && token === storedToken()) expireToken()
  throw parseApiError(response.status, await response.text())
}

export type ApiResponse<E> = E extends { readonly response: infer Of extends Schema }
  ? Infer<Of>
  : unknown

type CallOptions<E extends Endpoint> = Pick<RequestOptions, 'signal' | 'token'> & {
  readonly params?: PathParams<E['path']>
  readonly query?: Sent<E, 'query'>
  readonly body?: Sent<E, 'body'>
}

/**
 * Calls an API endpoint and returns the parsed response.
 * Example: `call<typeof revokeToken>('DELETE', '/tokens/{name}', { params: { name } })`
 */
export async function call<E extends Endpoint>(
  method: E['method'],
  path: E['path'],
  { params, query, body, signal, token }: CallOptions<E> = {},
): Promise<ApiResponse<E>> {
  const values: Readonly<Record<string, string>> = params ?? {}
  const pathAndQuery = fillPath(path, values) + queryOf(query)
  return (await sendJson(pathAndQuery, body, { method, signal, token })) as ApiResponse<E>
}

/** Replaces each `{name}` with its encoded value. `{name+}` and `{name*}` keep their slashes. */
function fillPath(template: string, values: Readonly<Record<string, string>>): string {
  return template.replace(/\{(\w+)([+*]?)\}/g, (_, name: string, wildcard: string) => {
    const encode = wildcard ? encodePath : encodeURIComponent
    return encode(values[name] ?? '')
  })
}

/** Calls an admin method of a service. */
export async function callService<Spec extends AdminSpec>(
  service: string,
  name: Spec['name'],
  input: Sent<Spec, 'input'>,
  signal?: AbortSignal,
  onProgress?: OnProgress,
): Promise<Infer<Spec['output']>> {
  const path = `/services/${encodeURIComponent(service)}/${encodeURIComponent(name)}`
  // Treat a call without a signal as a user action, and request progress lines for it. They also
  // keep a reverse proxy from timing out.
  const headers = signal === undefined || onProgress ? { Accept: JSON_LINES } : {}
  const options = { method: 'POST', headers, signal }
  return (await sendJson(path, input, options, onProgress)) as Infer<Spec['output']>
}

/**
 * Calls an admin method of the `artifact-repo` service.
 * Example: `callRepository<typeof listUpstreams>('list-upstreams', {})`
 */
export function callRepository<Spec extends AdminSpec>(
  name: Spec['name'],
  input: Sent<Spec, 'input'>,
  signal?: AbortSignal,
  onProgress?: OnProgress,
): Promise<Infer<Spec['output']>> {
  const calling = callService<Spec>('artifact-repo', name, input, signal, onProgress)
  return calling.catch((cause: unknown) => {
    // A method's own errors have a `kind`, so a 404 without one means that the method is unknown.
    const { status, kind } = problemOf(cause)
    const isUnknownMethod = status === 404 && kind === undefined
    throw isUnknownMethod ? new ApiError(SERVICE_TOO_OLD) : cause
  })
}

const SERVICE_TOO_OLD: Problem = {
  status: 501,
  title: 'Not available',
  detail: 'This page requires a newer version of the artifact-repo service.',
  next: 'An administrator can upgrade it: aether infra upgrade artifact-repo',
}

async function sendJson(
  path: string,
  value: unknown,
  options: RequestOptions,
  onProgress?: OnProgress,
): Promise<unknown> {
  const body = value === undefined ? undefined : JSON.stringify(value)
  const headers = {
    Accept: 'application/json',
    ...options.headers,
    ...(body && { 'Content-Type': 'application/json' }),
  }
  const response = await request(`/api/v1${path}`, { ...options, headers, body })
  return readResult(response, onProgress)
}

/**
 * Returns a query string with its leading `?`, or '' if there are no values. An array becomes a
 * repeated parameter.
 */
export function queryOf(values: unknown): string {
  const pairs = Object.entries(values ?? {}).flatMap(([name, value]) => {
    if (value === undefined || value === null) return []
    const items = Array.isArray(value) ? value : [value]
    return items.map((item) => [name, `${item}`])
  })
  return pairs.length === 0 ? '' : `?${new URLSearchParams(pairs)}`
}
