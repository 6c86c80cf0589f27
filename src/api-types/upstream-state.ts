import type { UpstreamSummary } from './repositories.ts'

export type ShownState = UpstreamSummary['state'] | 'failing' | 'not asked' | 'nothing found'

/**
 * The state of an upstream for people, which is `ok` only if its answers have shown that. The API's
 * `state` cannot get more values, since older clients and nodes would refuse them.
 */
export function shownState({ state, isFailing, requests, stored }: UpstreamSummary): ShownState {
  if (state !== 'ok') return state
  if (isFailing) return 'failing'
  if (Object.values(requests).every((count) => count === 0)) return 'not asked'
  return requests['taken'] || requests['unchanged'] || stored.files > 0 ? 'ok' : 'nothing found'
}
