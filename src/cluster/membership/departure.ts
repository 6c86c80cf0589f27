import type { NodeId } from '../../base/ids.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import { quorum } from '../rabia/index.ts'
import { votersOf } from './view.ts'

/**
 * The voters that may still need an answer from a node that has applied its own removal; empty when
 * it may stop. Its vote may be the last one missing for the slot of its removal. Once n − f of the
 * voters that remain have applied that slot, they can pass it on to all others. `committed` are the
 * members after that slot; `epochs` has the epoch at which each node has last refused this one.
 */
export function unaware(
  committed: MembershipSnapshot,
  epochs: ReadonlyMap<NodeId, number>,
): readonly NodeId[] {
  const { epoch } = committed
  // A later epoch needed n − f of these voters.
  if ([...epochs.values()].some((later) => later > epoch)) return []
  const voters = votersOf(committed)
  const rest = voters.filter((id) => (epochs.get(id) ?? 0) < epoch)
  return voters.length - rest.length >= quorum(voters.length) ? [] : rest
}
