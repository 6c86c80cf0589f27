import type { MonotonicClock, Timer } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import { leaderAmong } from '../scheduler/leader.ts'

export type NodeLeaseOptions = {
  /** No other node ever takes over what this one runs. */
  readonly isAlone: boolean
  readonly members: Pick<ClusterAdmin, 'status'>
  /**
   * Sends a heartbeat to a member; `isBack`: after an interruption. Resolves with whether it has
   * answered.
   */
  readonly sendHeartbeat: (member: NodeId, isBack: boolean) => Promise<boolean>
  /** Reads what this node is to run; resolves with whether that worked. */
  readonly read: () => Promise<boolean>
  /** The lease is valid again, and this node's assignments have been read. */
  readonly renewed: () => void
  readonly clock?: MonotonicClock
}

/**
 * Whether this node may still run the instances assigned to it. Other nodes take them over some
 * time after they last heard of this node, so a majority of the voters must have answered it
 * recently. The clock decides, not the failure detector, which excuses stalls of this node. After
 * an interruption nothing starts until the reconciler knows that this node is back and the records
 * have been read again.
 */
export class NodeLease {
  readonly #options: NodeLeaseOptions
  readonly #clock: MonotonicClock
  /** When the last heartbeat that the member has answered was sent. */
  readonly #heardMs = new Map<NodeId, number>()
  /** Whether the records were read since the last interruption. */
  #isKnown = false
  #breaks = 0
  #isRenewing = false
  #timer: Timer | undefined

  constructor(options: NodeLeaseOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
  }

  open(): void {
    if (this.#options.isAlone) return
    this.#timer = this.#clock.every(HEARTBEAT_MS, () => this.#sendHeartbeat())
    this.#sendHeartbeat()
  }

  get holds(): boolean {
    return this.#options.isAlone || (this.#isKnown && this.#isHeard())
  }

  /**
   * How long ago a majority of the voters has surely heard this node: they have answered what it
   * sent then. Infinite until they do.
   */
  get heardAgoMs(): number {
    const { self, members } = this.#options.members.status()
    const nowMs = this.#clock.nowMs()
    const ages = members
      .filter(({ role }) => role === 'voter')
      .map(({ id }) => (id === self ? 0 : nowMs - (this.#heardMs.get(id) ?? NEVER)))
      .sort((a, b) => a - b)
    return ages[Math.floor(ages.length / 2)] ?? Number.POSITIVE_INFINITY
  }

  close(): void {
    this.#timer?.cancel()
  }

  #sendHeartbeat(): void {
    if (!this.#isHeard()) {
      this.#isKnown = false
      this.#breaks++
    }
    const sentMs = this.#clock.nowMs()
    const others = this.#others()
    // The first member of a cluster that is to grow.
    if (others.length === 0 && !this.#isKnown) void this.#renew()
    for (const { id } of others) {
      void this.#options.sendHeartbeat(id, false).then((hasAnswered) => {
        if (!hasAnswered) return
        this.#heardMs.set(id, Math.max(sentMs, this.#heardMs.get(id) ?? NEVER))
        if (!this.#isKnown) void this.#renew()
      })
    }
  }

  async #renew(): Promise<void> {
    if (this.#isRenewing || !this.#isHeard()) return
    this.#isRenewing = true
    const breaks = this.#breaks
    // While this node was away, the leader was one of the others.
    const leader = leaderAmong(this.#others())
    const isMet = leader === undefined || (await this.#options.sendHeartbeat(leader, true))
    const isRead = isMet && (await this.#options.read())
    this.#isRenewing = false
    if (!isRead || breaks !== this.#breaks || !this.#isHeard()) return
    this.#isKnown = true
    this.#options.renewed()
  }

  #isHeard(): boolean {
    return this.heardAgoMs < FRESH_MS
  }

  #others() {
    const { self, members } = this.#options.members.status()
    return members.filter(({ id, role }) => role === 'voter' && id !== self)
  }
}

const HEARTBEAT_MS = 500
const NEVER = Number.NEGATIVE_INFINITY

/**
 * A heartbeat may take half a second. What may exist only once depends on this: see
 * `SINGLETON_LEASE_MS`.
 */
const FRESH_MS = 1_000
