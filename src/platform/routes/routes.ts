import type { NodeId } from '../../base/ids.ts'
import type { Route, Target } from '../../slice/route-table/index.ts'
import { routeKey } from '../blueprint/index.ts'
import { canarySlices } from '../deployments/canary.ts'
import type { BlueprintRecord } from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'
import { type OwnedRoute, ownedRoutes, type RouteRecords } from './owned-routes.ts'
import { sharesOf } from './route-shares.ts'

/**
 * The features of a router, which may be older than its node: it gets no route that it would
 * misread.
 */
export type RouterCapabilities = {
  /**
   * The router calls methods, and knows `{name}` in paths. Older ones would pass on the requests as
   * they are.
   */
  readonly calls: boolean
  /** The router matches hosts, and leaves the paths of registered routes as they are. */
  readonly hosts: boolean
  /** The router knows routes that keep their prefix. Older ones would remove it. */
  readonly prefixes: boolean
}

export type RoutingView = {
  readonly self: NodeId
  readonly records: RouteRecords
  readonly instances: readonly (InstanceReport & {
    readonly node: NodeId
    readonly isNodeUp: boolean
  })[]
  /** A node that restarts by plan: its router and its instances go on meanwhile. */
  readonly restarting?: NodeId | undefined
  readonly routerOf: (node: NodeId) => string | undefined
  readonly capabilities: RouterCapabilities
}

/** `isUsed`: no other route for the same requests is in its place. */
export type PlacedRoute = { readonly route: Route; readonly isUsed: boolean }

/** The routes by which requests go. */
export function routesOf(view: RoutingView): readonly Route[] {
  return placedRoutes(view).flatMap(({ route, isUsed }) => (isUsed ? route : []))
}

/**
 * The routes of all blueprints, with the healthy instances behind each. A route without any stays:
 * it is answered with 503. What is about to be replaced in its place is leaving too.
 */
export function placedRoutes(view: RoutingView): readonly PlacedRoute[] {
  const targets = targetsOf(view)
  const candidates = ownedRoutes(view.records).flatMap((owned): Candidate[] => {
    const ofSlice = targets.get(`${owned.blueprint}/${owned.slice}`) ?? []
    const own = ofSlice.filter(({ build }) => owned.builds.includes(build))
    const isServed = own.some(({ target }) => !('isLeaving' in target && target.isLeaving))
    return isKnown(owned, view.capabilities) ? [{ owned, own, isServed }] : []
  })
  const byKey = Map.groupBy(candidates, ({ owned }) => routeKey(owned))
  const placed: { readonly route: Route; readonly key: string; readonly rank: number }[] = []
  const best = new Map<string, (typeof placed)[0]>()
  for (const candidate of candidates) {
    const { builds, isWanted, isProvisional, ...route } = candidate.owned
    if (isProvisional && !candidate.isServed) continue
    const key = routeKey(route)
    const record = view.records.blueprints.get(route.blueprint)?.record
    const shares = sharesOf(pooledTargets(candidate, byKey.get(key) ?? [], record), record)
    const isSticky = record?.desired.slices.find(({ name }) => name === route.slice)?.isSticky
    const rank = rankOf(candidate)
    const found = { route: { ...route, ...shares, isSticky }, key, rank }
    placed.push(found)
    if (rank > (best.get(key)?.rank ?? 0)) best.set(key, found)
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
 * Several slices have the same route only while it moves from one to the other, or from `[routing]`
 * to what instances register. Then the later one has it as soon as it has an instance.
 */
function rankOf({ owned: { source, isWanted }, isServed }: Candidate): number {
  const order = !isWanted ? 1 : source === 'blueprint' ? 2 : 3
  return isServed ? order + 3 : order
}

function isKnown(route: OwnedRoute, capabilities: RouterCapabilities): boolean {
  const { source, host, path, call, keepsPrefix } = route
  if (keepsPrefix && !capabilities.prefixes) return false
  const isWhole = source === 'registered' && path.endsWith('/*')
  if (!capabilities.hosts && (host !== undefined || isWhole)) return false
  return capabilities.calls || (call === undefined && !path.includes('{'))
}

/** The healthy instances of each slice, by `<blueprint>/<slice>`. */
function targetsOf({ records, instances, self, restarting, routerOf }: RoutingView) {
  const staying = new Set(
    [...records.assignments.values()].flatMap(({ record }) =>
      record.instances.flatMap(({ id, build, isLeaving }) => (isLeaving ? [] : `${id} ${build}`)),
    ),
  )
  const targets = new Map<string, BuildTarget[]>()
  for (const { id, node, port, build, blueprint, slice, state, isNodeUp } of instances) {
    if (state !== 'healthy' || !(isNodeUp || node === restarting)) continue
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
