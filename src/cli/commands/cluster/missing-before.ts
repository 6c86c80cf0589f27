import type { ClusterStatus } from '../../../api-types/cluster.ts'
import type { Tolerance } from '../../../api-types/cluster-strength.ts'

type Member = ClusterStatus['members'][number]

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
   * Returns the problems that the restart may ignore. Must be called with every status that is
   * read.
   */
  toleranceFor(status: ClusterStatus): Tolerance {
    this.#firstStatus ??= status
    for (const member of status.members) {
      const { id, vitals } = member
      if (vitals === undefined) continue
      if (!this.#initialBoots.has(id)) this.#initialBoots.set(id, vitals.boot)
      if (this.#hasRestarted(member)) continue
      this.#missingChunksBefore.set(
        id,
        Math.max(this.#missingChunksBefore.get(id) ?? 0, vitals.missingChunks),
      )
    }
    // After an upgrade's last restart, nodes can detect copies that had been missing all along.
    const isUpgraded =
      this.#firstStatus.members.some(predatesCopyCounts) &&
      status.copies?.isCounted === true &&
      status.members.every((member) => this.#hasRestarted(member))
    // A restart cannot bring back the replicas of a removed member.
    const { removed = [], underReplicated = 0 } = this.#firstStatus.partitions ?? {}
    // If no member reports missing chunks, the missing copies are in transit, and worth waiting
    // for.
    const hasMissingChunks = status.members.some(({ vitals }) => (vitals?.missingChunks ?? 0) > 0)
    // Servers up to 0.3.0 report no outages, and up to 0.4.0 no links. Any failure may then be old.
    const { serviceOutages, links } = this.#firstStatus
    const failing = links?.filter(({ state }) => state === 'failing')
    return {
      allowsUnderReplicatedChunks: isUpgraded || removed.length > 0 || hasMissingChunks,
      outage: ({ service, node }) =>
        serviceOutages?.some((it) => it.service === service && it.node === node) ?? true,
      link: ({ service, from, to }) =>
        failing?.some((it) => it.service === service && it.from === from && it.to === to) ?? true,
      allowsMissingChunks: (member) => isUpgraded || this.#hasCaughtUp(member),
      underReplicated: removed.length > 0 ? underReplicated : 0,
    }
  }

  /** Reports whether the first status included service outages. */
  get hasServiceBaseline(): boolean {
    return this.#firstStatus?.serviceOutages !== undefined
  }

  #hasRestarted({ id, vitals }: Member): boolean {
    return vitals?.boot !== this.#initialBoots.get(id)
  }

  /**
   * Reports whether the member has missing chunks that need not be waited for: it has finished
   * catching up, and apart from chunks that no node has, it is missing no more than before.
   */
  #hasCaughtUp({ id, vitals }: Member): boolean {
    const { missingChunks = 0, storage } = vitals ?? {}
    if (missingChunks === 0 || storage?.isCatchingUp) return false
    return missingChunks - (storage?.lostChunks ?? 0) <= (this.#missingChunksBefore.get(id) ?? 0)
  }
}

/**
 * Reports whether the member runs 0.2.0 or earlier. `isCounted` cannot be used for this, because it
 * is also false in a new cluster.
 */
function predatesCopyCounts({ vitals }: Member): boolean {
  return vitals !== undefined && vitals.storage === undefined
}
