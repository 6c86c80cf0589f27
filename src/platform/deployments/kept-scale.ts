/** Carries the instance counts that `scale` has set over to the version that a rollback restores. */
import { showCount } from '../../base/text.ts'
import type { DeployedSlice, Deployment } from '../state/records.ts'
import { successorOf } from '../state/revisions.ts'
import { withInstances } from './operations.ts'

type Scaling = { readonly slices: readonly DeployedSlice[]; readonly notes: readonly string[] }

/**
 * Returns the slices of `past` with the scaled counts of `current`, and a note on each such count.
 * `capacityProblem` says why the cluster cannot run some slices.
 */
export function keepScale(
  past: Deployment,
  current: Deployment,
  capacityProblem: (slices: readonly DeployedSlice[]) => string | undefined,
): Scaling {
  // An earlier rollback's entry in the history has the count that was scaled at that time.
  let slices = past.slices.map((it) => ({ ...it, instances: (it.applied ?? it).instances }))
  const notes: string[] = []
  for (const { name, instances, applied } of current.slices) {
    if (applied === undefined || applied.instances === instances) continue
    const successor = successorOf(name, current, past)
    const slice = slices.find((it) => it.name === successor)
    if (slice === undefined) continue
    const scaled = slices.map((it) => (it === slice ? withInstances(slice, instances) : it))
    const obstacle =
      scaleObstacle(slice, instances) ??
      (instances > slice.instances ? capacityProblem(scaled) : undefined)
    const count = `the ${showCount(instances, 'instance')} that it was scaled to`
    if (obstacle !== undefined) {
      notes.push(`${slice.name} does not keep ${count}: ${obstacle}`)
      continue
    }
    slices = scaled
    notes.push(instances === 0 ? `${slice.name} stays paused` : `${slice.name} keeps ${count}`)
  }
  return { slices, notes }
}

function scaleObstacle(slice: DeployedSlice, instances: number): string | undefined {
  if (slice.autoscaling !== undefined) return 'the restored slice is autoscaled'
  return slice.isSingleton && instances > 1 ? 'the restored slice is a singleton' : undefined
}
