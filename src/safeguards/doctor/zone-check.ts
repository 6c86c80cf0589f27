/** Checks that a cluster in three or more zones survives the loss of each. */
import type { ClusterStatus } from '../../api-types/cluster.ts'
import { describeWeakness } from '../../api-types/cluster-strength.ts'
import { VOTERS_MAX } from '../../base/cluster-limits.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Facts } from './facts.ts'
import { type Finding, notChecked, orGood, warning } from './finding.ts'
import { describeLoss } from './zones.ts'

/** With fewer zones, one of them always has at least half of the votes. */
const ZONES_MIN = 3

type Member = Pick<ClusterStatus['members'][number], 'id' | 'role' | 'zone'>

type VoteStep =
  { readonly kind: 'add'; readonly zone: string } | { readonly kind: 'drain'; readonly id: string }

export function checkZones({ cluster }: Facts): Finding[] {
  if (!cluster.ok) return []
  const { zones = [], members, hasQuorum, partitions } = cluster.value
  if (zones.length < ZONES_MIN) return []
  if (!hasQuorum) return [notChecked('zones cannot be checked without a quorum', STATUS_COMMAND)]
  const isSettled = describeWeakness(cluster.value) === undefined && partitions?.moves === undefined
  const findings = zones.flatMap((zone) => {
    if (!zone.isNeededForQuorum && zone.dependentPartitions === 0) return []
    const summary = `zone ${zone.name}: ${describeLoss(zone)}`
    const steps = zone.name === findDominantZone(members) ? planVotes(members) : []
    if (steps.length > 0) return warning(summary, describeSteps(steps))
    return warning(summary, isSettled ? MAKE_ROOM : LET_SETTLE)
  })
  return orGood(findings, 'the cluster survives the loss of any one zone')
}

const STATUS_COMMAND = 'aether cluster status'
const LET_SETTLE = `check again when all nodes are up and no data is moving: ${STATUS_COMMAND}`
const MAKE_ROOM = `keep three or five replicas, and add nodes or disk space to the other zones: ${STATUS_COMMAND}`

/**
 * Returns the steps after which no zone has half of the votes. No command moves a vote, but a
 * drained voter's goes to the first learner. `members` are sorted by id, and are in at least three
 * zones.
 */
export function planVotes(members: readonly Member[]): VoteStep[] {
  const zones = [...new Set(members.flatMap(({ zone }) => zone ?? []))]
  const voters = members.filter(({ role }) => role === 'voter')
  const learners = members.filter(({ role }) => role === 'learner')
  const steps: VoteStep[] = []
  for (;;) {
    for (const learner of learners.splice(0, VOTERS_MAX - voters.length)) {
      voters.push({ ...learner, role: 'voter' })
    }
    const dominant = findDominantZone(voters)
    if (dominant === undefined) return steps
    if (learners.length === 0) {
      const zone = zones.reduce((a, b) => (votesOf(voters, b) < votesOf(voters, a) ? b : a))
      steps.push({ kind: 'add', zone })
      learners.push({ id: 'new', role: 'learner', zone })
    } else {
      const drained = voters.splice(
        voters.findLastIndex(({ zone }) => zone === dominant),
        1,
      )
      for (const { id } of drained) steps.push({ kind: 'drain', id })
    }
  }
}

/** Returns a zone without which the voters have no majority. */
function findDominantZone(members: readonly Member[]): string | undefined {
  const voters = members.filter(({ role }) => role === 'voter')
  return voters.find(({ zone }) => zone !== undefined && 2 * votesOf(voters, zone) >= voters.length)
    ?.zone
}

function votesOf(voters: readonly Member[], zone: string): number {
  return voters.filter((voter) => voter.zone === zone).length
}

function describeSteps(steps: readonly VoteStep[]): string {
  const texts = steps.map((step) =>
    step.kind === 'add'
      ? `add a node that joins with --zone ${shellWord(step.zone)}: aether cluster invite`
      : `pass a vote on: aether cluster drain ${shellWord(step.id)}`,
  )
  const text = texts.join('. When that has finished, ')
  if (steps.every(({ kind }) => kind === 'add')) return text
  return `${text}. Afterwards, a drained node can join again with an empty data directory`
}
