import type { ClusterStatus } from '../../../api-types/cluster.ts'
import type { Tolerance } from '../../../api-types/cluster-strength.ts'

type Member = ClusterStatus['members'][number]
type Outage = NonNullable<ClusterStatus['serviceOutages']>[number]
type Link = NonNullable<ClusterStatus['links']>[number]

/**
 * Tracks the copies, services and links that were already missing before a rolling restart. The
 * restart does not wait for them, because they may come back only after the upgrade.
 */
export class MissingBefore {
  /** For each member, the highest count of missing chunks seen before its restart. */
  readonly #missingChunksBefore = new Map<string, number>()
  /** For each member, the first boot id that was seen. */
  readonly #initialBoots = new Map<string, string>()
  #firstStatus: ClusterStatus | undefined

  /**
   * Records the status, and returns the problems that the restart may ignore. Must be called with
   * every status that is read.
   */
  toleranceFor(status: ClusterStatus): Tolerance {
    this.#firstStatus ??= status
    for (const member of status.members) this.#recordBaseline(member)
    // A restart cannot bring back the replicas of a removed member.
    const { removed = [], underReplicated = 0 } = this.#firstStatus.partitions ?? {}
    // If no member reports missing chunks, the missing copies are in transit, and worth waiting
    // for.
    const hasMissingChunks = status.members.some(({ vitals }) => (vitals?.missingChunks ?? 0) > 0)
    const firstStatus = this.#firstStatus
    return {
      allowsUnderReplicatedChunks: removed.length > 0 || hasMissingChunks,
      outage: (outage) => hasOutage(firstStatus, outage),
      link: (link) => isTolerableLink(firstStatus, link),
      allowsMissingChunks: (member) => this.#hasOnlyTolerableMissingChunks(member),
      underReplicated: removed.length > 0 ? underReplicated : 0,
    }
  }

  #recordBaseline(member: Member): void {
    const { id, vitals } = member
    if (vitals === undefined) return
    if (!this.#initialBoots.has(id)) this.#initialBoots.set(id, vitals.boot)
    if (this.#hasRestarted(member)) return
    const highestCount = this.#missingChunksBefore.get(id) ?? 0
    this.#missingChunksBefore.set(id, Math.max(highestCount, vitals.missingChunks))
  }

  /** Reports whether the member has a new boot id, or has stopped reporting its boot id. */
  #hasRestarted({ id, vitals }: Member): boolean {
    return vitals?.boot !== this.#initialBoots.get(id)
  }

  /**
   * Reports whether the member has missing chunks that need not be waited for: it has finished
   * catching up, and apart from chunks that no node has, it is missing no more than before.
   */
  #hasOnlyTolerableMissingChunks({ id, vitals }: Member): boolean {
    const { missingChunks = 0, storage } = vitals ?? {}
    if (missingChunks === 0 || storage?.isCatchingUp) return false
    const recoverableChunks = missingChunks - (storage?.lostChunks ?? 0)
    const missingBefore = this.#missingChunksBefore.get(id) ?? 0
    return recoverableChunks <= missingBefore
  }
}

function hasOutage({ serviceOutages = [] }: ClusterStatus, { service, node }: Outage): boolean {
  return serviceOutages.some((outage) => outage.service === service && outage.node === node)
}

/**
 * Reports whether the link was already failing. Among three voters, a tunnel between two of them is
 * not tolerable, because they lose their quorum while the third restarts.
 */
function isTolerableLink(before: ClusterStatus, { service, from, to }: Link): boolean {
  const { links = [], members } = before
  const needsRelay = service === undefined && members.filter(isVoter).length <= 3
  return links
    .filter(({ state, through }) => state === 'failing' && !(needsRelay && through))
    .some((link) => link.service === service && link.from === from && link.to === to)
}

function isVoter({ role }: Member): boolean {
  return role === 'voter'
}
