import type { NodeId } from '../../base/ids.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'

type Status = ReturnType<ClusterAdmin['status']>

/**
 * The lowest voter that is up. Every voter would decide the same, and every write has its
 * preconditions, so two leaders at a time do no harm.
 */
export function leaderAmong(members: Status['members']): NodeId | undefined {
  return members.find(({ role, state }) => role === 'voter' && state !== 'down')?.id
}

/** Whether this node writes the platform's decisions. */
export function isLeader({ self, members, hasQuorum }: Status): boolean {
  return hasQuorum && leaderAmong(members) === self
}
