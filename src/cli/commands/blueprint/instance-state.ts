import type { Instance } from '../../../api-types/blueprints.ts'

/**
 * Returns the instance state to display. A lost instance is `UNKNOWN`, because it may still be
 * running on its unresponsive node.
 */
export function shownStateOf({ state, lifecycle }: Instance): string {
  return state === 'lost' ? 'UNKNOWN' : lifecycle
}

export function shownReasonOf({ state, node, reason }: Instance): string | undefined {
  return state === 'lost' ? `${node} is not responding; see aether cluster status` : reason
}
