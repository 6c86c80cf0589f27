/**
 * Calls the API that the command line uses. Its declarations are imported as types, so no schema
 * reaches the browser, and the compiler compares each method and path with its declaration.
 */
import type { Endpoint, Infer, PathParams, Schema, Sent } from '../../api-types/endpoint.ts'
import type { AdminSpec } from '../../slice/index.ts'
import { encodePath, NODE_URL } from '../location.ts'
import { ApiError, NO_ANSWER, type Problem, problemOf, refusalOf } from './api-error.ts'
import { JSON_LINES, readResult } from './progress.ts'
import { expireToken, storedToken } from './stored-token.ts'

export type RequestOptions = {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: BodyInit | undefined
  readonly signal?: AbortSignal | undefined
  /** Instead of the stored one; null for none. */
  readonly token?: string | null | undefined
}

/** Sends a request to a path of the node. Rejects with an `ApiError` unless it succeeds. */
export async function request(path: string, options: RequestOptions = {}): Promise<Response> {
  const { method = 'GET', body = null, signal = null, token = storedToken() } = options
  const headers = { ...options.headers, ...(token && { Authorization: `Bearer ${token}` }) }
  // With credentials, a 401 would make the browser ask for a password in a dialog of its own.
  const sending = fetch(NODE_URL + path, { method, headers, body, signal, credentials: 'omit' })
  const response = await sending.catch((cause: unknown) => {
    throw signal?.aborted ? cause : new ApiError(NO_ANSWER)
  })
  if (response.ok) return response
  const hasEnded = response.status === 401 && options.token === undefined && token !== undefined
  if (hasEnded && token === storedToken()) expireToken()
  throw refusalOf(response.status, await response.text())
}

export type Answer<E> = E extends { readonly response: infer Of extends Schema }
  ? Infer<Of>
  : unknown

type Call<E extends Endpoint> = Pick<RequestOptions, 'signal' | 'token'> & {
  readonly params?: PathParams<E['path']>
  readonly query?: Sent<E, 'query'>
  readonly body?: Sent<E, 'body'>
}

/** `call<typeof revokeToken>('DELETE', '/tokens/{name}', { params: { name } })` */
export async function call<E extends Endpoint>(
  method: E['method'],
  path: E['path'],
  { params, query, body, signal, token }: Call<E> = {},
): Promise<Answer<E>> {
  const values: Readonly<Record<string, string>> = params ?? {}
  const filled = path.replace(/\{(\w+)([+*]?)\}/g, (_, name: string, isRest: string) =>
    (isRest ? encodePath : encodeURIComponent)(values[name] ?? ''),
  )
  return (await sendJson(filled + queryOf(query), body, { method, signal, token })) as Answer<E>
}

/** Calls an admin method of a service. */
export async function callService<Spec extends AdminSpec>(
  service: string,
  name: Spec['name'],
  input: Sent<Spec, 'input'>,
  signal?: AbortSignal,
): Promise<Infer<Spec['output']>> {
  const path = `/services/${encodeURIComponent(service)}/${encodeURIComponent(name)}`
  // A call without a signal is a user's action. Its progress also keeps a proxy from timing out.
  const headers = signal === undefined ? { Accept: JSON_LINES } : {}
  return (await sendJson(path, input, { method: 'POST', headers, signal })) as Infer<Spec['output']>
}

/** `callRepository<typeof listUpstreams>('list-upstreams', {})` */
export function callRepository<Spec extends AdminSpec>(
  name: Spec['name'],
  input: Sent<Spec, 'input'>,
  signal?: AbortSignal,
): Promise<Infer<Spec['output']>> {
  return callService<Spec>('artifact-repo', name, input, signal).catch((cause: unknown) => {
    // The refusals of a method have a kind, so without one there is no such method.
    const { status, kind } = problemOf(cause)
    throw status === 404 && kind === undefined ? new ApiError(OLD_REPOSITORY) : cause
  })
}

const OLD_REPOSITORY: Problem = {
  status: 501,
  title: 'Not available',
  detail: 'This page requires a newer version of the artifact-repo service.',
  next: 'An administrator can upgrade it: aether infra upgrade artifact-repo',
}

async function sendJson(path: string, value: unknown, options: RequestOptions): Promise<unknown> {
  const body = value === undefined ? undefined : JSON.stringify(value)
  const headers = {
    Accept: 'application/json',
    ...options.headers,
    ...(body && { 'Content-Type': 'application/json' }),
  }
  const response = await request(`/api/v1${path}`, { ...options, headers, body })
  return readResult(response)
}

/** With its question mark, or empty. A list repeats its name. */
export function queryOf(values: unknown): string {
  const pairs = Object.entries(values ?? {}).flatMap(([name, value]) =>
    [value ?? []].flat().map((each) => [name, `${each}`]),
  )
  return pairs.length === 0 ? '' : `?${new URLSearchParams(pairs)}`
}
