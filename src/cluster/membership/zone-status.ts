import { lacksMajority, type PartitionTable } from '../partition/index.ts'
import { quorum } from '../rabia/index.ts'
import type { MemberStatus, ZoneStatus } from './admin.ts'

/**
 * Returns what would happen if each zone failed now, in addition to the members that are down.
 * Returns undefined if no member has a zone.
 */
export function zoneStatuses(
  members: readonly Pick<MemberStatus, 'id' | 'role' | 'state' | 'zone'>[],
  table: PartitionTable,
): readonly ZoneStatus[] | undefined {
  const names = [...new Set(members.flatMap(({ zone }) => zone ?? []))].sort()
  if (names.length === 0) return undefined
  const voters = members.filter(({ role }) => role === 'voter').map(({ id }) => id)
  const running = members.filter(({ state }) => state !== 'down')
  return names.map((name) => {
    const survivors = running.filter(({ zone }) => zone !== name).map(({ id }) => id)
    const survivingVoters = voters.filter((id) => survivors.includes(id))
    return {
      name,
      isNeededForQuorum: survivingVoters.length < quorum(voters.length),
      dependentPartitions: table.rows.filter((row) => lacksMajority(row, survivors)).length,
    }
  })
}
