/** The rules for routes that are served only on the routers' loopback listeners. */

import { internalHostOf, isInternalHost } from '../../base/internal-host.ts'
import { RUNNER_UPDATE_ADVICE } from '../../base/runner-advice.ts'
import { shellWord } from '../../base/shell-word.ts'
import { INTERNAL_ROUTES_FEATURE, type RouteTable } from '../../slice/route-table/index.ts'
import {
  isRouter,
  type ServiceDescriptor,
  servesInternalRoutes,
} from '../../slice/service/index.ts'
import {
  type Blueprint,
  BUNDLED_ROUTER,
  DEFAULT_ENVIRONMENT,
  type Fault,
  type Route,
  routeText,
  routingKeyOf,
} from '../blueprint/index.ts'
import type { PlatformRefusal } from '../refusal.ts'
import { descriptorOf } from '../services/descriptors.ts'
import { processesOf } from '../services/outages.ts'
import type { Records, ServiceVersion } from '../state/records.ts'
import type { NodeReport } from '../state/report.ts'
import { revisionsInUse } from '../state/revisions.ts'

function isInternal({ host }: Pick<Route, 'host'>): boolean {
  return isInternalHost(host)
}

/** Returns the variable that gives a blueprint's programs the address of the internal routes. */
export function internalUrlVariable(
  blueprint: string,
  port: number | undefined,
): Record<string, string> {
  return port === undefined ? {} : { AETHER_INTERNAL_URL: `http://127.0.0.1:${port}/${blueprint}` }
}

/**
 * Returns the host of the internal routes that each blueprint can call. The router needs this map
 * because `AETHER_INTERNAL_URL` names the blueprint and not its environment, which can change while
 * the instances keep running.
 */
export function internalHostsOf({
  blueprints,
}: Pick<Records, 'blueprints'>): RouteTable['internalHosts'] {
  const hosts = [...blueprints].map(([name, { record }]) => {
    return [name, internalHostOf(record.desired.environment ?? DEFAULT_ENVIRONMENT)]
  })
  return Object.fromEntries(hosts)
}

/** Returns an error if the blueprint has an internal route, but requires no router. */
export function missingRouter(
  { routes }: Pick<Blueprint, 'routes'>,
  required: ReadonlyMap<string, ServiceDescriptor>,
): Fault[] {
  const route = routes.find(isInternal)
  if (route === undefined || [...required.values()].some(isRouter)) return []
  const detail = `an internal route needs the router: add "${BUNDLED_ROUTER}" to requires`
  return [{ path: ['routing', routingKeyOf(route)], detail }]
}

/** What is known about the routers that would serve a blueprint. */
type Routers = {
  /** The descriptors of services that may have no record yet, by name. */
  readonly descriptors?: ReadonlyMap<string, ServiceDescriptor>
  readonly services: Records['services']
  readonly reports: readonly NodeReport[]
}

/** Returns an error if the blueprint has an internal route that some router would not serve. */
export function unservedInternalRoutes(
  { routes, requires }: Pick<Blueprint, 'routes' | 'requires'>,
  routers: Routers,
): Fault[] {
  const route = routes.find(isInternal)
  if (route === undefined) return []
  const path = ['routing', routingKeyOf(route)]
  const router = requires.find(({ service }) => descriptorsOf(service, routers).some(isRouter))
  if (router === undefined) return []
  const { service } = router
  if (!descriptorsOf(service, routers).every(servesInternalRoutes)) {
    const detail = `some nodes run a version of ${service} that does not support internal routes. Upgrade it: aether infra upgrade ${shellWord(service)}`
    return [{ path, detail }]
  }
  return nodesWithoutListener(service, routers.reports).map(({ node }) => {
    const detail = `the router on ${node} has no listener for internal routes. Its port is in use: set internal_port in [routing] of aether.toml. Then ${RUNNER_UPDATE_ADVICE}`
    return { path, detail }
  })
}

/** Returns the descriptors of all versions of a service that nodes may run. */
function descriptorsOf(service: string, { descriptors, services }: Routers): ServiceDescriptor[] {
  const record = services.get(service)?.record
  const versions = [record?.current, record?.next].filter((it) => it !== undefined)
  const selected = descriptors?.get(service)
  const recorded = versions.map((version) => descriptorOf(version))
  return selected === undefined ? recorded : [selected, ...recorded]
}

function nodesWithoutListener(service: string, reports: readonly NodeReport[]): NodeReport[] {
  return reports.filter(({ node, host }) => {
    // A node keeps the last status of a router that has stopped.
    const isRunning = processesOf(service, node, reports).some(({ state }) => state === 'healthy')
    const status = isRunning ? host.services?.[service] : undefined
    return status !== undefined && !status.features?.includes(INTERNAL_ROUTES_FEATURE)
  })
}

/** Returns an error if this version of the router would drop internal routes that are in use. */
export function routerDowngradeError(
  service: string,
  version: ServiceVersion,
  records: Pick<Records, 'blueprints' | 'assignments'>,
): PlatformRefusal | undefined {
  const descriptor = descriptorOf(version)
  if (!isRouter(descriptor) || servesInternalRoutes(descriptor)) return undefined
  const users = [...records.blueprints.keys()].filter((name) =>
    revisionsInUse(name, records).some(({ routes }) => routes.some(isInternal)),
  )
  if (users.length === 0) return undefined
  return {
    kind: 'conflict',
    detail: `${service} ${version.version} does not support the internal routes of ${users.join(', ')}`,
    next: 'Remove these routes first. To find them, run: aether route list',
  }
}

/** Returns a warning for each internal route whose paths a public route also forwards. */
export function exposureWarnings({ routes }: Pick<Blueprint, 'routes'>): string[] {
  const forwarded = routes.filter(({ call }) => call === undefined)
  return forwarded.filter(isInternal).flatMap((internal) => {
    const exposing = forwarded.find((it) => !isInternal(it) && covers(it, internal))
    if (exposing === undefined) return []
    return `the internal route "${routingKeyOf(internal)}" is not private: the public route "${routeText(exposing)}" leads to the same paths of ${internal.slice}`
  })
}

/** Reports whether `outer` can forward every request that `inner` forwards. */
function covers(outer: Route, inner: Route): boolean {
  if (outer.slice !== inner.slice) return false
  if (outer.method !== undefined && outer.method !== inner.method) return false
  const outerPath = forwardedPathOf(outer)
  const innerPath = forwardedPathOf(inner)
  if (!outerPath.endsWith('/*')) return outerPath === innerPath
  const prefix = outerPath.slice(0, -'*'.length)
  // The appended slash lets `/api/*` cover `/api` itself.
  return `${innerPath}/`.startsWith(prefix)
}

/** Returns the pattern of the paths that a route's program receives. */
function forwardedPathOf({ path, keepsPrefix }: Route): string {
  return path.endsWith('/*') && !keepsPrefix ? '/*' : path
}
