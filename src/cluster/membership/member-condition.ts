import type { NodeId } from '../../base/ids.ts'
import type { MemberCondition, MemberConditions, Progress } from '../partition/index.ts'
import type { MemberHealth } from './member-health.ts'

export function conditionsOf(health: readonly MemberHealth[]): MemberConditions {
  return new Map(health.map((each) => [each.id, conditionOf(each)]))
}

/** Returns the catch-up progress of each member that has reported it. */
export function progressOf(health: readonly MemberHealth[]): ReadonlyMap<NodeId, Progress> {
  return new Map(health.flatMap(({ id, progress }) => (progress ? [[id, progress]] : [])))
}

export function conditionOf({
  state,
  isSteady,
  isDiskSlow,
  vitals,
}: MemberHealth): MemberCondition {
  if (state === 'down' || state === 'leaving') return state
  if (vitals?.isFull) return 'full'
  if (isDiskSlow) return 'slow'
  return isSteady ? 'steady' : 'present'
}
