import type { NodeId } from '../../base/ids.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'

type Status = ReturnType<ClusterAdmin['status']>

/**
 * Returns the leader: the voter with the lowest id that is not down. Two nodes may briefly both act
 * as the leader. Their writes have preconditions, so a write based on outdated records fails.
 */
export function leaderAmong(members: Status['members']): NodeId | undefined {
  return members.find(({ role, state }) => role === 'voter' && state !== 'down')?.id
}

/** Reports whether this node is the leader, and has a quorum to write the platform's decisions. */
export function isLeader({ self, members, hasQuorum }: Status): boolean {
  return hasQuorum && leaderAmong(members) === self
}
