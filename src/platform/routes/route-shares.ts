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
  const stableTargets: Target[] = []
  const canaryTargets: Target[] = []
  for (const { build, target } of candidates) {
    if (canaryBuilds.has(build)) canaryTargets.push(target)
    else stableTargets.push(target)
  }
  if (stableTargets.length === 0) return { targets: canaryTargets }
  if (canaryTargets.length === 0) return { targets: stableTargets }
  const percent = record?.canary?.percent ?? 0
  return { targets: stableTargets, canary: { percent, targets: canaryTargets } }
}
