import type { Instance } from '../../../api-types/blueprints.ts'

/**
 * Returns the instance state to display. A lost instance is `UNKNOWN`, because it may still be
 * running on its unresponsive node. Older nodes report no lifecycle.
 */
export function shownStateOf({ state, lifecycle }: Instance): string {
  return state === 'lost' ? 'UNKNOWN' : (lifecycle ?? state)
}

export function shownReasonOf({ state, node, reason }: Instance): string | undefined {
  return state === 'lost' ? `${node} is not responding; see aether cluster status` : reason
}
