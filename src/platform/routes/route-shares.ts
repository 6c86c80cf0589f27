import type { Route, Target } from '../../slice/route-table/index.ts'
import { canarySlices } from '../deployments/canary.ts'
import type { BlueprintRecord } from '../state/records.ts'

/**
 * Splits a route's targets between the stable version and the canary. If only one of them has
 * targets, it gets all requests.
 */
export function sharesOf(
  candidates: readonly { readonly build: string; readonly target: Target }[],
  record: BlueprintRecord | undefined,
): Pick<Route, 'targets' | 'canary'> {
  const canaryBuilds = new Set(canarySlices(record).map(({ build }) => build))
  const targetsOf = (isCanary: boolean) =>
    candidates.flatMap(({ build, target }) => (canaryBuilds.has(build) === isCanary ? target : []))
  const [targets, canaryTargets] = [targetsOf(false), targetsOf(true)]
  const { percent = 0 } = record?.canary ?? {}
  if (targets.length === 0) return { targets: canaryTargets }
  return canaryTargets.length === 0
    ? { targets }
    : { targets, canary: { percent, targets: canaryTargets } }
}
