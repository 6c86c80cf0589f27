import type { NodeId } from '../../base/ids.ts'
import { isInternalHost } from '../../base/internal-host.ts'
import type { Route, Target } from '../../slice/route-table/index.ts'
import { routeKey } from '../blueprint/index.ts'
import { canarySlices } from '../deployments/canary.ts'
import { type BlueprintRecord, versionsIn } from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'
import { isPaused } from '../state/revisions.ts'
import { type OwnedRoute, ownedRoutes, type RouteRecords } from './owned-routes.ts'
import { hasRoute } from './route-holders.ts'
import { sharesOf } from './route-shares.ts'

export type RoutingView = {
  readonly self: NodeId
  readonly records: RouteRecords
  readonly instances: readonly (InstanceReport & {
    readonly node: NodeId
    readonly isNodeUp: boolean
  })[]
  /** A node in a planned restart. Its router and instances keep running. */
  readonly restarting?: NodeId | undefined
  /** Reports whether a node has announced that it is about to stop. */
  readonly isStopping?: (node: NodeId) => boolean
  readonly routerOf: (node: NodeId) => string | undefined
  /** Returns an instance's entry in `NodeReport.routes`. */
  readonly routesOf?: (node: NodeId, instance: string) => readonly string[] | undefined
}

/** A route with its targets. `isUsed` is false if another route takes precedence. */
export type PlacedRoute = { readonly route: Route; readonly isUsed: boolean }

/** Returns the routes that are in effect. */
export function routesOf(view: RoutingView): readonly Route[] {
  return placedRoutes(view).flatMap(({ route, isUsed }) => (isUsed ? route : []))
}

/**
 * Returns the routes of all blueprints, each with its healthy instances. A
 * route without instances is kept, so that the router returns 503 for it, unless a rollout is
 * adding or removing the route.
 */
export function placedRoutes(view: RoutingView): readonly PlacedRoute[] {
  const targets = targetsOf(view)
  const candidates = ownedRoutes(view.records).map((owned): Candidate => {
    const sliceTargets = targets.get(`${owned.blueprint}/${owned.slice}`) ?? []
    const ownTargets = sliceTargets.filter(
      ({ build, routes }) =>
        owned.builds.includes(build) && (owned.source === 'blueprint' || hasRoute(routes, owned)),
    )
    const isServed = ownTargets.some(({ target }) => !isLeavingTarget(target))
    const mayDivert = !isStickyRoute(owned, view.records)
    return { owned, ownTargets: mayDivert ? diverted(ownTargets) : ownTargets, isServed }
  })
  const byKey = Map.groupBy(candidates, ({ owned }) => routeKey(owned))
  const ranked = candidates.flatMap((it) => toRankedRoute(it, byKey, view.records) ?? [])
  const winners = new Map<string, RankedRoute>()
  for (const entry of ranked) {
    const { key, precedence } = entry
    if (precedence > (winners.get(key)?.precedence ?? 0)) winners.set(key, entry)
  }
  return ranked.map((it) => ({ route: it.route, isUsed: winners.get(it.key) === it }))
}

function isStickyRoute(
  { blueprint, slice }: Pick<OwnedRoute, 'blueprint' | 'slice'>,
  { blueprints }: RouteRecords,
) {
  return blueprints.get(blueprint)?.record.desired.slices.find(({ name }) => name === slice)
    ?.isSticky
}

/**
 * Treats an instance whose node is away as leaving, if another instance of its build can take the
 * requests. Without its node, an instance reaches neither its maps nor other machines.
 */
function diverted(targets: readonly BuildTarget[]): readonly BuildTarget[] {
  const isAvailable = ({ isNodeAway, target }: BuildTarget) =>
    !isNodeAway && !isLeavingTarget(target)
  return targets.flatMap((it) => {
    const { build, target, isNodeAway } = it
    if (!isNodeAway || !targets.some((other) => other.build === build && isAvailable(other)))
      return it
    return 'port' in target ? { ...it, target: { ...target, isLeaving: true } } : []
  })
}

/** Adds a route's targets and precedence. Returns undefined for an unserved provisional route. */
function toRankedRoute(
  candidate: Candidate,
  byKey: ReadonlyMap<string, readonly Candidate[]>,
  records: RouteRecords,
): RankedRoute | undefined {
  const { builds, isWanted, isProvisional, ...route } = candidate.owned
  if (isProvisional && !candidate.isServed) return undefined
  const key = routeKey(route)
  const record = records.blueprints.get(route.blueprint)?.record
  const targets = pooledTargets(candidate, byKey.get(key) ?? [], record)
  const shares = sharesOf(targets, record)
  const isSticky = isStickyRoute(route, records)
  const metricsPaths = metricsPathsOf(candidate.owned, targets, record)
  const precedence = precedenceOf(candidate)
  return { route: { ...route, ...shares, isSticky, metricsPaths }, key, precedence }
}

/**
 * Returns the metrics paths that a route must not publish, from every version that may serve it. A
 * `[routing]` line for an exact path publishes that path on purpose.
 */
function metricsPathsOf(
  { host, path, source, call, slice }: OwnedRoute,
  targets: readonly BuildTarget[],
  record: BlueprintRecord | undefined,
): readonly string[] | undefined {
  const isExactLine = source === 'blueprint' && !/[*{]/.test(path)
  if (record === undefined || call !== undefined || isInternalHost(host) || isExactLine) {
    return undefined
  }
  const paths = versionsIn(record)
    .flatMap(({ slices }) => slices)
    .filter(({ name, build }) => name === slice || targets.some((it) => it.build === build))
    // Routes lead only to the main port.
    .flatMap(({ metrics }) => (metrics && metrics.port === undefined ? metrics.path : []))
  return paths.length === 0 ? undefined : [...new Set(paths)]
}

/** Reports whether a target is a local instance that is about to be stopped. */
export function isLeavingTarget(target: Target): boolean {
  return 'isLeaving' in target && target.isLeaving === true
}

type RankedRoute = { readonly route: Route; readonly key: string; readonly precedence: number }

type BuildTarget = {
  readonly build: string
  readonly target: Target
  readonly routes: readonly string[] | undefined
  readonly isNodeAway: boolean
}

/** A route with the healthy instances that have it. */
type Candidate = {
  readonly owned: OwnedRoute
  readonly ownTargets: readonly BuildTarget[]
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
  if (withSameKey.length === 1) return candidate.ownTargets
  const canaryBuilds = canarySlices(record).map(({ build }) => build)
  const pooled = withSameKey.flatMap(({ owned, ownTargets }) => {
    if (optionsOf(owned) === optionsOf(candidate.owned)) return ownTargets
    if (owned.source !== candidate.owned.source) return []
    return ownTargets.filter(({ build }) => canaryBuilds.includes(build))
  })
  return [...new Map(pooled.map((it) => [it.target.instance, it])).values()]
}

/** Returns a key that is equal for routes that differ only in their slice and rollout state. */
function optionsOf({ slice, builds, isWanted, isProvisional, ...options }: OwnedRoute): string {
  return JSON.stringify(options)
}

/**
 * Ranks routes for the same requests; the highest wins. Such duplicates exist, for example, while a
 * route moves between slices, or from `[routing]` to registration. The new owner wins as soon as it
 * has an instance.
 */
function precedenceOf({ owned: { source, isWanted }, isServed }: Candidate): number {
  const rank = isWanted ? RANKS[source] : RANKS.outgoing
  return isServed ? rank + SERVED_BONUS : rank
}

const RANKS = { outgoing: 1, blueprint: 2, registered: 3 }

/** The highest rank, so that any route with an instance outranks all routes without instances. */
const SERVED_BONUS = RANKS.registered

/**
 * Returns the healthy instances of each slice, by `<blueprint>/<slice>`. An instance that is about
 * to be stopped or replaced in place is marked as leaving if it is local, and left out otherwise.
 */
function targetsOf(view: RoutingView) {
  const { records, instances, self, restarting, routerOf } = view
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
    if (isLeaving && isPaused(records.blueprints.get(blueprint)?.record, slice)) continue
    let target: Target
    if (node === self) {
      target = { instance: id, port, isLeaving }
    } else {
      const router = routerOf(node)
      if (router === undefined || isLeaving) continue
      target = { instance: id, router }
    }
    const key = `${blueprint}/${slice}`
    const routes = view.routesOf?.(node, id)
    const isNodeAway = node === restarting || view.isStopping?.(node) === true
    targets.set(key, [...(targets.get(key) ?? []), { build, target, routes, isNodeAway }])
  }
  return targets
}
