/** Typed calls to the management API, based on the same endpoint declarations as the server. */

import * as z from 'zod/mini'
import { adminMethodPath } from '../api-types/admin.ts'
import {
  API_ROOT,
  type Endpoint,
  isPayload,
  PATH_PARAMETER,
  type Parsed,
  type PathParams,
  type Payload,
  parameterNamesOf,
  type Schema,
  type Sent,
} from '../api-types/endpoint.ts'
import { ARTIFACT_REPO } from '../api-types/repositories.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { AdminAlias, AdminProgress, AdminSpec, Immutable } from '../slice/index.ts'
import { type Failure, refused } from './failure.ts'
import type { Server } from './server.ts'

type Fields = Readonly<Record<string, unknown>>

export type Arguments<E extends Endpoint> = {
  readonly params?: PathParams<E['path']>
  readonly query?: Partial<Record<keyof NonNullable<Sent<E, 'query'>>, unknown>>
  readonly body?: E extends { body: Payload } ? Uint8Array : Sent<E, 'body'>
}

/** Calls an API endpoint. Only GET and PUT requests are retried. */
export async function callApi<E extends Endpoint>(
  server: Server,
  endpoint: E,
  args: Arguments<E> = {},
): Promise<Result<Immutable<Parsed<E, 'response'>>, Failure>> {
  const body = args.body as object | undefined
  const response = await server.request(endpoint.method, targetOf(endpoint, args), body)
  return response.ok ? validateResponse(server, endpoint.response, response.value) : response
}

/** Returns the path and query string of a request to an endpoint. */
export function targetOf<E extends Endpoint>(endpoint: E, args: Arguments<E> = {}): string {
  return formatTarget(endpoint.path, args.params ?? {}, args.query ?? {})
}

export function urlOf<E extends Endpoint>(server: Server, endpoint: E, args: Arguments<E>): string {
  return server.url + targetOf(endpoint, args)
}

export type Callable<Input extends z.ZodMiniType, Output extends z.ZodMiniType> = Pick<
  AdminSpec<Input, Output>,
  'name' | 'aliases' | 'input' | 'output'
>

/** Calls a service's long-running admin method, and reports its progress to `onProgress`. */
export async function callWithProgress<Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  server: Server,
  service: string,
  spec: Callable<Input, Output>,
  input: Immutable<z.input<Input>>,
  onProgress: (event: AdminProgress) => void,
  bytes?: Uint8Array,
): Promise<Result<Immutable<z.output<Output>>, Failure>> {
  const { method, path, body } = buildRequest(service, spec, input as Fields)
  const response = await server.requestWithProgress(method, path, bytes ?? body, onProgress)
  return response.ok ? validateResponse(server, spec.output, response.value) : response
}

/**
 * Calls a fast admin method of the artifact repository. `bytes` is the body for methods that take a
 * streamed request.
 */
export async function callRepository<Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  server: Server,
  spec: Callable<Input, Output>,
  input: Immutable<z.input<Input>>,
  bytes?: Uint8Array,
): Promise<Result<Immutable<z.output<Output>>, Failure>> {
  const { method, path, body } = buildRequest(ARTIFACT_REPO, spec, input as Fields)
  const response = await server.request(method, path, bytes ?? body)
  return response.ok ? validateResponse(server, spec.output, response.value) : response
}

/** Returns the URL of an artifact repository admin method, for callers that stream large bodies. */
export function repositoryUrl(server: Server, spec: AdminSpec, input: Fields = {}): string {
  return server.url + buildRequest(ARTIFACT_REPO, spec, input).path
}

/** Builds the request for an admin method. Prefers its alias, whose GET or PUT can be retried. */
function buildRequest(service: string, spec: Pick<AdminSpec, 'name' | 'aliases'>, input: Fields) {
  const defaultRoute: AdminAlias = { method: 'POST', path: adminMethodPath(service, spec.name) }
  const { method, path, bodyField } = spec.aliases?.[0] ?? defaultRoute
  const pathParameters = parameterNamesOf(path)
  const rest = Object.fromEntries(
    Object.entries(input).filter(([name]) => !pathParameters.includes(name)),
  )
  if (method === 'GET' || method === 'DELETE') {
    return { method, path: formatTarget(path, input, rest) }
  }
  if (bodyField === undefined) return { method, path: formatTarget(path, input, {}), body: rest }
  const { [bodyField]: body, ...query } = rest
  return { method, path: formatTarget(path, input, query), body: body as object }
}

function formatTarget(path: string, params: Fields, query: Fields): string {
  const filledPath = path.replace(PATH_PARAMETER, (_, name, isRest) => {
    const encoded = encodeURIComponent(String(params[name])).replaceAll('%3A', ':')
    return isRest ? encoded.replaceAll('%2F', '/') : encoded
  })
  const pairs = Object.entries(query).flatMap(([name, value]) => {
    if (value === undefined || value === null) return []
    const values = Array.isArray(value) ? value : [value]
    return values.map((each): [string, string] => [name, String(each)])
  })
  const search = pairs.length === 0 ? '' : `?${new URLSearchParams(pairs)}`
  return `${API_ROOT}${filledPath}${search}`
}

/**
 * Validates a response. Returns it unmodified, so that `--json` also shows fields added by newer
 * servers.
 */
function validateResponse<T>(
  server: Server,
  schema: Schema | Payload | undefined,
  response: unknown,
): Result<T, Failure> {
  if (schema === undefined || isPayload(schema)) return ok(response as T)
  const issues = z.safeParse(schema, response).error?.issues ?? []
  if (issues.every((issue) => isVersionSkew(issue, response))) return ok(response as T)
  return err(
    refused(`${server.url} is not an Aether server`, 'Specify the server with --server <url>.'),
  )
}

/**
 * Reports whether a validation issue can be explained by a version difference. An older server may
 * omit nested fields, and a newer server may have additional states or roles.
 */
function isVersionSkew({ code, path }: z.core.$ZodIssue, response: unknown): boolean {
  const value = path.reduce((parent, key) => Object(parent)[key], response)
  if (value === undefined) return path.length > 1
  return code === 'invalid_value' && typeof value === 'string' && /^[\w-]+$/.test(value)
}
