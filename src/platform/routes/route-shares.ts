import type { Route, Target } from '../../slice/route-table/index.ts'
import { canarySlices } from '../deployments/canary.ts'
import type { BlueprintRecord } from '../state/records.ts'

/**
 * Splits the targets of a route between the version and its canary. One of them alone gets all
 * requests.
 */
export function sharesOf(
  given: readonly { readonly build: string; readonly target: Target }[],
  record: BlueprintRecord | undefined,
): Pick<Route, 'targets' | 'canary'> {
  const tried = new Set(canarySlices(record).map(({ build }) => build))
  const targetsOf = (isCanary: boolean) =>
    given.flatMap(({ build, target }) => (tried.has(build) === isCanary ? target : []))
  const [targets, others] = [targetsOf(false), targetsOf(true)]
  const { percent = 0 } = record?.canary ?? {}
  if (targets.length === 0) return { targets: others }
  return others.length === 0 ? { targets } : { targets, canary: { percent, targets: others } }
}
