/**
 * Decides when a change of the members is sensible. None of this is needed for safety: each change
 * names the epoch it was decided in, and the log takes at most one of those that name the same.
 */
import type { NodeId } from '../../base/ids.ts'
import {
  type Member,
  type MembershipChange,
  type MembershipSnapshot,
  VOTERS_MAX,
} from '../control/index.ts'
import { FIRST_LEVEL, LEVEL } from '../feature.ts'
import { contains, type PartitionTable } from '../partition/index.ts'
import { majority, quorum } from '../rabia/index.ts'
import type { RemoveRefusal } from './admin.ts'
import type { MemberHealth } from './member-health.ts'
import { type Observations, reachable, votersOf } from './view.ts'

/** A learner this close lacks only slots in flight, so as a voter it does not delay the others. */
const BEHIND_SLOTS_MAX = 16

/**
 * The learner that this node promotes now, if any. Every voter tries, since one of them may not
 * hear the learner or have a full disk. Simultaneous attempts name the same epoch, and one of them
 * wins.
 */
export function promotion(
  committed: MembershipSnapshot,
  observed: Observations,
): NodeId | undefined {
  const voters = votersOf(committed)
  if (!voters.includes(observed.self) || voters.length >= VOTERS_MAX) return undefined
  const near = (observed.applied.get(observed.self) ?? 0) - BEHIND_SLOTS_MAX
  const ready = committed.members.find(({ id, role }) => {
    if (role !== 'learner' || !observed.connected.has(id)) return false
    const applied = observed.applied.get(id)
    return applied !== undefined && applied >= near
  })
  return ready?.id
}

/**
 * The change with which a member still has to record its disk or its address in the log, if any.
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
 * The level that all programs have reached. Silent nodes count too, since they may come back with
 * an older program.
 */
export function commonLevel(health: readonly MemberHealth[]): number {
  const levels = health.map(({ state, vitals }) => (state === 'up' ? vitals?.level : undefined))
  return Math.min(LEVEL, ...levels.map((level) => level ?? FIRST_LEVEL))
}

/** Why `id` may not be removed now. */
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
  const live = reachable(remaining, observed)
  if (live.length >= quorum(remaining.length)) return undefined
  return { kind: 'would-lose-quorum', reachable: live }
}

/**
 * How many partitions `id` would leave without a majority of replicas that are up and complete.
 * They could neither serve nor be rebuilt.
 */
export function endangeredPartitions(
  table: PartitionTable | undefined,
  health: readonly MemberHealth[],
  id: NodeId,
): number {
  const others = health.filter((member) => member.id !== id && member.state === 'up')
  const endangered = table?.rows.filter(({ replicas }, partition) => {
    const good = others.filter(
      (other) => replicas.includes(other.id) && !contains(other.progress?.behind ?? '', partition),
    )
    return replicas.includes(id) && good.length < majority(replicas.length)
  })
  return endangered?.length ?? 0
}

/** The voters that this node lacks for a quorum; undefined when it has one. */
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
