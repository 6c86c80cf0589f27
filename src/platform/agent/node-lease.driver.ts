import type { MonotonicClock, Timer } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import { leaderAmong } from '../scheduler/leader.ts'

export type NodeLeaseOptions = {
  /** True for a standalone node, whose instances no other node can take over. */
  readonly isAlone: boolean
  readonly members: Pick<ClusterAdmin, 'status'>
  /**
   * Sends a heartbeat to a member, and resolves with whether the member responded. `isBack` marks
   * the heartbeat that announces this node's return after an interruption.
   */
  readonly sendHeartbeat: (member: NodeId, isBack: boolean) => Promise<boolean>
  /** Reads this node's assignments, and resolves with whether the read succeeded. */
  readonly read: () => Promise<boolean>
  /** Called when the lease is valid again and the assignments have been reread. */
  readonly renewed: () => void
  readonly clock?: MonotonicClock
}

/**
 * The lease that allows this node to run its assigned instances. Other nodes take the instances
 * over some time after their last contact with this node, so the lease requires a recent heartbeat
 * response from a majority of the voters. It is based on the clock rather than on the failure
 * detector, which tolerates stalls of this node. After an interruption, nothing starts until the
 * reconciler knows that this node is back and the records have been reread.
 */
export class NodeLease {
  readonly #options: NodeLeaseOptions
  readonly #clock: MonotonicClock
  /** Send time of the latest heartbeat that each member has acknowledged. */
  readonly #acknowledgedMs = new Map<NodeId, number>()
  /** Whether the records have been read since the last interruption. */
  #hasFreshRecords = false
  /** Counts heartbeat rounds without a recent quorum, so that a renewal notices an interruption. */
  #interruptions = 0
  #isRenewing = false
  #timer: Timer | undefined

  constructor(options: NodeLeaseOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
  }

  open(): void {
    if (this.#options.isAlone || this.#timer !== undefined) return
    this.#timer = this.#clock.every(HEARTBEAT_MS, () => this.#sendHeartbeat())
    this.#sendHeartbeat()
  }

  get holds(): boolean {
    return this.#options.isAlone || (this.#hasFreshRecords && this.#hasRecentQuorum())
  }

  /**
   * Age of the latest heartbeat that a majority of the voters has acknowledged, measured from when
   * it was sent. Infinite until there is such a heartbeat.
   */
  get heardAgoMs(): number {
    const { self, members } = this.#options.members.status()
    const nowMs = this.#clock.nowMs()
    const agesMs = members
      .filter(({ role }) => role === 'voter')
      .map(({ id }) => (id === self ? 0 : nowMs - this.#lastAcknowledgedMs(id)))
      .sort((a, b) => a - b)
    // The ages up to and including this index belong to a majority.
    const majorityIndex = Math.floor(agesMs.length / 2)
    return agesMs[majorityIndex] ?? Number.POSITIVE_INFINITY
  }

  close(): void {
    this.#timer?.cancel()
  }

  #sendHeartbeat(): void {
    if (!this.#hasRecentQuorum()) {
      this.#hasFreshRecords = false
      this.#interruptions++
    }
    const sentMs = this.#clock.nowMs()
    const others = this.#otherVoters()
    // The only voter of a new cluster gets no responses that would trigger the renewal.
    if (others.length === 0 && !this.#hasFreshRecords) void this.#renew()
    for (const { id } of others) {
      void this.#options.sendHeartbeat(id, /* isBack */ false).then((hasResponded) => {
        if (!hasResponded) return
        this.#acknowledgedMs.set(id, Math.max(sentMs, this.#lastAcknowledgedMs(id)))
        if (!this.#hasFreshRecords) void this.#renew()
      })
    }
  }

  async #renew(): Promise<void> {
    if (this.#isRenewing || !this.#hasRecentQuorum()) return
    this.#isRenewing = true
    const interruptionsAtStart = this.#interruptions
    // Notify the voter that leads in this node's absence, since it may be taking over the
    // instances.
    const leader = leaderAmong(this.#otherVoters())
    const isLeaderNotified =
      leader === undefined || (await this.#options.sendHeartbeat(leader, /* isBack */ true))
    const isRead = isLeaderNotified && (await this.#options.read())
    this.#isRenewing = false
    const wasInterrupted = interruptionsAtStart !== this.#interruptions
    if (!isRead || wasInterrupted || !this.#hasRecentQuorum()) return
    this.#hasFreshRecords = true
    this.#options.renewed()
  }

  #lastAcknowledgedMs(id: NodeId): number {
    return this.#acknowledgedMs.get(id) ?? Number.NEGATIVE_INFINITY
  }

  #hasRecentQuorum(): boolean {
    return this.heardAgoMs < FRESH_MS
  }

  #otherVoters() {
    const { self, members } = this.#options.members.status()
    return members.filter(({ id, role }) => role === 'voter' && id !== self)
  }
}

const HEARTBEAT_MS = 500

/**
 * Maximum age of the majority's acknowledgment, which allows half a second for a heartbeat's round
 * trip. The singleton guarantee depends on this value: see `SINGLETON_LEASE_MS`.
 */
const FRESH_MS = 1_000
