/**
 * Decides when a membership change is advisable. Safety does not depend on these rules: each change
 * carries the epoch in which it was decided, and the log accepts at most one change per epoch.
 */

import { VOTERS_MAX } from '../../base/cluster-limits.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Member, MembershipChange, MembershipSnapshot } from '../control/index.ts'
import { FIRST_LEVEL, FLOOR_LEVEL, LEVEL } from '../feature.ts'
import { contains, type PartitionTable } from '../partition/index.ts'
import { majority, quorum } from '../rabia/index.ts'
import type { RemoveRefusal } from './admin.ts'
import type { MemberHealth } from './member-health.ts'
import { type Observations, reachable, votersOf } from './view.ts'

/**
 * Maximum lag for promotion. A learner this close is missing only slots in flight, so it will not
 * delay the other voters.
 */
const BEHIND_SLOTS_MAX = 16

/**
 * Returns the learner that this node should promote, if any. Every voter tries, because some voter
 * may not reach the learner or may have a full disk. Concurrent attempts carry the same epoch, so
 * only one succeeds.
 */
export function promotion(
  committed: MembershipSnapshot,
  observed: Observations,
): NodeId | undefined {
  const voters = votersOf(committed)
  if (!voters.includes(observed.self) || voters.length >= VOTERS_MAX) return undefined
  const appliedMin = (observed.applied.get(observed.self) ?? 0) - BEHIND_SLOTS_MAX
  const ready = committed.members.find(({ id, role }) => {
    if (role !== 'learner' || !observed.connected.has(id)) return false
    const applied = observed.applied.get(id)
    return applied !== undefined && applied >= appliedMin
  })
  return ready?.id
}

/**
 * Returns the change that records this member's incarnation or new address in the log, or undefined
 * if both are up to date.
 */
export function ownChange(
  member: Member | undefined,
  own: Pick<Member, 'address'> & { readonly incarnation: string },
): MembershipChange | undefined {
  if (member === undefined) return undefined
  const { id: node } = member
  const { incarnation, address } = own
  if (member.incarnation === undefined) return { kind: 'bind', node, incarnation }
  return member.address === address ? undefined : { kind: 'move', node, incarnation, address }
}

/**
 * Returns the feature level that all members have reached. A member that is not up counts as
 * `FIRST_LEVEL`, because it may return with an older release, unless it is in `absentFounders`.
 */
export function commonLevel(
  health: readonly MemberHealth[],
  founders: readonly NodeId[] = [],
): number {
  const levels = health.map(({ id, state, vitals }) => {
    if (founders.includes(id)) return FLOOR_LEVEL
    return state === 'up' ? vitals?.level : undefined
  })
  return Math.min(LEVEL, ...levels.map((level) => level ?? FIRST_LEVEL))
}

/**
 * Returns the founders that the cluster was formed without. They have no data that an old release
 * could have written, so they count as `FLOOR_LEVEL`, and the cluster serves without them.
 */
export function absentFounders(
  committed: MembershipSnapshot,
  health: readonly MemberHealth[],
): NodeId[] {
  const isDown = (id: NodeId) => health.some((it) => it.id === id && it.state === 'down')
  return committed.members.flatMap(({ id, incarnation }) =>
    incarnation === undefined && isDown(id) ? id : [],
  )
}

/** Returns the reason why the member `id` cannot be removed now, if any. */
export function removalRefusal(
  committed: MembershipSnapshot,
  observed: Observations,
  id: NodeId,
): RemoveRefusal | undefined {
  const member = committed.members.find((each) => each.id === id)
  if (member === undefined) {
    return { kind: 'not-a-member', members: committed.members.map((each) => each.id) }
  }
  if (member.role === 'learner') return undefined
  const remaining = votersOf(committed).filter((voter) => voter !== id)
  if (remaining.length === 0) return { kind: 'last-voter' }
  // A tunnel does not count, because the removed member may be its relay.
  const live = reachable(remaining, observed).filter((voter) => !observed.isTunnelled?.(voter))
  if (live.length >= quorum(remaining.length)) return undefined
  return { kind: 'would-lose-quorum', reachable: live }
}

/**
 * Returns the number of partitions with a replica on `id` that would be left without a majority of
 * up and complete replicas if `id` were removed. These partitions could neither serve nor be
 * rebuilt.
 */
export function endangeredPartitions(
  table: PartitionTable | undefined,
  health: readonly MemberHealth[],
  id: NodeId,
): number {
  const others = health.filter((member) => member.id !== id && member.state === 'up')
  const endangered = table?.rows.filter(({ replicas }, partition) => {
    const complete = others
      .filter((other) => replicas.includes(other.id))
      .filter((other) => !contains(other.progress?.behind ?? '', partition))
    return replicas.includes(id) && complete.length < majority(replicas.length)
  })
  return endangered?.length ?? 0
}

/** Describes the voters that this node is missing for a quorum; undefined if it has a quorum. */
export function missingQuorum(
  committed: MembershipSnapshot,
  observed: Pick<Observations, 'self' | 'connected'>,
): MissingQuorum | undefined {
  const voters = votersOf(committed)
  const live = reachable(voters, observed)
  const needed = quorum(voters.length)
  if (voters.length > 0 && live.length >= needed) return undefined
  const absent = voters.filter((voter) => !live.includes(voter))
  return { voters: voters.length, reached: live.length, needed, absent }
}

export type MissingQuorum = {
  readonly voters: number
  readonly reached: number
  readonly needed: number
  readonly absent: readonly NodeId[]
}
