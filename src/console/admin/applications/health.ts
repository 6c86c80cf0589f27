import type { BlueprintStatus, SliceSummary } from '../../../api-types/blueprints.ts'

/** Returns an application's state. The node calls one that wants no instances healthy. */
export function shownState({ state, slices }: Pick<BlueprintStatus, 'state' | 'slices'>): string {
  const isPaused = slices.length > 0 && slices.every((it) => it.wanted === 0 && !it.autoscaling)
  return state === 'healthy' && isPaused ? 'paused' : state
}

/** Formats the count of healthy instances. A rollout runs more than are wanted. */
export function showHealthy({ healthy, wanted }: Pick<SliceSummary, 'healthy' | 'wanted'>): string {
  return healthy > wanted
    ? `${wanted} of ${wanted}, and ${healthy - wanted} extra`
    : `${healthy} of ${wanted}`
}
