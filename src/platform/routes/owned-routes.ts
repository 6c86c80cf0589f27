import { isInternalHost } from '../../base/internal-host.ts'
import { RouteFinder } from '../../slice/route-table/index.ts'
import {
  type Fault,
  type Instance,
  type RegisteredRoute,
  type Route,
  type RoutedCall,
  type RoutePattern,
  routeKey,
  routeText,
  routingKeyOf,
} from '../blueprint/index.ts'
import { canarySlices } from '../deployments/canary.ts'
import type { Read } from '../state/records.ts'
import {
  type Assignment,
  type BlueprintRecord,
  type Deployment,
  type RevisionOutline,
  type RoutesRecord,
  sliceOf,
} from '../state/records.ts'
import { outgoingInUse, stableRevisionOf } from '../state/revisions.ts'

/** A route and its owning slice. It is declared in `[routing]`, or registered by instances. */
export type OwnedRoute = RegisteredRoute & {
  readonly source: 'blueprint' | 'registered'
  readonly blueprint: string
  readonly slice: string
  readonly call?: RoutedCall | undefined
  readonly keepsPrefix?: true | undefined
  readonly skipsRewrite?: true | undefined
  /** Builds that registered the route, or whose revisions declare it in `[routing]`. */
  readonly builds: readonly string[]
  /**
   * Whether the desired version has the route, or the canary has registered it. If not, another
   * revision in use may still need it.
   */
  readonly isWanted: boolean
  /**
   * Whether a rollout, rollback or canary is adding or removing the route. Such a route exists only
   * while an instance serves it, so that it never shadows a less specific route that works.
   */
  readonly isProvisional: boolean
}

export type RouteRecords = {
  readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
  readonly assignments: ReadonlyMap<string, Read<Assignment>>
  /** Registered routes by `<blueprint>/<slice>/<build>`. */
  readonly routes: ReadonlyMap<string, Read<RoutesRecord>>
}

/** Returns all routes: first the routes declared in `[routing]`, then the registered routes. */
export function ownedRoutes(records: RouteRecords): readonly OwnedRoute[] {
  const declared = [...records.blueprints].flatMap(([blueprint, { record }]) =>
    declaredRoutes(blueprint, record, records.assignments.get(blueprint)?.record.instances ?? []),
  )
  return [...declared, ...mergeRegistered(records)]
}

/** Returns the union of `[routing]` over the revisions in use. Equal lines become one route. */
function declaredRoutes(
  blueprint: string,
  record: BlueprintRecord,
  instances: readonly Instance[],
): readonly OwnedRoute[] {
  const { desired } = record
  const stable = stableRevisionOf(record)
  const outgoing = outgoingInUse(record, instances)
  const revisions = [desired, stable, ...canaryOutline(record), ...outgoing]
  const revisionBuilds = new Set(
    revisions.flatMap(({ slices }) => slices.map(({ build }) => build)),
  )
  // Records stored before 0.6.0 have no outlines of outgoing revisions, so an instance may belong
  // to none of `revisions`. Such an instance serves all routes of its slice.
  const orphans = instances.filter(({ build }) => !revisionBuilds.has(build))
  // A route is being added if an earlier revision does not have it. Outgoing revisions count too,
  // since a rollback adds the routes that the failed revision had removed.
  const earlierKeys = [stable, ...outgoing].map(({ routes }) => new Set(routes.map(routeKey)))
  const isBeingAdded = (route: Route) => earlierKeys.some((keys) => !keys.has(routeKey(route)))
  const routesByLine = new Map<string, OwnedRoute>()
  for (const revision of new Set(revisions)) {
    const isWanted = revision === desired
    for (const route of revision.routes) {
      const line = JSON.stringify(route)
      const owned: OwnedRoute = routesByLine.get(line) ?? {
        ...route,
        blueprint,
        source: 'blueprint',
        builds: orphans.filter(({ slice }) => slice === route.slice).map(({ build }) => build),
        isWanted,
        isProvisional: !isWanted || isBeingAdded(route),
      }
      const builds = revision.slices
        .filter(({ name }) => name === route.slice)
        .map(({ build }) => build)
      routesByLine.set(line, { ...owned, builds: [...owned.builds, ...builds] })
    }
  }
  return [...routesByLine.values()]
}

/**
 * Returns the canary's own slices and routes. A new route that is covered by a stable route is left
 * out until the promotion, since the canary would get all of its requests instead of a share.
 */
function canaryOutline(record: BlueprintRecord): readonly RevisionOutline[] {
  if (record.canary === undefined) return []
  const { version } = record.canary
  const stable = record.desired.routes
  const stableKeys = new Set(stable.map(routeKey))
  const finder = new RouteFinder(
    stable.map((it) => ({ ...it, blueprint: version.name, targets: [] })),
  )
  const isWithinStable = ({ method, path, host }: Route) => {
    const reachable = isInternalHost(host) ? finder.restrictedTo(host) : finder
    return method === undefined
      ? reachable.methodsOf(path, host).length > 0
      : reachable.find(method, path, host) !== undefined
  }
  const routes = version.routes.filter((it) => stableKeys.has(routeKey(it)) || !isWithinStable(it))
  return [{ ...version, routes, slices: canarySlices(record) }]
}

/**
 * Returns the registered routes. A route that several builds of a slice register is merged into
 * one. It prefers the settings from a build of the desired version or the canary.
 */
function mergeRegistered(records: RouteRecords): Iterable<OwnedRoute> {
  const merged = new Map<string, OwnedRoute>()
  for (const [name, { record }] of records.routes) {
    const [blueprint = '', slice = '', build = ''] = name.split('/')
    if (!mayRun(records, blueprint, build)) continue
    const owner = records.blueprints.get(blueprint)?.record
    const isUnstable = owner !== undefined && !hasBuild(stableRevisionOf(owner), build)
    const isWanted = hasBuild(owner?.desired, build) || hasBuild(owner?.canary?.version, build)
    for (const route of record.routes) {
      const key = `${blueprint}/${slice} ${routeKey(route)}`
      const earlier = merged.get(key)
      const builds = [...(earlier?.builds ?? []), build]
      const settings = earlier?.isWanted === true ? earlier : { ...route, isWanted }
      // The route is provisional only if none of its builds belongs to the stable revision.
      const isProvisional = isUnstable && (earlier?.isProvisional ?? true)
      merged.set(key, {
        ...settings,
        source: 'registered',
        blueprint,
        slice,
        builds,
        isProvisional,
      })
    }
  }
  return merged.values()
}

function hasBuild(revision: RevisionOutline | undefined, build: string): boolean {
  return revision?.slices.some((slice) => slice.build === build) ?? false
}

/** Reports whether a build has instances, or can get instances without being applied again. */
export function mayRun(
  { blueprints, assignments }: Omit<RouteRecords, 'routes'>,
  blueprint: string,
  build: string,
): boolean {
  const instances = assignments.get(blueprint)?.record.instances ?? []
  const hasInstances = instances.some((it) => it.build === build)
  return hasInstances || sliceOf(blueprints.get(blueprint)?.record, build) !== undefined
}

/**
 * Returns the routes that a build's registration must not conflict with. A canary may share the
 * routes of a slice that it renames.
 */
export function reservedRoutes(
  blueprint: string,
  build: string,
  records: RouteRecords,
): readonly OwnedRoute[] {
  const owned = ownedRoutes(records)
  const record = records.blueprints.get(blueprint)?.record
  if (!canarySlices(record).some((slice) => slice.build === build)) return owned
  const names = record?.canary?.version.slices.map(({ name }) => name) ?? []
  return owned.filter((route) => route.blueprint !== blueprint || names.includes(route.slice))
}

/**
 * Returns another slice's route for the same requests. A route can move between the slices of one
 * blueprint, so within a blueprint only the desired version's routes conflict.
 */
export function conflictingRoute(
  route: RoutePattern,
  { blueprint, slice }: Pick<OwnedRoute, 'blueprint' | 'slice'>,
  owned: readonly OwnedRoute[],
): OwnedRoute | undefined {
  const key = routeKey(route)
  const hasOtherOwner = (it: OwnedRoute) =>
    it.blueprint !== blueprint || (it.slice !== slice && it.isWanted)
  return owned.find((it) => hasOtherOwner(it) && routeKey(it) === key)
}

/** Describes a route conflict. A route needs a single owner, or either slice might serve it. */
export function describeRouteConflict({ blueprint, slice, ...route }: OwnedRoute): string {
  return `${routeText(route)} belongs to the slice "${slice}" of the blueprint "${blueprint}"`
}

/**
 * Returns the `[routing]` entries that are redundant, because the blueprint's slices register the
 * same routes.
 */
export function superfluousRoutes(
  { name, routes }: Pick<Deployment, 'name' | 'routes'>,
  owned: readonly OwnedRoute[],
): readonly string[] {
  const registered = new Set(
    owned
      .filter((it) => it.blueprint === name && it.source === 'registered' && it.isWanted)
      .map(routeKey),
  )
  return routes.filter((route) => registered.has(routeKey(route))).map(routeText)
}

/** A router's TLS listener, and the hosts for which it has a certificate. */
export type RouterHttps = { readonly port: number; readonly has: (host: string) => boolean }

/**
 * Returns the public URLs of a blueprint's routes, except for wildcard hosts. `router` is the URL
 * of any router.
 */
export function urlsOf(
  blueprint: string,
  owned: readonly OwnedRoute[],
  router: string,
  https?: RouterHttps,
): readonly string[] {
  const [, routerHost = '', httpPort = ''] = /\/\/(.*?)(?::(\d+))?$/.exec(router) ?? []
  const urls = owned
    .filter((route) => route.blueprint === blueprint && route.isWanted)
    .filter(({ host }) => !host?.startsWith('*') && !isInternalHost(host))
    .map(({ host = routerHost, path }) => {
      const origin = https?.has(host)
        ? `https://${host}:${https.port}`.replace(/:443$/, '')
        : `http://${host}:${httpPort}`.replace(/:(?:80)?$/, '')
      return origin + path.replace(/\*$/, '')
    })
  return [...new Set(urls)]
}

/** Replaces the host name in a router's URL, if `host` is set. */
export function withHost(router: string | undefined, host: string | undefined): string | undefined {
  return host === undefined ? router : router?.replace(URL_HOST, host)
}

/** The host in `<scheme>://<host>:<port>`. */
const URL_HOST = /(?<=\/\/).*(?=:\d+$)/

/** Returns an error for each `[routing]` entry that another slice already owns. */
export function takenRoutes(desired: Deployment, records: RouteRecords): Fault[] {
  const { name, routes } = desired
  const record: BlueprintRecord = { desired: { ...desired, routes: [] }, state: 'changing' }
  const blueprints = new Map(records.blueprints).set(name, { record, revision: 0 })
  const owned = ownedRoutes({ ...records, blueprints })
  return routes.flatMap((route) => {
    const conflict = conflictingRoute(route, { blueprint: name, slice: route.slice }, owned)
    if (conflict === undefined) return []
    return [{ path: ['routing', routingKeyOf(route)], detail: describeRouteConflict(conflict) }]
  })
}
