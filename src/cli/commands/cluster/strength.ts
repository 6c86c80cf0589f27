import type { ClusterStatus } from '../../../api-types/cluster.ts'

/** Why a cluster is not at full strength, in words; undefined when any node may be away for a moment. */
export function weakness(status: ClusterStatus): string | undefined {
  const { members, hasQuorum, partitions, self } = status
  if (members.length === 0) return `${self} does not know the members yet`
  if (!hasQuorum) return `${self} does not reach enough voters`
  const away = members.find(({ state }) => state !== 'up')
  if (away !== undefined) return memberWeakness(status, away.id)
  for (const { id } of members) {
    const reason = memberWeakness(status, id)
    if (reason !== undefined) return reason
  }
  if (partitions === undefined) return 'the partitions are not assigned to members yet'
  const { underReplicated, total, lost } = partitions
  if (lost !== undefined) return `${lost} of ${total} partitions are lost`
  return underReplicated === 0
    ? undefined
    : `${underReplicated} of ${total} partitions are under-replicated`
}

/** Why one member is not at full strength; undefined when it is. */
export function memberWeakness({ members, self }: ClusterStatus, id: string): string | undefined {
  const member = members.find((each) => each.id === id)
  if (member === undefined) return `${id} is no longer a member`
  const { state, isConnected, vitals, behindSlots, replicasBehind } = member
  if (state !== 'up') return `${id} is ${state}`
  if (!isConnected) return `${self} does not reach ${id}`
  if (vitals?.isReady !== true) return `${id} is not ready`
  if (behindSlots === undefined || behindSlots > BEHIND_SLOTS_MAX) {
    return `${id} has not applied all decisions of the others yet`
  }
  if (replicasBehind > 0) return `${id} is behind in ${replicasBehind} partitions`
  if (vitals.missingChunks > 0) return `${id} lacks ${vitals.missingChunks} chunks`
  return vitals.hasAllChunks
    ? undefined
    : `${id} is checking its chunks, or still has to send some to others`
}

/** Under constant writes to the control state, healthy nodes are a few slots behind. */
const BEHIND_SLOTS_MAX = 100
