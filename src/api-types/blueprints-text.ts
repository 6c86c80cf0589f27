import type { BlueprintStatus } from './blueprints.ts'

/** Returns the state to show. The API's `state` has no `paused`, as scripts wait for `healthy`. */
export function shownState({ state, isPaused }: Pick<BlueprintStatus, 'state' | 'isPaused'>) {
  return isPaused ? 'paused' : state
}
