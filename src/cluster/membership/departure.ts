import type { NodeId } from '../../base/ids.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import { quorum } from '../rabia/index.ts'
import { votersOf } from './view.ts'

/**
 * Returns the voters that may still need messages from a node that has applied its own removal. The
 * node may stop when the list is empty. Its vote may be the last one missing for the slot of its
 * removal. Once a quorum of the remaining voters has applied that slot, they can pass it on to all
 * others.
 *
 * `committed` is the membership after that slot. `epochs` has the epoch at which each peer last
 * rejected this node.
 */
export function votersUnawareOfRemoval(
  committed: MembershipSnapshot,
  epochs: ReadonlyMap<NodeId, number>,
): readonly NodeId[] {
  const { epoch } = committed
  // A later epoch proves that a quorum of these voters has applied the removal.
  if ([...epochs.values()].some((peerEpoch) => peerEpoch > epoch)) return []
  const voters = votersOf(committed)
  const behind = voters.filter((id) => (epochs.get(id) ?? 0) < epoch)
  return voters.length - behind.length >= quorum(voters.length) ? [] : behind
}
