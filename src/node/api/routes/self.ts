import type * as z from 'zod'
import type { Endpoint } from '../../../api-types/endpoint.ts'
import { getSelf, putMetrics, putRoutes, putTraffic } from '../../../api-types/self.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import {
  type InstanceReport,
  resolveSliceConfig,
  secretsFor,
  serviceOwner,
  sliceOf,
} from '../../../platform/index.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { challengeOf } from '../../../slice/challenge.http.ts'
import type { Exchange, Principal } from '../../../slice/index.ts'
import { ReportedTraffic, type RouteMetrics } from '../../metrics/route-metrics.ts'
import { ReportedMetrics, type SliceMetrics } from '../../metrics/slice-metrics.ts'
import { type ApiRefusal, badRequest, invalidRequest, notFound } from '../api-refusal.ts'
import { platformRefusal } from '../platform-refusal.ts'
import { readJson } from '../request.ts'
import { type Route, route } from '../route.ts'

export type SelfRouteParts = {
  readonly platform: Platform
  readonly sliceMetrics: SliceMetrics
  readonly routeMetrics: RouteMetrics
}

/**
 * Returns the routes with which an instance reads its configuration and reports its metrics, routes
 * and traffic.
 */
export function selfRoutes({ platform, sliceMetrics, routeMetrics }: SelfRouteParts): Route[] {
  return [
    route(getSelf, ({ params, principal }) => {
      const instance = findCallingInstance(platform, params.port, principal)
      if (instance === undefined) return UNKNOWN_PORT
      const { id, blueprint, slice: name, build } = instance
      const { records } = platform.state
      const slice = sliceOf(records.blueprints.get(blueprint)?.record, build)
      const { artifact, digest } = slice?.jar ?? {}
      const configuration =
        slice === undefined ? {} : resolveSliceConfig(slice, secretsFor(slice, records))
      return ok({ id, blueprint, name, artifact, digest, configuration })
    }),

    route(putMetrics, async ({ params, principal, exchange }) => {
      const instance = findCallingInstance(platform, params.port, principal)
      if (instance === undefined) return UNKNOWN_PORT
      const metrics = await readReport(exchange, putMetrics, ReportedMetrics)
      if (!metrics.ok) return metrics
      sliceMetrics.report(instance.id, metrics.value)
      return ok(undefined)
    }),

    route(putRoutes, async ({ params, principal, exchange }) => {
      const instance = findCallingInstance(platform, params.port, principal)
      if (instance === undefined) return UNKNOWN_PORT
      if (principal.instanceOf !== instance.blueprint) return NO_BLUEPRINT
      const body = await readJson(exchange, putRoutes)
      if (!body.ok) return body
      const registered = await platform.registered.register(instance, body.value)
      if (registered.ok) {
        await platform.routes.waitUntilApplied()
        return ok(undefined)
      }
      const { kind, detail } = registered.error
      return err(kind === 'invalid' ? badRequest(detail) : platformRefusal(registered.error))
    }),

    route(putTraffic, async ({ params, principal, exchange }) => {
      const instance = findCallingInstance(platform, params.port, principal)
      if (instance === undefined) return UNKNOWN_PORT
      const isService = principal.instanceOf === serviceOwner(instance.slice)
      const isRouter = platform.feed.descriptorOf(instance.slice)?.subscribe.includes('routes')
      if (!isService || !isRouter) return err(challengeOf(principal))
      const traffic = await readReport(exchange, putTraffic, ReportedTraffic)
      if (!traffic.ok) return traffic
      routeMetrics.report(instance.id, traffic.value)
      platform.answered.report(instance.id, traffic.value.answered)
      platform.load.noteRequests(instance.id, traffic.value.answered)
      platform.statusReports.publish()
      return ok(undefined)
    }),
  ]
}

function findCallingInstance(
  platform: Platform,
  port: string,
  { instanceOf = '' }: Principal,
): InstanceReport | undefined {
  const belongsToCaller = ({ blueprint, slice }: InstanceReport) =>
    [blueprint, serviceOwner(slice)].includes(instanceOf)
  return platform.own().find((instance) => `${instance.port}` === port && belongsToCaller(instance))
}

async function readReport<T>(
  exchange: Exchange,
  endpoint: Endpoint,
  schema: z.ZodType<T>,
): Promise<Result<T, ApiRefusal>> {
  const body = await readJson(exchange, endpoint)
  if (!body.ok) return body
  const { success, data, error } = schema.safeParse(body.value)
  return success ? ok(data) : err(invalidRequest(error))
}

const UNKNOWN_PORT = err(
  notFound('Specify the port of this instance, as given in its PORT variable.'),
)
const NO_BLUEPRINT = err(badRequest('Only slices in a blueprint have routes.'))
