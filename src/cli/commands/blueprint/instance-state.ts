import type { Instance } from '../../../api-types/blueprints.ts'

/** An instance may well run on a node that does not answer. An older node reports no lifecycle. */
export function shownStateOf({ state, lifecycle }: Instance): string {
  return state === 'lost' ? 'UNKNOWN' : (lifecycle ?? state)
}

export function shownReasonOf({ state, node, reason }: Instance): string | undefined {
  return state === 'lost' ? `${node} is not responding; see aether cluster status` : reason
}
