import { VOTERS_MAX } from '../base/cluster-limits.ts'
import { showCount } from '../base/text.ts'
import type { ClusterStatus } from './cluster.ts'
import type { Link } from './links.ts'
import { describeConflicts } from './member-causes.ts'

type Member = ClusterStatus['members'][number]

/**
 * Allowed lag in log slots. Under constant control state writes, healthy nodes are a few slots
 * behind.
 */
const BEHIND_SLOTS_MAX = 100

/** The degradations that a caller accepts when it checks readiness. */
export type Tolerance = {
  /** Reports whether it is accepted that the member is still checking or fetching chunks. */
  readonly allowsMissingChunks: (member: Member) => boolean
  /** The accepted number of under-replicated partitions. */
  readonly underReplicated: number
  /** Whether under-replicated chunks are accepted. */
  readonly allowsUnderReplicatedChunks: boolean
  /** Reports whether a service outage on a node is accepted. */
  readonly outage: (outage: ServiceOutage) => boolean
  /** Reports whether a failing link is accepted. */
  readonly link: (link: Link) => boolean
}

type ServiceOutage = NonNullable<ClusterStatus['serviceOutages']>[number]

const NO_TOLERANCE: Tolerance = {
  allowsMissingChunks: () => false,
  underReplicated: 0,
  allowsUnderReplicatedChunks: false,
  outage: () => false,
  link: () => false,
}

/** Returns text such as `caching is unavailable on n2: it keeps failing (ended with code 1)`. */
export function describeOutage({ service, node, reason }: ServiceOutage): string {
  return `${service} is unavailable on ${node}: ${reason}`
}

/** Returns text such as `, counted 40 s ago`, or '' if the age of the chunk count is unknown. */
export function describeCountAge({ copies }: ClusterStatus): string {
  const ageMs = copies?.chunksAgeMs
  return ageMs === undefined ? '' : `, counted ${Math.round(ageMs / 1_000)} s ago`
}

/**
 * Returns why the cluster is not at full strength, or undefined if all data is fully replicated and
 * readable, all services are available, and no member is waiting to become a voter.
 */
export function describeWeakness(status: ClusterStatus): string | undefined {
  const reason = describeUnreadiness(status, NO_TOLERANCE)
  if (reason !== undefined) return reason
  const { copies, members, partitions } = status
  if (copies?.damagedRecords)
    return `${showCount(copies.damagedRecords, 'record is', 'records are')} damaged`
  const cutOff = members.find(({ vitals }) => vitals?.isStoreUnreadable)
  if (cutOff !== undefined)
    return `reads from the object store fail on ${cutOff.id}; see: aether storage`
  const learner = findLearnerToPromote(members)
  if (learner !== undefined) return `${learner.id} is not a voter yet`
  // Until chunk copies are counted, only a node that holds every partition can detect missing
  // chunks.
  const holdsOnlySomePartitions = ({ replicas }: Member) =>
    replicas > 0 && replicas < (partitions?.total ?? 0)
  if (copies?.isCounted || !members.some(holdsOnlySomePartitions)) return undefined
  return 'chunk copies have not been counted yet'
}

/**
 * Returns a learner that is yet to be promoted. Until then, the quorum tolerates fewer failures
 * than the member count suggests.
 */
function findLearnerToPromote(members: readonly Member[]): Member | undefined {
  const voters = members.filter(({ role }) => role === 'voter')
  if (voters.length >= VOTERS_MAX) return undefined
  return members.find(({ role, isDraining }) => role === 'learner' && !isDraining)
}

/**
 * Returns why it is unsafe to stop a node now, or undefined if any node may be stopped.
 * Degradations that `tolerance` accepts are ignored.
 */
export function describeUnreadiness(
  status: ClusterStatus,
  tolerance: Tolerance,
): string | undefined {
  const { members, hasQuorum, self } = status
  if (members.length === 0) return `${self} does not have the member list yet`
  const stalled = members.find(({ isDiskStalled }) => isDiskStalled)
  if (stalled !== undefined) return `the disk of ${stalled.id} has stalled`
  const [conflict] = describeConflicts(status)
  if (conflict !== undefined) return conflict
  if (!hasQuorum) return `${self} cannot reach enough voters`
  if (status.barrier !== undefined) return status.barrier
  const unavailable = describeUnavailable(status)
  if (unavailable !== undefined) return unavailable
  const notUp = members.find(({ state }) => state !== 'up')
  if (notUp !== undefined) return `${notUp.id} is ${notUp.state}`
  // Report a failing link before lagging members, because it causes the lag.
  const failing = status.links?.find((link) => link.state === 'failing' && !tolerance.link(link))
  if (failing !== undefined) return describeFailingLink(failing)
  for (const { id } of members) {
    const reason = describeMemberUnreadiness(status, id, tolerance)
    if (reason !== undefined) return reason
  }
  const underReplication = describeUnderReplication(status, tolerance)
  if (underReplication !== undefined) return underReplication
  const outage = status.serviceOutages?.find((each) => !tolerance.outage(each))
  return outage && describeOutage(outage)
}

function describeUnderReplication(status: ClusterStatus, tolerance: Tolerance): string | undefined {
  const { partitions, copies } = status
  if (partitions === undefined) return 'the partitions are not assigned to members yet'
  const { underReplicated, total } = partitions
  if (underReplicated > tolerance.underReplicated) {
    return `${underReplicated} of ${total} partitions are under-replicated`
  }
  const underReplicatedChunks = copies?.chunks.reduce((sum, { count }) => sum + count, 0) ?? 0
  if (underReplicatedChunks > 0 && !tolerance.allowsUnderReplicatedChunks) {
    return `${showCount(underReplicatedChunks, 'chunk is', 'chunks are')} under-replicated${describeCountAge(status)}`
  }
  return undefined
}

function describeUnavailable({ partitions, members }: ClusterStatus): string | undefined {
  const { total, lost, withoutMajority } = partitions ?? {}
  if (lost !== undefined) return `${lost} of ${total} partitions are lost`
  if (withoutMajority === undefined) return undefined
  const down = members.filter(({ state }) => state === 'down').map(({ id }) => id)
  const verb = down.length === 1 ? 'is' : 'are'
  const cause = down.length > 0 ? ` while ${down.join(' and ')} ${verb} down` : ''
  return `${withoutMajority} of ${total} partitions have no majority of their replicas available${cause}`
}

/** Returns why a member has not caught up, or undefined if it has. */
export function describeMemberUnreadiness(
  { members, self }: ClusterStatus,
  id: string,
  tolerance: Tolerance,
): string | undefined {
  const member = members.find((each) => each.id === id)
  if (member === undefined) return `${id} is no longer a member`
  const { state, isConnected, vitals, behindSlots, replicasBehind } = member
  if (state !== 'up') return `${id} is ${state}`
  if (member.duplicateAt !== undefined) {
    return `two processes claim to be ${id}: stop the clone at ${member.duplicateAt}`
  }
  if (!isConnected) return `${self} cannot reach ${id}`
  if (vitals?.isReady !== true) return `${id} is not ready`
  // A member that has not applied a promotion still needs a quorum of the earlier voters.
  if (behindSlots === undefined || behindSlots > BEHIND_SLOTS_MAX || member.mayLackMembership) {
    return `${id} has not caught up with the control state yet`
  }
  if (replicasBehind > 0)
    return `${id} is still catching up on ${showCount(replicasBehind, 'partition')}`
  if (tolerance.allowsMissingChunks(member)) return undefined
  if (vitals.missingChunks > 0)
    return `${id} is missing ${showCount(vitals.missingChunks, 'chunk')}`
  return vitals.hasAllChunks ? undefined : `${id} is checking its chunks`
}

/** Returns text such as `caching on a cannot reach b at b.example:18080`. */
export function describeFailingLink(link: Link, cause = ''): string {
  const { service, from, to, address, through } = link
  const source = service === undefined ? from : `${service} on ${from}`
  const detour = through === undefined ? '' : `, so its traffic goes through ${through}`
  return `${source} cannot reach ${to} at ${address}${cause && ` (${cause})`}${detour}`
}
