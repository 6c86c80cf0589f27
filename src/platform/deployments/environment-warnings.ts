import { DEFAULT_ENVIRONMENT } from '../blueprint/index.ts'
import { ownersOf } from '../calls/name-ranks.ts'
import { describeRouteConflict, ownedRoutes, type RouteRecords } from '../routes/owned-routes.ts'
import { describeCutOffRoutes } from '../routes/route-hosts.ts'
import { type Deployment, type Records, sliceOf } from '../state/records.ts'

/**
 * Returns warnings about a revision's conflicts with other blueprints over call names, hosts or
 * registered routes.
 */
export function environmentWarnings(next: Deployment, records: Records): readonly string[] {
  return [
    ...moveWarnings(next, records),
    ...nameWarnings(next, records),
    ...routeWarnings(next, records),
    ...hostWarnings(next, records),
  ]
}

function hostWarnings(desired: Deployment, records: Records): string[] {
  const record = { desired, state: 'changing' as const }
  const blueprints = new Map(records.blueprints).set(desired.name, { record, revision: 0 })
  const known = new Set(describeCutOffRoutes(records))
  return describeCutOffRoutes({ ...records, blueprints }).filter((it) => !known.has(it))
}

function moveWarnings({ name, environment }: Deployment, { blueprints }: RouteRecords): string[] {
  const current = blueprints.get(name)?.record.desired
  if (current === undefined || current.environment === environment) return []
  const from = current.environment ?? DEFAULT_ENVIRONMENT
  return [
    `${name} moves from the environment ${from} to ${environment ?? DEFAULT_ENVIRONMENT}: calls between ${name} and the blueprints in ${from} will fail. To keep those calls working, use the full name <blueprint>/<slice>`,
  ]
}

function nameWarnings(next: Deployment, { blueprints }: RouteRecords): string[] {
  return next.slices.flatMap(({ name }) => {
    const owners = ownersOf(name, next.environment, blueprints)
    const other = owners.find((owner) => owner !== next.name)
    if (other === undefined) return []
    const effect = owners.length > 1 ? 'fail' : `still go to ${other}/${name}`
    return `the blueprint ${other} also has a slice ${name} in the same environment. Calls from other blueprints to "${name}" ${effect}. To call your slice, use the full name ${next.name}/${name}. To avoid the conflict, change the "environment" setting in [blueprint]`
  })
}

/** Predicts a conflict from the routes that the same jar has registered in another blueprint. */
function routeWarnings(next: Deployment, records: RouteRecords): string[] {
  const competing = ownedRoutes(records).filter(
    (it) => it.source === 'registered' && it.blueprint !== next.name && it.host === next.routeHost,
  )
  return next.slices.flatMap(({ name, jar }) => {
    const conflict = competing.find(({ blueprint, builds = [] }) => {
      const record = records.blueprints.get(blueprint)?.record
      return builds.some((build) => sliceOf(record, build)?.jar.digest === jar.digest)
    })
    if (conflict === undefined) return []
    return `${describeRouteConflict(conflict)}, which runs the same jar. ${name} will not start if it registers that route too. To avoid this, set another route_host in [blueprint]`
  })
}
