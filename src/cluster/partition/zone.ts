import type { NodeId } from '../../base/ids.ts'
import { quorum } from '../rabia/index.ts'
import type { Candidate } from './placement.ts'

/** Returns the control key where a node publishes its zone. An empty value means no zone. */
export function zoneKey(node: NodeId): string {
  return `cluster/zones/${node}`
}

/** Marks the members of each zone without which the other voters still form a quorum. */
export function markMinorityZones(
  members: readonly Candidate[],
  voters: readonly NodeId[],
): Candidate[] {
  const voting = members.filter(({ id }) => voters.includes(id))
  return members.map((member) => {
    if (member.zone === undefined) return member
    const elsewhere = voting.filter(({ zone }) => zone !== member.zone)
    return { ...member, isInMinorityZone: elsewhere.length >= quorum(voters.length) }
  })
}
