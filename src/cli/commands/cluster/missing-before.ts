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
    // Releases up to 0.2.0 do not count copies. After the last restart of an upgrade from such a
    // release, the nodes may therefore report copies that had been missing all along.
    const hasStartedCounting =
      this.#firstStatus.members.some(predatesCopyCounts) &&
      status.copies?.isCounted === true &&
      status.members.every((member) => this.#hasRestarted(member))
    // A restart cannot bring back the replicas of a removed member.
    const { removed = [], underReplicated = 0 } = this.#firstStatus.partitions ?? {}
    // If no member reports missing chunks, the missing copies are in transit, and worth waiting
    // for.
    const hasMissingChunks = status.members.some(({ vitals }) => (vitals?.missingChunks ?? 0) > 0)
    const firstStatus = this.#firstStatus
    return {
      allowsUnderReplicatedChunks: hasStartedCounting || removed.length > 0 || hasMissingChunks,
      outage: (outage) => mayHaveOutage(firstStatus, outage),
      link: (link) => mayHaveFailingLink(firstStatus, link),
      allowsMissingChunks: (member) =>
        hasStartedCounting || this.#hasOnlyTolerableMissingChunks(member),
      underReplicated: removed.length > 0 ? underReplicated : 0,
    }
  }

  /** Reports whether the first status included service outages. */
  get hasServiceBaseline(): boolean {
    return this.#firstStatus?.serviceOutages !== undefined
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

/**
 * Reports whether the status lists the outage. Always returns true for servers up to 0.3.0, which
 * list no outages.
 */
function mayHaveOutage({ serviceOutages }: ClusterStatus, { service, node }: Outage): boolean {
  if (serviceOutages === undefined) return true
  return serviceOutages.some((outage) => outage.service === service && outage.node === node)
}

/**
 * Reports whether the status lists the link as failing. Always returns true for servers up to
 * 0.4.0, which list no links.
 */
function mayHaveFailingLink({ links }: ClusterStatus, { service, from, to }: Link): boolean {
  if (links === undefined) return true
  return links
    .filter(({ state }) => state === 'failing')
    .some((link) => link.service === service && link.from === from && link.to === to)
}

/**
 * Reports whether the member runs 0.2.0 or earlier. `isCounted` cannot be used for this, because it
 * is also false in a new cluster.
 */
function predatesCopyCounts({ vitals }: Member): boolean {
  return vitals !== undefined && vitals.storage === undefined
}
