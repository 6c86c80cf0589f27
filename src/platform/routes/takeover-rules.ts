/** Decides when a registered route may take requests from another blueprint. */
import { utf8 } from '../../base/bytes.ts'
import { type RegisteredRoute, type RoutePattern, routeKey, routeText } from '../blueprint/index.ts'
import { approvalOf, approvedRevisionOf } from '../deployments/approval.ts'
import {
  type BlueprintRecord,
  type Deployment,
  type Records,
  type RoutesRecord,
  versionsIn,
} from '../state/records.ts'
import { stableRevisionOf } from '../state/revisions.ts'
import { type OwnedRoute, ownedRoutes, type RouteRecords } from './owned-routes.ts'
import { describeOwned, takeovers } from './takeovers.ts'

/** The build that registers routes. */
export type Registrar = {
  readonly blueprint: string
  readonly slice: string
  readonly build: string
}

/** Returns the build's key in `Records.routes`. */
export function registrarKey({ blueprint, slice, build }: Registrar): string {
  return `${blueprint}/${slice}/${build}`
}

type TakeoverRecords = RouteRecords & Pick<Records, 'approvals'>

/** Returns the version that has the build, or the desired version for an outgoing build. */
export function versionOf(
  { blueprint, build }: Registrar,
  { blueprints }: RouteRecords,
): Deployment | undefined {
  const record = blueprints.get(blueprint)?.record
  const hasBuild = ({ slices }: Deployment) => slices.some((slice) => slice.build === build)
  return record && (versionsIn(record).find(hasBuild) ?? record.desired)
}

/** Returns why the build may not register `routes`, or undefined if it may. */
export function takeoverViolation(
  registrar: Registrar,
  routes: readonly RoutePattern[],
  records: TakeoverRecords,
): string | undefined {
  if (isAppliedByAdministrator(registrar, records)) return undefined
  const { routes: former = [], held = [] } =
    records.routes.get(registrarKey(registrar))?.record ?? {}
  const granted = [...former, ...grantedRoutes(registrar, records)]
  const existing = new Set([...held, ...granted.map(routeKey)])
  const added = routes.filter((route) => !existing.has(routeKey(route)))
  const others = protectedRoutes(registrar.blueprint, records)
  const [taken] = takeovers(added, others, granted)
  if (taken === undefined) return undefined
  const key = JSON.stringify(routeText(coveringRoute(taken.route, others, records)))
  const line = `${key} = { slice = "${registrar.slice}", keep_prefix = true }`
  return `${routeText(taken.route)} would take requests from ${describeOwned(taken.from)}: choose another route, or ask an administrator to apply this version. To allow such routes once, an administrator can add this line to [routing]: ${line}`
}

/**
 * Returns a pattern for `[routing]` under which `route` takes no further requests: the shortest free
 * prefix, else its whole host, else the route itself.
 */
function coveringRoute(
  route: RoutePattern,
  others: readonly OwnedRoute[],
  records: RouteRecords,
): RoutePattern {
  const { host, path } = route
  const [literal = ''] = path.split(/\/[{*]/, 1)
  const prefixes = [...literal.matchAll(/[^/]+/g)].map((it) => literal.slice(0, it.index) + it[0])
  const ownedKeys = new Set(ownedRoutes(records).map(routeKey))
  const covering = [...prefixes.slice(0, PREFIX_DEPTH_MAX), '']
    .map((prefix) => ({ host, path: `${prefix}/*` }))
    .find((it) => !ownedKeys.has(routeKey(it)) && takeovers([route], others, [it]).next().done)
  return covering ?? route
}

/** Bounds the search, since each prefix is compared with all routes. Real paths are shallower. */
const PREFIX_DEPTH_MAX = 8

/**
 * Returns the routes whose requests a build may have: those of its approval, and those that the
 * stable revision has registered, around which another blueprint may have added a route since.
 */
function grantedRoutes(registrar: Registrar, records: TakeoverRecords): readonly RoutePattern[] {
  const record = records.blueprints.get(registrar.blueprint)?.record
  const version = versionOf(registrar, records)
  if (record === undefined || version === undefined) return []
  const approval = approvalOf(version, records)
  const approved = [...approval.blueprint.routes, ...approval.takeovers]
  const stable = stableRevisionOf(record)
  const running = stable.slices.flatMap((slice) => registeredBy(stable, slice.name, records) ?? [])
  // A token's revision that was stored without an approval may still move a route into its code.
  if (version.approvedRevision === undefined) return [...approved, ...stable.routes, ...running]
  return approvedRevisionOf(stable) === approval.revision ? [...approved, ...running] : approved
}

/**
 * Returns the takeovers for the approval of the desired version. A slice that is rolling out, and has
 * not registered its routes yet, has those of the stable revision.
 */
export function approvedTakeovers(
  record: BlueprintRecord,
  records: TakeoverRecords,
): readonly RoutePattern[] {
  const { desired } = record
  const stable = stableRevisionOf(record)
  const registered = desired.slices.flatMap(
    ({ name }) => registeredBy(desired, name, records) ?? registeredBy(stable, name, records) ?? [],
  )
  const taken = [...takeovers(registered, protectedRoutes(desired.name, records), desired.routes)]
  const all = [...approvalOf(desired, records).takeovers, ...taken.map(({ route }) => route)]
  const patterns = all.map(({ method, host, path }) => ({ method, host, path }))
  return [...new Map(patterns.map((route) => [routeKey(route), route])).values()]
}

/**
 * Returns why a token's `version` may not follow `record`, if one of its builds still runs with
 * takeovers of another approval. Such a build would keep them without registering them again.
 */
export function adoptedTakeoverViolation(
  version: Deployment,
  record: BlueprintRecord,
  records: TakeoverRecords,
): string | undefined {
  const { name: blueprint, slices, approvedRevision } = version
  if (approvedRevision === undefined) return undefined
  const adopted = slices.flatMap(({ name: slice, build }) => {
    const registered = records.routes.get(registrarKey({ blueprint, slice, build }))?.record
    return registered?.approvedRevision === approvedRevision ? [] : (registered?.routes ?? [])
  })
  if (adopted.length === 0) return undefined
  const declared = approvalOf(record.desired, records).blueprint.routes
  const granted = [...declared, ...approvedTakeovers(record, records)]
  const [taken] = takeovers(adopted, protectedRoutes(blueprint, records), granted)
  if (taken === undefined) return undefined
  return `the token cannot keep ${routeText(taken.route)}, which takes requests from ${describeOwned(taken.from)}: an administrator must apply this change`
}

/** Includes withdrawn takeovers, since a restarting instance registers its routes one by one. */
function registeredBy(
  { name: blueprint, slices }: Deployment,
  slice: string,
  records: RouteRecords,
) {
  const build = slices.find(({ name }) => name === slice)?.build
  if (build === undefined) return undefined
  const registered = records.routes.get(registrarKey({ blueprint, slice, build }))?.record
  return registered && [...registered.routes, ...(registered.withdrawn ?? [])]
}

function protectedRoutes(blueprint: string, records: RouteRecords): readonly OwnedRoute[] {
  return ownedRoutes(records).filter((it) => it.blueprint !== blueprint && isProtected(it))
}

/** Only the latest revision counts, since instances can register routes in each other's name. */
function isAppliedByAdministrator({ blueprint, build }: Registrar, records: RouteRecords): boolean {
  const record = records.blueprints.get(blueprint)?.record
  const latest = record?.canary?.version ?? record?.desired
  if (latest === undefined || latest.isByReleaseToken) return false
  return latest.slices.some((slice) => slice.build === build)
}

/** A `/*` without a host is a fallback. Protecting it would leave no route for anybody else. */
function isProtected({ host, path }: RoutePattern): boolean {
  return host !== undefined || path !== '/*'
}

/** Size limit of a build's record, which is a control state value of at most 64 KiB. */
const RECORD_BYTES_MAX = 63 * 1_024

/**
 * Returns the build's record with `routes`. It remembers those of `former` that could not be
 * registered anew, since an instance registers its routes one by one, and may do so late.
 */
export function routesRecordOf(
  registrar: Registrar,
  routes: readonly RegisteredRoute[],
  former: readonly RoutePattern[],
  records: RouteRecords,
): RoutesRecord {
  const keys = new Set(routes.map(routeKey))
  const existing = records.routes.get(registrarKey(registrar))?.record
  const missing = former.filter((route) => !keys.has(routeKey(route)))
  const candidates = new Set(existing?.held?.filter((key) => !keys.has(key)))
  for (const { route } of takeovers(missing, protectedRoutes(registrar.blueprint, records))) {
    candidates.add(routeKey(route))
  }
  let bytes = utf8(JSON.stringify(routes)).length
  const fits = (entry: string | RoutePattern) => {
    bytes += utf8(`${JSON.stringify(entry)},`).length
    return bytes <= RECORD_BYTES_MAX
  }
  const held = [...candidates].filter(fits)
  const withdrawn = [...(existing?.withdrawn ?? []), ...(existing?.routes ?? [])]
    .filter((route) => candidates.has(routeKey(route)))
    .map(({ method, host, path }) => ({ method, host, path }))
    .filter(fits)
  return held.length === 0 ? { routes } : { routes, held, withdrawn }
}
