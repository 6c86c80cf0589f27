import type { BlueprintStatus, SliceSummary } from './blueprints.ts'

/** Returns the state to show. The API's `state` has no `paused`, as scripts wait for `healthy`. */
export function shownState({ state, isPaused }: Pick<BlueprintStatus, 'state' | 'isPaused'>) {
  return isPaused ? 'paused' : state
}

type Counts = Pick<SliceSummary, 'healthy' | 'wanted' | 'outdated'>

/** Formats the healthy instances of slices. A rollout also runs those of another revision. */
export function showHealthy(...slices: readonly Counts[]): string {
  const sumOf = (field: keyof Counts) => slices.reduce((sum, it) => sum + (it[field] ?? 0), 0)
  const [wanted, outdated] = [sumOf('wanted'), sumOf('outdated')]
  const healthy = sumOf('healthy') - outdated
  const parts = [`${Math.min(healthy, wanted)} of ${wanted}`]
  if (healthy > wanted) parts.push(`${healthy - wanted} extra`)
  if (outdated > 0) parts.push(`${outdated} of another revision`)
  return parts.join(', and ')
}
