import type { UpstreamSummary } from './repositories.ts'

export type ShownState = UpstreamSummary['state'] | 'not asked' | 'nothing found'

/**
 * Returns the upstream state to display, which is `ok` only if responses have confirmed it. The
 * previous release reports a failing upstream as `ok`.
 */
export function shownState({ state, isFailing, requests, stored }: UpstreamSummary): ShownState {
  if (state !== 'ok') return state
  if (isFailing) return 'failing'
  if (Object.values(requests).every((count) => count === 0)) return 'not asked'
  const { taken = 0, unchanged = 0 } = requests
  const hasSuppliedFiles = taken > 0 || unchanged > 0 || stored.files > 0
  return hasSuppliedFiles ? 'ok' : 'nothing found'
}
