import type * as z from 'zod'
import { type InstanceReport, serviceOwner, sliceOf } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { sendJson } from '../http/json.ts'
import { readBody } from '../http/request-body.ts'
import { ReportedTraffic, type RouteMetrics } from '../metrics/route-metrics.ts'
import { ReportedMetrics, type SliceMetrics } from '../metrics/slice-metrics.ts'
import { type ApiRefusal, badRequest, methodNotAllowed, notFound } from './api-refusal.ts'
import { platformRefusal } from './platform-refusal.ts'

/**
 * For an instance, named by its port: `GET /api/v1/self/<port>` tells what it is, `PUT …/metrics` takes its metrics, and `PUT …/routes`
 * the requests that it wants. `PUT …/traffic` is for the router alone.
 */
export async function serveSelf(
  exchange: Exchange,
  path: string,
  { platform, sliceMetrics, routeMetrics }: SelfParts,
): Promise<ApiRefusal | undefined> {
  const { principal, request, response } = exchange
  if (principal.instanceOf === undefined) return challengeOf(principal)
  const [, port, part] = /^\/(\d+)(?:\/(metrics|routes|traffic))?$/.exec(path) ?? []
  const instance = instanceAt(platform, Number(port), principal.instanceOf)
  if (instance === undefined) {
    return notFound(
      'Name the port of this instance: /api/v1/self/<port>, …/<port>/metrics or …/<port>/routes.',
    )
  }
  if (part === undefined) {
    if (request.method !== 'GET') return methodNotAllowed('GET')
    sendJson(response, 200, describe(instance, platform))
    return undefined
  }
  if (request.method !== 'PUT') return methodNotAllowed('PUT')
  if (part === 'routes') return takeRoutes(exchange, instance, platform)
  const isTraffic = part === 'traffic'
  if (isTraffic && !isRouter(principal.instanceOf, instance, platform))
    return challengeOf(principal)
  exchange.acceptBody()
  const body = await readBody(request, isTraffic ? TRAFFIC_BYTES_MAX : METRICS_BYTES_MAX)
  if (!body.ok) return body.error.kind === 'cut' ? undefined : badRequest(TOO_LARGE)
  const given = parsed(body.value)
  const reported = isTraffic
    ? readReport(ReportedTraffic, given, (traffic) => {
        routeMetrics.report(instance.id, traffic)
        platform.answered.report(instance.id, traffic.answered)
        platform.statusReports.publish()
      })
    : readReport(ReportedMetrics, given, (metrics) => sliceMetrics.report(instance.id, metrics))
  if (reported !== undefined) return reported
  response.writeHead(204).end()
  return undefined
}

export type SelfParts = {
  readonly platform: Platform
  readonly sliceMetrics: SliceMetrics
  readonly routeMetrics: RouteMetrics
}

function readReport<T>(
  schema: z.ZodType<T>,
  given: unknown,
  take: (report: T) => void,
): ApiRefusal | undefined {
  const { success, data, error } = schema.safeParse(given)
  if (success) take(data)
  const [issue] = error?.issues ?? []
  return issue && badRequest(`${issue.path.join('.')}: ${issue.message}`)
}

/** Only a service that subscribes to the routes may report their traffic. */
function isRouter(owner: string, { slice }: InstanceReport, { feed }: Platform): boolean {
  const { subscribe } = feed.descriptorOf(slice) ?? {}
  return owner === serviceOwner(slice) && subscribe?.includes('routes') === true
}

/** `owner` is the one of the token. */
function instanceAt(platform: Platform, port: number, owner: string): InstanceReport | undefined {
  return platform
    .own()
    .find((it) => it.port === port && [it.blueprint, serviceOwner(it.slice)].includes(owner))
}

/** What an instance may know of itself. */
function describe({ id, blueprint, slice: name, build }: InstanceReport, platform: Platform) {
  const slice = sliceOf(platform.state.records.blueprints.get(blueprint)?.record, build)
  const { artifact, digest } = slice?.jar ?? {}
  return { id, blueprint, name, artifact, digest, configuration: slice?.config ?? {} }
}

/** Answers when the routes are committed. */
async function takeRoutes(
  exchange: Exchange,
  { blueprint, slice, build }: InstanceReport,
  platform: Platform,
): Promise<ApiRefusal | undefined> {
  const { request, response, principal } = exchange
  if (principal.instanceOf !== blueprint)
    return badRequest('Only slices of blueprints have routes.')
  exchange.acceptBody()
  const body = await readBody(request, ROUTES_BYTES_MAX)
  if (!body.ok) return body.error.kind === 'cut' ? undefined : badRequest(TOO_MANY_ROUTES)
  const registrar = { blueprint, slice, build }
  const registered = await platform.registered.register(registrar, parsed(body.value))
  if (!registered.ok) {
    const { kind, detail } = registered.error
    return kind === 'invalid' ? badRequest(detail) : platformRefusal(registered.error)
  }
  response.writeHead(204).end()
  return undefined
}

/** A thousand values with their labels. */
const METRICS_BYTES_MAX = 512 * 1_024
const TOO_LARGE = `Metrics have at most ${METRICS_BYTES_MAX / 1_024} KiB.`

/** Some thousand routes. */
const TRAFFIC_BYTES_MAX = 4 * 1_024 ** 2

/** Twice of what is kept, since JSON may have spaces. */
const ROUTES_BYTES_MAX = 128 * 1_024
const TOO_MANY_ROUTES = `A list of routes has at most ${ROUTES_BYTES_MAX / 1_024} KiB.`

function parsed(body: Buffer): unknown {
  try {
    return JSON.parse(body.toString())
  } catch {
    return undefined
  }
}
