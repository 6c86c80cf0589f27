/** What a node says while its cluster is below `FLOOR_LEVEL`, where it serves nothing. */
import { AetherError } from '../../base/fault.ts'
import { PREVIOUS_RELEASE, STOP_ALL_NODES } from '../../base/previous-release.ts'
import { shellWord } from '../../base/shell-word.ts'
import { FLOOR_LEVEL } from '../feature.ts'
import type { MemberHealth } from './member-health.ts'

/** Explains what the level waits for: it rises only while every member is up. */
export function explainBarrier(health: readonly MemberHealth[]): string {
  const absent = health.filter(({ state }) => state !== 'up').map(({ id }) => id)
  if (absent.length === 0) return "the cluster is enabling this version's features"
  const removals = absent.map((id) => `aether cluster remove ${shellWord(id)}`).join(' and ')
  return `the start is waiting for ${absent.join(', ')}: every member must run ${PREVIOUS_RELEASE} or later once, before the cluster serves. Start each with this version. Only if one is permanently lost, run ${removals}`
}

/** Returns the error with which this node stops if it has heard from a member that is too old. */
export function tooOldMemberError(health: readonly MemberHealth[]): AetherError | undefined {
  const member = health.find(({ vitals }) => vitals !== undefined && vitals.level < FLOOR_LEVEL)
  if (member === undefined) return undefined
  return new AetherError(
    'member-too-old',
    `${member.id} runs ${member.vitals?.version ?? 'an old release'}, and this version works only with nodes of ${PREVIOUS_RELEASE} or later`,
    `${STOP_ALL_NODES} Until then, this node can run its previous version again.`,
  )
}
