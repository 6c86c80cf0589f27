import {
  adminMethodPath,
  inputFromText,
  isRequired,
  listAdminMethods,
  propertiesOf,
} from '../../../api-types/admin.ts'
import { BYTES, type Endpoint, parameterNamesOf } from '../../../api-types/endpoint.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { AdminAlias, AdminMethod, AdminMethodInfo, JsonSchema } from '../../../slice/index.ts'
import type { Panel } from '../../../slice/service/index.ts'
import { type ApiRefusal, badRequest, notFound } from '../api-refusal.ts'
import { acceptStream, queryOf, readJson } from '../request.ts'
import { type ApiRequest, auditDeclared, type Route, rawRoute, route } from '../route.ts'
import { adminRefusal } from './admin-refusal.ts'
import { AdminResponse, isDownload } from './admin-response.ts'
import { type OutdatedService, withInputAdvice } from './outdated-service.ts'

/** A service with its admin methods. `methods` is the same array until the service changes. */
export type AdminService = {
  readonly name: string
  readonly methods: readonly AdminMethod[]
  readonly panels?: readonly Panel[] | undefined
  readonly outdated?: OutdatedService | undefined
}

/** Returns the routes of all admin methods and their aliases. `stopping` aborts running calls. */
export function adminRoutes(services: readonly AdminService[], stopping: AbortSignal): Route[] {
  const methods = services.flatMap(({ name: service, methods, outdated }) =>
    methods.map((method) => ({ service, outdated, method, info: method.describe() })),
  )
  const routes = methods.flatMap(({ service, outdated, method, info }) => {
    const path = adminMethodPath(service, info.name)
    const verbs = info.readOnly ? (['GET', 'POST'] as const) : (['POST'] as const)
    const standard = verbs.map((verb) => ({ method: verb, path }))
    return [...standard, ...(info.aliases ?? [])].map((alias) => {
      return adminRoute({ method, info, outdated }, alias, stopping)
    })
  })
  const list = route(listAdminMethods, ({ params: { name } }) => {
    const infos = methods.filter(({ service }) => service === name).map(({ info }) => info)
    const found = services.find((service) => service.name === name)
    if (found !== undefined) return ok({ methods: infos, panels: found.panels })
    const names = services.map((service) => service.name).join(', ')
    return err(notFound(`There is no service '${name}'; available services: ${names}.`))
  })
  return [list, ...routes]
}

type DescribedMethod = {
  readonly method: AdminMethod
  readonly info: AdminMethodInfo
  readonly outdated: OutdatedService | undefined
}

function adminRoute(
  { method, info, outdated }: DescribedMethod,
  alias: AdminAlias,
  stopping: AbortSignal,
): Route {
  const endpoint = endpointOf(info, alias)
  return rawRoute(endpoint, async (request) => {
    const { exchange, principal, audit } = request
    const input = await readInput(request, endpoint, info.input, alias)
    if (!input.ok) return input.error
    using response = new AdminResponse(exchange, stopping)
    const { signal, progress } = response
    const body = () => acceptStream(exchange)
    const from = exchange.clientAddress ?? ''
    const requestStream = info.streams === 'request' ? { body } : {}
    const call = { principal, from, signal, progress, audit, ...requestStream }
    const result = await method.invoke(input.value, call)
    if (!result.ok) {
      return response.refuse(withInputAdvice(adminRefusal(result.error, principal), outdated))
    }
    await auditDeclared(endpoint, request, input.value)
    if (isDownload(result.value)) return await response.download(result.value)
    return response.send(alias.status ?? 200, result.value ?? {})
  })
}

function endpointOf(info: AdminMethodInfo, alias: AdminAlias): Endpoint {
  const { method, path, status = 200, bodyField } = alias
  const json = (schema: JsonSchema) => ({ mediaType: 'application/json', schema })
  const fields = withoutFields(info.input, parameterNamesOf(path))
  const body = bodyField === undefined ? fields : (propertiesOf(fields)[bodyField] ?? {})
  const hasJsonBody = method !== 'GET' && method !== 'DELETE' && info.streams !== 'request'
  return {
    method,
    path,
    summary: info.description,
    right: info.right,
    audit: info.audit ?? false,
    ...(hasJsonBody ? { body: json(body) } : { query: json(fields) }),
    ...(info.streams === 'request' && { body: BYTES }),
    ...(info.usage !== undefined && { usage: info.usage }),
    status,
    response: info.streams === 'response' ? BYTES : json(info.output),
  }
}

function withoutFields(schema: JsonSchema, names: readonly string[]): JsonSchema {
  const kept = Object.entries(propertiesOf(schema)).filter(([name]) => !names.includes(name))
  const required = kept.map(([name]) => name).filter((name) => isRequired(schema, name))
  return { ...schema, properties: Object.fromEntries(kept), required }
}

/** Builds a method's input. Path parameters override the body, which overrides the query. */
async function readInput(
  { exchange, params }: ApiRequest,
  endpoint: Endpoint,
  schema: JsonSchema,
  { bodyField }: AdminAlias,
): Promise<Result<Record<string, unknown>, ApiRefusal>> {
  const hasJsonBody = endpoint.query === undefined
  const read = hasJsonBody ? await readJson(exchange, endpoint) : ok(undefined)
  if (!read.ok) return read
  const body = bodyField === undefined ? (read.value ?? {}) : { [bodyField]: read.value }
  if (typeof body !== 'object' || Array.isArray(body)) {
    return err(badRequest(endpoint.usage ?? 'The request body must be a JSON object.'))
  }
  // With a JSON body, ignore unknown query parameters: an open schema would accept them as input.
  const isAccepted = (name: string) => !hasJsonBody || Object.hasOwn(propertiesOf(schema), name)
  const query = inputFromText(
    schema,
    [...queryOf(exchange)].filter(([name]) => isAccepted(name)),
  )
  return ok({ ...query, ...body, ...inputFromText(schema, Object.entries(params)) })
}
