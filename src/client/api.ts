/** Typed calls of the management API, from the declarations that the server uses too. */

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

/** Calls a route of the node. A POST is not retried. */
export async function callApi<E extends Endpoint>(
  server: Server,
  endpoint: E,
  args: Arguments<E> = {},
): Promise<Result<Immutable<Parsed<E, 'response'>>, Failure>> {
  const body = args.body as object | undefined
  const answer = await server.ask(endpoint.method, targetOf(endpoint, args), body)
  return answer.ok ? checked(server, endpoint.response, answer.value) : answer
}

/** The path and query of a request to an endpoint. */
export function targetOf<E extends Endpoint>(endpoint: E, args: Arguments<E> = {}): string {
  return target(endpoint.path, args.params ?? {}, args.query ?? {})
}

export function urlOf<E extends Endpoint>(server: Server, endpoint: E, args: Arguments<E>): string {
  return server.url + targetOf(endpoint, args)
}

export type Callable<Input extends z.ZodMiniType, Output extends z.ZodMiniType> = Pick<
  AdminSpec<Input, Output>,
  'name' | 'aliases' | 'input' | 'output'
>

/** Calls an admin method of a service that may take long. */
export async function callWithProgress<Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  server: Server,
  service: string,
  spec: Callable<Input, Output>,
  input: Immutable<z.input<Input>>,
  onProgress: (event: AdminProgress) => void,
): Promise<Result<Immutable<z.output<Output>>, Failure>> {
  const { method, path, body } = requestOf(service, spec, input as Fields)
  const answer = await server.askWithProgress(method, path, body, onProgress)
  return answer.ok ? checked(server, spec.output, answer.value) : answer
}

/** Calls a short admin method of the artifact repository. `bytes` is a streamed request. */
export async function callRepository<Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  server: Server,
  spec: Callable<Input, Output>,
  input: Immutable<z.input<Input>>,
  bytes?: Uint8Array,
): Promise<Result<Immutable<z.output<Output>>, Failure>> {
  const { method, path, body } = requestOf(ARTIFACT_REPO, spec, input as Fields)
  const answer = await server.ask(method, path, bytes ?? body)
  return answer.ok ? checked(server, spec.output, answer.value) : answer
}

/** For the methods of the artifact repository that stream large bodies. */
export function repositoryUrl(server: Server, spec: AdminSpec, input: Fields = {}): string {
  return server.url + requestOf(ARTIFACT_REPO, spec, input).path
}

/** A method with an alias is called by that, since older servers have only the alias. */
function requestOf(service: string, spec: Pick<AdminSpec, 'name' | 'aliases'>, input: Fields) {
  const own: AdminAlias = { method: 'POST', path: adminMethodPath(service, spec.name) }
  const { method, path, bodyField } = spec.aliases?.[0] ?? own
  const inPath = parameterNamesOf(path)
  const rest = Object.fromEntries(Object.entries(input).filter(([name]) => !inPath.includes(name)))
  if (method === 'GET' || method === 'DELETE') return { method, path: target(path, input, rest) }
  const body = bodyField === undefined ? rest : (input[bodyField] as object)
  return { method, path: target(path, input, {}), body }
}

function target(path: string, params: Fields, query: Fields): string {
  const filled = path.replace(PATH_PARAMETER, (_, name, isRest) => {
    const encoded = encodeURIComponent(String(params[name])).replaceAll('%3A', ':')
    return isRest ? encoded.replaceAll('%2F', '/') : encoded
  })
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    [value ?? []].flat().map((each): [string, string] => [name, String(each)]),
  )
  return `${API_ROOT}${filled}${pairs.length === 0 ? '' : `?${new URLSearchParams(pairs)}`}`
}

/** Returns the answer as it came, since `--json` shows the fields of newer servers too. */
function checked<T>(
  server: Server,
  schema: Schema | Payload | undefined,
  answer: unknown,
): Result<T, Failure> {
  const issues =
    schema && !isPayload(schema) ? z.safeParse(schema, answer).error?.issues : undefined
  if ((issues ?? []).every((issue) => isOtherVersion(issue, answer))) return ok(answer as T)
  return err(
    refused(`${server.url} is not an Aether server`, 'Specify the server with --server <url>.'),
  )
}

/** An older server may lack details, and a newer one have further states or roles. */
function isOtherVersion({ code, path }: z.core.$ZodIssue, answer: unknown): boolean {
  const value = path.reduce((parent, key) => Object(parent)[key], answer)
  if (value === undefined) return path.length > 1
  return code === 'invalid_value' && typeof value === 'string' && /^[\w-]+$/.test(value)
}
