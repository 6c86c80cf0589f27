/**
 * Tracks the replicas that may have missed writes. `peek` returns nothing for them, so readers
 * query the primary instead.
 *
 * 1. All replicas become suspect after this process was paused or lost its quorum. If only the link
 *    to one node is cut, the replicas with that primary become suspect.
 * 2. A replica is current again when it reaches a version that its primary confirmed after the
 *    interruption. Replication messages are no proof, because they may have been delayed in a
 *    socket buffer.
 * 3. If a partition has no live majority, no primary can respond, so a suspect replica serves its
 *    local data.
 * 4. A confirmation is requested when a suspect replica is read. The other replicas follow at a
 *    slow pace, and only while no member is starved. Confirming all partitions after each stall
 *    would cause the next stall.
 * 5. A replica is also suspect after a withdrawal; see `ReadLease`. Rule 3 then applies only to a
 *    node that cannot get a lease, and so gets requests only with `serve_isolated`.
 */
import { concurrently } from '../base/concurrently.ts'
import type { NodeId, PartitionId } from '../base/ids.ts'
import type { Version } from '../base/port.ts'
import { isStarved } from '../base/stalls.ts'
import { compareWriteVersions } from '../base/write-version.ts'
import type { ReplicatedMap } from './map/map.driver.ts'
import type { ClusterMember } from './membership/member.driver.ts'
import { followsPartition, lacksMajority, type PartitionRow } from './partition/index.ts'
import type { ReadLease } from './read-lease/read-lease.driver.ts'
import { SLOW_PEER_FACTOR } from './wire/index.ts'

/**
 * Minimum length of a pause or of a cut link that makes replicas suspect. Shorter gaps are ordinary
 * replication lag, and a node counts as down after about twice this time.
 */
const GAP_MS = 1_000

/**
 * Time that peers need to reconnect after a pause of this process made them disconnect. Further
 * pauses do not count towards it.
 */
const RECONNECT_MS = 3_000

/** Concurrent confirmations, few enough not to crowd out builds. */
const CONFIRM_CONCURRENCY = 32

/**
 * Unread replicas whose confirmation is scheduled per tick. At this rate, confirming all partitions
 * takes about ten seconds.
 */
const UNREAD_PER_TICK = 4

/**
 * The version that a suspect replica must reach, once its primary has confirmed one. Each new
 * suspicion gets a new object, so that a late response has no effect.
 */
type Suspicion = { target?: Version }

export class StaleReplicas {
  readonly #self: NodeId
  readonly #member: ClusterMember
  readonly #map: ReplicatedMap
  readonly #lease: Pick<ReadLease, 'hasFailed'>
  /** The suspect replicas whose confirmation is scheduled, in progress or received. */
  readonly #scheduled = new Map<PartitionId, Suspicion>()
  /** The other suspect replicas. They have not been read since the interruption. */
  readonly #unread = new Set<PartitionId>()
  /** The suspect replicas that may have missed a withdrawal. */
  readonly #withdrawn = new Set<PartitionId>()
  /** For each member that is reachable only through a relay, the time at which that began. */
  readonly #cutSinceMs = new Map<NodeId, number>()
  #upMembers: readonly NodeId[] = []
  #lastTickMs = 0
  #reconnectDeadlineMs = 0
  /** Whether this node had a quorum at the last tick. */
  #hadQuorum = false
  #isConfirming = false

  constructor(self: NodeId, member: ClusterMember, map: ReplicatedMap, lease: ReadLease) {
    this.#self = self
    this.#member = member
    this.#map = map
    this.#lease = lease
  }

  /** Whether `isStale` may be true for any partition. Cheap enough to check on every read. */
  get hasAny(): boolean {
    const hasSuspects = this.#scheduled.size > 0 || this.#unread.size > 0
    if (this.#hadQuorum) return hasSuspects || this.#wasPaused
    if (!hasSuspects) return false
    if (this.#withdrawn.size > 0 && !this.#lease.hasFailed) return true
    // Without a quorum, replicas serve their local data. That does not apply while the peers are
    // still reconnecting, or if the quorum has returned since the last tick.
    return this.#isReconnecting || this.#member.roles.hasQuorum
  }

  /** Reports whether a read must bypass the replica, and if so schedules its confirmation. */
  isStale(partition: PartitionId): boolean {
    const row = this.#member.roles.partitions.table?.rows[partition]
    const isWithdrawn = this.#withdrawn.has(partition) && !this.#lease.hasFailed
    if (!isWithdrawn && (row === undefined || lacksMajority(row, this.#upMembers))) return false
    this.#scheduleConfirmation(partition)
    return this.#scheduled.has(partition) || this.#wasPaused
  }

  withdraw(partitions: readonly PartitionId[]): void {
    for (const partition of partitions) {
      this.#withdrawn.add(partition)
      this.#suspectOne(partition)
    }
  }

  /** Detects interruptions, and advances the confirmations. Call it every `ROLES_TICK_MS`. */
  tick(hasQuorum: boolean): void {
    const nowMs = performance.now()
    const isResuming = this.#hadQuorum && this.#wasPaused
    const wasPausedWhileReconnecting = this.#wasPaused && this.#isReconnecting
    if (isResuming) this.#reconnectDeadlineMs = nowMs + this.#reconnectMs()
    else if (wasPausedWhileReconnecting) this.#reconnectDeadlineMs += nowMs - this.#lastTickMs
    const hasLostQuorum = this.#hadQuorum && !hasQuorum
    if (isResuming || hasLostQuorum) this.#suspect(() => true)
    this.#hadQuorum = hasQuorum
    this.#lastTickMs = nowMs
    if (!hasQuorum) return
    this.#checkMembers(nowMs)
    if (this.#unread.size > 0 && !this.#member.roles.liveness.isAnyStarved) {
      for (const partition of [...this.#unread].slice(0, UNREAD_PER_TICK))
        this.#scheduleConfirmation(partition)
    }
    for (const [partition, { target }] of this.#scheduled) {
      if (!this.#isCurrent(partition, target)) continue
      this.#scheduled.delete(partition)
      this.#withdrawn.delete(partition)
    }
    if (this.#scheduled.size > 0 && !this.#isConfirming) void this.#confirmAll()
  }

  /** Whether a replica still has to be confirmed. */
  get hasWork(): boolean {
    return this.#unread.size + this.#scheduled.size > 0
  }

  /** Whether the next tick is overdue. After a pause, requests may be handled before that tick. */
  get #wasPaused(): boolean {
    return performance.now() - this.#lastTickMs > GAP_MS
  }

  /** Whether the peers still had time to reconnect after a pause, as of the last tick. */
  get #isReconnecting(): boolean {
    return this.#lastTickMs < this.#reconnectDeadlineMs
  }

  /** Returns the time to allow for reconnecting. A starved peer's handshake takes longer. */
  #reconnectMs(): number {
    const { liveness } = this.#member.roles
    const peers = liveness.health().filter(({ id }) => id !== this.#self)
    const hasStarvedPeer = peers.some(({ id }) => isStarved(liveness.stallsOf(id)))
    return hasStarvedPeer ? SLOW_PEER_FACTOR * RECONNECT_MS : RECONNECT_MS
  }

  /** Updates the members that are up, and suspects the replicas whose primary is cut off. */
  #checkMembers(nowMs: number): void {
    const { liveness } = this.#member.roles
    const up = liveness.health().filter(({ id, state }) => id === this.#self || state !== 'down')
    this.#upMembers = up.map(({ id }) => id)
    const cut = this.#upMembers.filter((id) => liveness.relaysTo(id).length > 0)
    for (const id of this.#cutSinceMs.keys()) {
      if (!cut.includes(id)) this.#cutSinceMs.delete(id)
    }
    for (const id of cut) {
      const sinceMs = this.#cutSinceMs.get(id) ?? nowMs
      this.#cutSinceMs.set(id, sinceMs)
      // A dead member briefly looks like a cut link, and reads should not wait for its failover.
      if (nowMs - sinceMs > GAP_MS) this.#suspect(({ primary }) => primary === id)
    }
  }

  #suspect(isAffected: (row: PartitionRow) => boolean): void {
    this.#member.roles.partitions.table?.rows.forEach((row, partition) => {
      if (isAffected(row)) this.#suspectOne(partition as PartitionId)
    })
  }

  #suspectOne(partition: PartitionId): void {
    this.#scheduled.delete(partition)
    this.#unread.add(partition)
  }

  #scheduleConfirmation(partition: PartitionId): void {
    if (this.#unread.delete(partition)) this.#scheduled.set(partition, {})
  }

  #isCurrent(partition: PartitionId, target: Version | undefined): boolean {
    const status = this.#map.replicas.opened(partition)?.status()
    const isEmpty = status === undefined || status.last.seq === 0
    if (isEmpty && this.#followedRow(partition) === undefined) return true
    if (target === undefined) return false
    if (status === undefined) return target.seq === 0
    return status.isComplete && !status.isFetching && compareWriteVersions(status.last, target) >= 0
  }

  async #confirmAll(): Promise<void> {
    this.#isConfirming = true
    const unconfirmed = [...this.#scheduled].filter(([partition, { target }]) => {
      if (target !== undefined) return false
      const row = this.#followedRow(partition)
      if (row === undefined) return false
      return !this.#cutSinceMs.has(row.primary) && !lacksMajority(row, this.#upMembers)
    })
    await concurrently(unconfirmed, CONFIRM_CONCURRENCY, async ([partition, suspicion]) => {
      if (this.#scheduled.get(partition) !== suspicion) return
      // Ignore errors. The reads that need the data report any damage.
      await this.#confirm(partition, suspicion).catch(() => {})
    })
    this.#isConfirming = false
  }

  async #confirm(partition: PartitionId, suspicion: Suspicion): Promise<void> {
    const version = await this.#map.transfer.version(partition)
    if (!version.ok) return
    suspicion.target = version.value
    // A closed replica may be behind too, and shows that only once it is open.
    if (version.value.seq > 0) await this.#map.replicas.replica(partition)
  }

  #followedRow(partition: PartitionId): PartitionRow | undefined {
    const row = this.#member.roles.partitions.row(partition)
    return row && followsPartition(row, this.#self) ? row : undefined
  }
}
