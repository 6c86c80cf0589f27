/** Decides when a registered route may take requests from another blueprint. */
import { utf8 } from '../../base/bytes.ts'
import { type RegisteredRoute, type RoutePattern, routeKey, routeText } from '../blueprint/index.ts'
import type { RoutesRecord } from '../state/records.ts'
import { type OwnedRoute, ownedRoutes, type RouteRecords } from './owned-routes.ts'
import { takeovers } from './takeovers.ts'

/** The build that registers routes. All its instances have the same routes. */
export type Registrar = {
  readonly blueprint: string
  readonly slice: string
  readonly build: string
}

/** Returns the build's key in `Records.routes`. */
export function registrarKey({ blueprint, slice, build }: Registrar): string {
  return `${blueprint}/${slice}/${build}`
}

/** Returns why the build may not register `routes`, or undefined if it may. */
export function takeoverViolation(
  registrar: Registrar,
  routes: readonly RoutePattern[],
  records: RouteRecords,
): string | undefined {
  if (isAppliedByAdministrator(registrar, records)) return undefined
  const existing = new Set(records.routes.get(registrarKey(registrar))?.record.held)
  for (const [key, { record }] of records.routes) {
    if (!key.startsWith(`${registrar.blueprint}/`)) continue
    for (const route of record.routes) existing.add(routeKey(route))
  }
  const added = routes.filter((route) => !existing.has(routeKey(route)))
  const { own, others } = splitByOwner(registrar.blueprint, records)
  const [taken] = takeovers(added, others.filter(isProtected), own)
  if (taken === undefined) return undefined
  return `${routeText(taken.route)} would take requests from ${describe(taken.from)}: choose another route, or ask an administrator to apply this version`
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
  const withdrawn = former.filter((route) => !keys.has(routeKey(route)))
  const { others } = splitByOwner(registrar.blueprint, records)
  const candidates = new Set(records.routes.get(registrarKey(registrar))?.record.held)
  for (const { route } of takeovers(withdrawn, others.filter(isProtected))) {
    candidates.add(routeKey(route))
  }
  const held: string[] = []
  let bytes = utf8(JSON.stringify(routes)).length
  for (const key of candidates) {
    if (keys.has(key)) continue
    bytes += utf8(`${JSON.stringify(key)},`).length
    if (bytes <= RECORD_BYTES_MAX) held.push(key)
  }
  return held.length === 0 ? { routes } : { routes, held }
}

/** Warnings by blueprint for each snapshot, since a waiting command polls the status. */
const knownWarnings = new WeakMap<RouteRecords, Map<string, readonly string[]>>()

/** Returns a warning for each route that loses requests to the blueprint's registered routes. */
export function takeoverWarnings(blueprint: string, records: RouteRecords): readonly string[] {
  const known = knownWarnings.get(records) ?? new Map<string, readonly string[]>()
  const warnings = known.get(blueprint) ?? findWarnings(blueprint, records)
  knownWarnings.set(records, known.set(blueprint, warnings))
  return warnings
}

function findWarnings(blueprint: string, records: RouteRecords): readonly string[] {
  const { own, others } = splitByOwner(blueprint, records)
  const registered = own.filter(({ source, isWanted }) => source === 'registered' && isWanted)
  const declared = own.filter(({ source }) => source === 'blueprint')
  const byLoser = Map.groupBy(takeovers(registered, others, declared), ({ from }) => describe(from))
  return [...byLoser].map(([loser, taken]) => {
    const [first, ...more] = taken.map(({ route }) => routeText(route))
    const subject = more.length === 0 ? `${first} takes` : `${first} and ${more.length} more take`
    return `${subject} requests from ${loser}`
  })
}

function splitByOwner(blueprint: string, records: RouteRecords) {
  const owned = ownedRoutes(records)
  return {
    own: owned.filter((route) => route.blueprint === blueprint),
    others: owned.filter((route) => route.blueprint !== blueprint),
  }
}

function describe(route: OwnedRoute): string {
  return `${routeText(route)} of the blueprint "${route.blueprint}"`
}
