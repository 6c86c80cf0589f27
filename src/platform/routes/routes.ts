import type { NodeId } from '../../base/ids.ts'
import type { Route, Target } from '../../slice/route-table/index.ts'
import { routeKey } from '../blueprint/index.ts'
import { canarySlices } from '../deployments/canary.ts'
import type { BlueprintRecord } from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'
import { type OwnedRoute, ownedRoutes, type RouteRecords } from './owned-routes.ts'
import { sharesOf } from './route-shares.ts'

/**
 * The features that a router supports. A router may be older than its node, and must not get routes
 * that it would misinterpret.
 */
export type RouterCapabilities = {
  /**
   * Whether the router can call slice methods, and supports `{name}` in paths. Older routers would
   * forward such requests unchanged.
   */
  readonly calls: boolean
  /** Whether the router matches hosts, and leaves the paths of registered routes unchanged. */
  readonly hosts: boolean
  /** Whether the router supports routes that keep their prefix. Older routers would strip it. */
  readonly prefixes: boolean
}

export type RoutingView = {
  readonly self: NodeId
  readonly records: RouteRecords
  readonly instances: readonly (InstanceReport & {
    readonly node: NodeId
    readonly isNodeUp: boolean
  })[]
  /** A node in a planned restart. Its router and instances keep serving. */
  readonly restarting?: NodeId | undefined
  readonly routerOf: (node: NodeId) => string | undefined
  readonly capabilities: RouterCapabilities
}

/** A route with its targets. `isUsed` is false if another route takes precedence. */
export type PlacedRoute = { readonly route: Route; readonly isUsed: boolean }

/** Returns the routes that are in effect. */
export function routesOf(view: RoutingView): readonly Route[] {
  return placedRoutes(view).flatMap(({ route, isUsed }) => (isUsed ? route : []))
}

/**
 * Returns the routes of all blueprints, each with its healthy instances. A route without instances
 * is kept, so that the router returns 503 for it. An instance that is about to be replaced in place
 * counts as leaving.
 */
export function placedRoutes(view: RoutingView): readonly PlacedRoute[] {
  const targets = targetsOf(view)
  const candidates = ownedRoutes(view.records).flatMap((owned): Candidate[] => {
    const sliceTargets = targets.get(`${owned.blueprint}/${owned.slice}`) ?? []
    const own = sliceTargets.filter(({ build }) => owned.builds.includes(build))
    const isServed = own.some(({ target }) => !('isLeaving' in target && target.isLeaving))
    return isSupported(owned, view.capabilities) ? [{ owned, own, isServed }] : []
  })
  const byKey = Map.groupBy(candidates, ({ owned }) => routeKey(owned))
  const placed: { readonly route: Route; readonly key: string; readonly precedence: number }[] = []
  const best = new Map<string, (typeof placed)[0]>()
  for (const candidate of candidates) {
    const { builds, isWanted, isProvisional, ...route } = candidate.owned
    if (isProvisional && !candidate.isServed) continue
    const key = routeKey(route)
    const record = view.records.blueprints.get(route.blueprint)?.record
    const shares = sharesOf(pooledTargets(candidate, byKey.get(key) ?? [], record), record)
    const isSticky = record?.desired.slices.find(({ name }) => name === route.slice)?.isSticky
    const precedence = precedenceOf(candidate)
    const entry = { route: { ...route, ...shares, isSticky }, key, precedence }
    placed.push(entry)
    if (precedence > (best.get(key)?.precedence ?? 0)) best.set(key, entry)
  }
  return placed.map((it) => ({ route: it.route, isUsed: best.get(it.key) === it }))
}

type BuildTarget = { readonly build: string; readonly target: Target }

/** A route with the healthy instances of its own builds. */
type Candidate = {
  readonly owned: OwnedRoute
  readonly own: readonly BuildTarget[]
  readonly isServed: boolean
}

/**
 * Pools the instances behind routes that differ only in their slice, so that a renamed slice takes
 * over as gradually as a new build. A canary gets its share even if its route has other options.
 */
function pooledTargets(
  candidate: Candidate,
  withSameKey: readonly Candidate[],
  record: BlueprintRecord | undefined,
): readonly BuildTarget[] {
  if (withSameKey.length === 1) return candidate.own
  const canaryBuilds = canarySlices(record).map(({ build }) => build)
  const pooled = withSameKey.flatMap(({ owned, own }) => {
    if (optionsOf(owned) === optionsOf(candidate.owned)) return own
    if (owned.source !== candidate.owned.source) return []
    return own.filter(({ build }) => canaryBuilds.includes(build))
  })
  return [...new Set(pooled)]
}

function optionsOf({ slice, builds, isWanted, isProvisional, ...options }: OwnedRoute): string {
  return JSON.stringify(options)
}

/**
 * Ranks routes for the same requests; the highest wins. Duplicates exist only while a route moves
 * between slices, or from `[routing]` to registration. The new owner wins as soon as it has an
 * instance.
 */
function precedenceOf({ owned: { source, isWanted }, isServed }: Candidate): number {
  const servedBonus = isServed ? 3 : 0
  if (!isWanted) return 1 + servedBonus
  return (source === 'blueprint' ? 2 : 3) + servedBonus
}

function isSupported(route: OwnedRoute, capabilities: RouterCapabilities): boolean {
  const { source, host, path, call, keepsPrefix } = route
  if (keepsPrefix && !capabilities.prefixes) return false
  const isRegisteredPrefix = source === 'registered' && path.endsWith('/*')
  if (!capabilities.hosts && (host !== undefined || isRegisteredPrefix)) return false
  return capabilities.calls || (call === undefined && !path.includes('{'))
}

/** Returns the healthy instances of each slice, by `<blueprint>/<slice>`. */
function targetsOf({ records, instances, self, restarting, routerOf }: RoutingView) {
  const staying = new Set(
    [...records.assignments.values()].flatMap(({ record }) =>
      record.instances.flatMap(({ id, build, isLeaving }) => (isLeaving ? [] : `${id} ${build}`)),
    ),
  )
  const targets = new Map<string, BuildTarget[]>()
  for (const { id, node, port, build, blueprint, slice, state, isNodeUp } of instances) {
    const isReachable = isNodeUp || node === restarting
    if (state !== 'healthy' || !isReachable) continue
    const isLeaving = !staying.has(`${id} ${build}`)
    const router = node === self ? undefined : routerOf(node)
    if (node !== self && (router === undefined || isLeaving)) continue
    const target =
      router === undefined ? { instance: id, port, isLeaving } : { instance: id, router }
    const key = `${blueprint}/${slice}`
    targets.set(key, [...(targets.get(key) ?? []), { build, target }])
  }
  return targets
}
