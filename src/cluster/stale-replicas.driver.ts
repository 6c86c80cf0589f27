/**
 * Tracks the replicas that may have missed writes. `peek` finds nothing in them, so readers ask the
 * primary instead.
 *
 * 1. All replicas are suspect after a pause of this process or the loss of its quorum, and those of
 *    one primary while only the link to that node is cut.
 * 2. A replica is current again when it has reached a version that its primary has confirmed
 *    afterwards. Replication messages prove nothing: they may have waited in a socket's buffer.
 * 3. Without a majority no primary could respond, so a suspect replica serves what it has.
 */
import { concurrently } from '../base/concurrently.ts'
import type { NodeId, PartitionId } from '../base/ids.ts'
import type { Version } from '../base/port.ts'
import { compareWriteVersions } from '../base/write-version.ts'
import type { ReplicatedMap } from './map/map.driver.ts'
import type { ClusterMember } from './membership/member.driver.ts'
import { followsPartition, lacksMajority, type PartitionRow } from './partition/index.ts'

/** Shorter gaps are ordinary replication lag. A node counts as down after twice as long. */
const GAP_MS = 1_000

/** After a pause the peers have closed their connections. They are back within this time. */
const RECONNECT_MS = 3_000

/** Confirms all partitions in 32 round trips, without crowding out the requests of builds. */
const CONFIRMS_AT_ONCE = 32

/** Replaced with each new suspicion, so that a late response counts for nothing. */
type Suspicion = { target?: Version }

export class StaleReplicas {
  readonly #self: NodeId
  readonly #member: ClusterMember
  readonly #map: ReplicatedMap
  readonly #suspects = new Map<PartitionId, Suspicion>()
  /** Since when each member has been reachable only through others. */
  readonly #cutSinceMs = new Map<NodeId, number>()
  #up: readonly NodeId[] = []
  #tickedMs = 0
  #reconnectsUntilMs = 0
  /** At the last tick. */
  #hadQuorum = false
  #isConfirming = false

  constructor(self: NodeId, member: ClusterMember, map: ReplicatedMap) {
    this.#self = self
    this.#member = member
    this.#map = map
  }

  /** Whether `isStale` may hold for any partition. Cheap enough for every read. */
  get hasAny(): boolean {
    if (this.#hadQuorum) return this.#suspects.size > 0 || this.#wasPaused
    if (this.#suspects.size === 0) return false
    return performance.now() < this.#reconnectsUntilMs || this.#member.roles.hasQuorum
  }

  isStale(partition: PartitionId): boolean {
    const row = this.#member.roles.partitions.table?.rows[partition]
    if (row === undefined || lacksMajority(row, this.#up)) return false
    return this.#suspects.has(partition) || this.#wasPaused
  }

  tick(hasQuorum: boolean): void {
    if (!this.#member.control.isKnownByAll('partition-version')) return
    const nowMs = performance.now()
    const isResuming = this.#hadQuorum && this.#wasPaused
    if (isResuming) this.#reconnectsUntilMs = nowMs + RECONNECT_MS
    if (isResuming || (this.#hadQuorum && !hasQuorum)) this.#suspect(() => true)
    this.#hadQuorum = hasQuorum
    this.#tickedMs = nowMs
    if (!hasQuorum) return
    this.#reviewMembers(nowMs)
    for (const [partition, { target }] of this.#suspects) {
      if (this.#isCurrent(partition, target)) this.#suspects.delete(partition)
    }
    if (this.#suspects.size > 0 && !this.#isConfirming) void this.#confirmAll()
  }

  /** After a pause, requests may be handled before the next tick. */
  get #wasPaused(): boolean {
    return performance.now() - this.#tickedMs > GAP_MS
  }

  #reviewMembers(nowMs: number): void {
    const { liveness } = this.#member.roles
    const up = liveness.health().filter(({ id, state }) => id === this.#self || state !== 'down')
    this.#up = up.map(({ id }) => id)
    const cut = this.#up.filter((id) => liveness.relaysTo(id).length > 0)
    for (const id of this.#cutSinceMs.keys()) if (!cut.includes(id)) this.#cutSinceMs.delete(id)
    for (const id of cut) {
      const sinceMs = this.#cutSinceMs.get(id) ?? nowMs
      this.#cutSinceMs.set(id, sinceMs)
      // A dead member looks the same for a moment, and reads should not wait for its failover.
      if (nowMs - sinceMs > GAP_MS) this.#suspect(({ primary }) => primary === id)
    }
  }

  #suspect(isAffected: (row: PartitionRow) => boolean): void {
    this.#member.roles.partitions.table?.rows.forEach((row, partition) => {
      if (isAffected(row)) this.#suspects.set(partition as PartitionId, {})
    })
  }

  #isCurrent(partition: PartitionId, target: Version | undefined): boolean {
    const status = this.#map.replicas.opened(partition)?.status()
    const isEmpty = status === undefined || status.last.seq === 0
    if (isEmpty && this.#followedRow(partition) === undefined) return true
    if (target === undefined) return false
    // A closed replica has cached nothing, and learns what is committed from its next message.
    if (status === undefined) return true
    return status.isComplete && !status.isFetching && compareWriteVersions(status.last, target) >= 0
  }

  async #confirmAll(): Promise<void> {
    this.#isConfirming = true
    const unconfirmed = [...this.#suspects].filter(([partition, { target }]) => {
      const row = target === undefined ? this.#followedRow(partition) : undefined
      return row && !this.#cutSinceMs.has(row.primary) && !lacksMajority(row, this.#up)
    })
    await concurrently(unconfirmed, CONFIRMS_AT_ONCE, async ([partition, suspicion]) => {
      if (this.#suspects.get(partition) !== suspicion) return
      // Damage is reported by the reads that need the data.
      const version = await this.#map.transfer.version(partition).catch(() => undefined)
      if (version?.ok) suspicion.target = version.value
    })
    this.#isConfirming = false
  }

  #followedRow(partition: PartitionId): PartitionRow | undefined {
    const row = this.#member.roles.partitions.row(partition)
    return row && followsPartition(row, this.#self) ? row : undefined
  }
}
