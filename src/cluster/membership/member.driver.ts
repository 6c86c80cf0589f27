/**
 * This node as a cluster member. Connects its consensus log to the other nodes, admits peers, and
 * passes events to the membership components.
 */

import { BEAT_MS } from '../../base/beat.driver.ts'
import { ChangeSignal } from '../../base/change-signal.ts'
import { closeInOrder } from '../../base/closing.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Result } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { type Consensus, TICK_MS } from '../control/consensus.driver.ts'
import { excluded, type ReplicatedControlStore } from '../control/index.ts'
import { TLS_LEVEL } from '../feature.ts'
import { isDraining, ROLES_TICK_MS } from '../partition/index.ts'
import type { Message } from '../rabia/index.ts'
import type { Report } from '../report.ts'
import {
  type Admission,
  CONSENSUS_CHANNEL,
  DISK_CLOCK_CHANNEL,
  decodeMessage,
  encodeMessage,
  type FrameCounts,
  HEARTBEAT_CHANNEL,
  type Hello,
  MOVE_CHANNEL,
  type PeerNetwork,
  type Transport,
} from '../wire/index.ts'
import type { AddRefusal, ClusterAdmin, ClusterStatus, NodeLink, RemoveRefusal } from './admin.ts'
import type { TransportCallbacks } from './callbacks.ts'
import { missingQuorum } from './change-rules.ts'
import {
  type ConsensusDirectory,
  type ConsensusDirectoryOptions,
  openConsensusDirectory,
} from './consensus-directory.driver.ts'
import { Eviction } from './eviction.driver.ts'
import { explainBarrier, tooOldMemberError } from './floor.ts'
import { Gate } from './gate.driver.ts'
import { guardLevel } from './level-guard.ts'
import { MemberChanges } from './member-changes.driver.ts'
import { MemberReadiness } from './member-readiness.ts'
import { nodeLinks } from './node-links.ts'
import { PartitionAdmin } from './partition-admin.ts'
import { PeerLinks } from './peer-links.driver.ts'
import { Roles } from './roles.driver.ts'
import { RollbackGuard } from './rollback-guard.driver.ts'
import type { SeedPeers } from './seed-peers.ts'
import { clusterStatus } from './status.ts'
import { unavailableReason } from './unavailable-reason.ts'
import { type Observations, peersOf, votersOf } from './view.ts'

export class ClusterMember implements ClusterAdmin {
  /**
   * Resolves with the reason when this node must stop: its disk has failed or was rolled back, or
   * the node was removed or replaced.
   */
  readonly failed: Promise<unknown>
  /** Counts of the frames that the connections have dropped. */
  readonly dropped: FrameCounts
  /** Tracks which members are up, and which member leads each partition. */
  readonly roles: Roles
  readonly data: PartitionAdmin
  readonly guard: RollbackGuard
  readonly readiness: MemberReadiness
  /** The channels to other members. */
  readonly network: PeerNetwork
  /**
   * Signaled when the local log or the known position of a peer's log may have advanced, and when
   * the local replicas have caught up.
   */
  readonly progress = new ChangeSignal(systemClock)
  readonly #options: ClusterMemberOptions
  readonly #consensusDirectory: ConsensusDirectory
  readonly #links: PeerLinks
  readonly #isAlone: boolean
  readonly #gate: Gate
  readonly #eviction: Eviction
  readonly #changes: MemberChanges
  readonly #fail: (error: unknown) => void
  /** The membership epoch that was last handled; -1 before the start. */
  #epoch = -1
  /** The slot that this node had applied when it handled that epoch. */
  #epochSlot = 0
  #tick = 0
  /** The level that was last handled; 0 before the start. */
  #level = 0
  #levelGuarded: Promise<void> | undefined

  /**
   * Opens the consensus directory. Makes no connections until `start` is called. Rejects with an
   * AetherError.
   */
  static async open(options: ClusterMemberOptions): Promise<ClusterMember> {
    return new ClusterMember(options, await openConsensusDirectory(options))
  }

  /** Use `open`. */
  private constructor(options: ClusterMemberOptions, consensusDirectory: ConsensusDirectory) {
    const failure = Promise.withResolvers<unknown>()
    this.failed = Promise.race([failure.promise, consensusDirectory.consensus.failed])
    this.#fail = failure.resolve
    this.#options = options
    this.#consensusDirectory = consensusDirectory
    const { cluster, self, address, report } = options
    this.#gate = new Gate({
      cluster,
      self,
      address,
      incarnation: consensusDirectory.consensus.incarnation,
      identity: consensusDirectory.identity,
      members: consensusDirectory.consensus.machine.membership,
      contacts: new Set(this.#consensusDirectory.contacts.keys()),
    })
    const isSelfDraining = () => isDraining(this.roles.partitions.table, self)
    this.#eviction = new Eviction({
      cluster,
      self,
      directory: consensusDirectory,
      gate: this.#gate,
      isDraining: isSelfDraining,
      stop: this.#fail,
      report,
    })
    this.guard = this.#openGuard()
    this.readiness = new MemberReadiness({
      isAutoJoin: options.founding.kind === 'auto',
      hasJoined: consensusDirectory.identity.hasJoined,
      isMember: () => this.#gate.ownEpoch > 0,
      isDraining: isSelfDraining,
      status: () => this.status(),
    })
    this.#isAlone = options.connect === undefined
    this.roles = new Roles({
      self,
      zone: options.zone,
      report,
      isAlone: this.#isAlone,
      read: (key) => consensusDirectory.consensus.machine.state.get(key),
      control: consensusDirectory.consensus.control,
      hasQuorum: () => missingQuorum(this.#members, this.#observe()) === undefined,
      send: (to, heartbeat) => this.#links.send(to, HEARTBEAT_CHANNEL, heartbeat),
      replaceAfterMs: options.replaceAfterMs,
      canMove: () => this.control.hasReachedFloor,
      sendMoveReport: (to, payload) => this.#links.send(to, MOVE_CHANNEL, payload),
    })
    this.data = new PartitionAdmin({
      self,
      isAlone: this.#isAlone,
      directory: this.roles.partitions,
      members: () => this.#members.members.map(({ id }) => id),
      canMove: () => this.roles.moves.isEnabled,
      health: () => this.roles.liveness.health(),
      unavailableReason: () => this.unavailableReason(),
      report,
    })
    this.#changes = new MemberChanges({
      self,
      address,
      report,
      isAutoJoin: options.founding.kind === 'auto',
      gate: this.#gate,
      consensus: consensusDirectory.consensus,
      observe: () => this.#observe(),
      health: () => this.roles.liveness.health(),
      isFitToVote: (learner) => this.roles.isFitToVote(learner),
      table: () => this.roles.partitions.table,
      drained: () => this.data.drained(),
      status: () => this.status(),
      unavailableReason: () => this.unavailableReason(),
      excluded: (reason) => this.#fail(excluded(self, reason, undefined)),
    })
    this.#links = this.#openLinks()
    this.dropped = this.#links.dropped
    this.network = this.#links.network
    this.#listen()
  }

  /** Whether this node's disk took part in forming the cluster. */
  get isFounder(): boolean {
    return this.#gate.isFounder
  }

  get voters(): readonly NodeId[] {
    return votersOf(this.#members)
  }

  /** This node's replica of the consensus log. */
  get consensus(): Consensus {
    return this.#consensusDirectory.consensus
  }

  get control(): ReplicatedControlStore {
    return this.consensus.control
  }

  /** Starts networking and consensus. Rejects with the system error if it cannot listen. */
  async start(): Promise<void> {
    await this.#links.start()
    this.#stateMayHaveChanged()
    this.consensus.start({
      send: (to, message) => this.#send(to, message),
      applied: () => this.#stateMayHaveChanged(),
      violated: (peer, reason) =>
        this.#options.report('warn', 'a node violated the cluster protocol', { peer, reason }),
      ticked: (count) => this.#ticked(count),
      restMs: () => this.#restMs(),
    })
  }

  status(): ClusterStatus {
    const { cluster, self } = this.#options
    const { epoch, members } = this.#members
    const isRemoved = this.#eviction.unaware !== undefined
    const listedMembers = isRemoved ? members.filter(({ id }) => id !== self) : members
    return clusterStatus({
      cluster,
      committed: { epoch, members: listedMembers },
      epochSlot: this.#epochSlot,
      observed: this.#observe(),
      applicants: this.#gate.applicants(this.#tick),
      health: this.roles.liveness.health(),
      table: this.roles.partitions.table,
      moves: this.roles.moves,
      causeOf: (id) => this.#links.causeOf(id),
      conflictWith: (id) => this.guard.conflictWith(id),
      zoneOf: (id) => this.roles.partitions.candidate(id).zone,
      remainsOn: (id) => this.data.remainsOn(id),
    })
  }

  downMs(id: NodeId): number | undefined {
    return this.roles.liveness.downMs(id)
  }

  links(): readonly NodeLink[] {
    const { liveness } = this.roles
    return nodeLinks({
      self: this.#options.self,
      members: this.#members.members,
      health: liveness.health(),
      hears: (listener, sender) => liveness.hears(listener, sender),
      relayOf: (listener, sender) => liveness.relayOf(listener, sender),
      linkTo: (to, address) => this.#links.linkTo(to, address),
    })
  }

  /** Returns a human-readable reason why this node cannot serve the control state, if any. */
  unavailableReason(): string | undefined {
    return unavailableReason({
      ...this.#observe(),
      committed: this.#members,
      contacts: [...this.#consensusDirectory.contacts.keys()],
      isAutoJoin: this.#options.founding.kind === 'auto',
      refusals: this.#links.refusals,
      causeOf: (id) => this.#links.causeOf(id),
      conflictWith: (id) => this.guard.conflictWith(id),
      isRolledBack: this.guard.isRolledBack,
      awaitedFounders: this.#links.awaitedFounders,
      isWithdrawn: this.roles.liveness.isWithdrawn,
      stalled: this.consensus.stalled,
      unaware: this.#eviction.unaware,
      latest: this.#gate.latest,
    })
  }

  /** Implements `Cluster.barrierReason`. */
  barrierReason(): string | undefined {
    return this.control.hasReachedFloor ? undefined : explainBarrier(this.roles.liveness.health())
  }

  add(id: NodeId): Promise<Result<ClusterStatus, AddRefusal>> {
    return this.#changes.add(id)
  }

  remove(id: NodeId, isForced = false): Promise<Result<ClusterStatus, RemoveRefusal>> {
    return this.#changes.remove(id, isForced)
  }

  /**
   * Closes the connections, completes waiting requests and closes the files. The member must not be
   * used afterwards.
   */
  async close(): Promise<void> {
    this.#eviction.close()
    await closeInOrder([
      () => this.#links.close(),
      () => this.guard.close(),
      () => this.consensus.close(),
      async () => this.#levelGuarded,
    ])
  }

  get #members() {
    return this.consensus.machine.membership
  }

  #openGuard(): RollbackGuard {
    return new RollbackGuard({
      file: this.#consensusDirectory.clocks,
      members: this.#members,
      send: (to, payload) => this.network.send(to, DISK_CLOCK_CHANNEL, payload),
      onRolledBack: () => this.#eviction.stopRolledBack(),
      onDiskFailed: this.#fail,
      report: this.#options.report,
    })
  }

  #openLinks(): PeerLinks {
    const { self, disk, directory, connect, report } = this.#options
    // The first epoch lasts until a majority of the founders has made its first decision.
    const isForming = this.#gate.ownEpoch === 1
    return new PeerLinks({
      disk,
      directory,
      founders: isForming ? votersOf(this.#members).filter((id) => id !== self) : [],
      liveness: this.roles.liveness,
      guard: this.guard,
      mayTunnel: () => this.control.isKnownByAll('tunnels'),
      stopIfMemberTooOld: () => this.#stopIfMemberTooOld(),
      connect,
      report,
      hello: () => this.#gate.hello(),
      admit: (hello, expectedIncarnation) => this.#admit(hello, expectedIncarnation),
      requiresTls: () => this.consensus.machine.level >= TLS_LEVEL,
      onRefused: (peer, reason, epoch) => this.#eviction.refusedBy(peer, reason, epoch),
    })
  }

  #stopIfMemberTooOld(): boolean {
    if (this.control.hasReachedFloor) return false
    const error = tooOldMemberError(this.roles.liveness.health())
    if (error !== undefined) this.#fail(error)
    return error !== undefined
  }

  #listen(): void {
    this.network.listen(MOVE_CHANNEL, this.roles.moves)
    this.network.listen(CONSENSUS_CHANNEL, {
      receive: (from, payload) => this.#receiveMessage(from, payload),
      connected: (peer) => this.consensus.connected(peer),
    })
  }

  /** The last slot of the control state that this node has applied. */
  get appliedSlot(): number {
    return Math.max(0, this.consensus.status().slot - 1)
  }

  #observe(): Observations {
    const { self } = this.#options
    const { applied } = this.consensus.status()
    const ids = this.#members.members.map(({ id }) => id)
    return {
      self,
      connected: new Set(ids.filter((id) => this.#links.reaches(id))),
      isTunnelled: (id) => this.#links.isTunnelled(id),
      applied: new Map([...applied, [self, this.appliedSlot]]),
    }
  }

  async #admit(hello: Hello, expectedIncarnation: string | undefined): Promise<Admission> {
    const admission = await this.#gate.admit(hello, this.#tick)
    if (expectedIncarnation !== undefined)
      this.#eviction.dialedBy(hello, expectedIncarnation, admission)
    return admission
  }

  #receiveMessage(from: NodeId, payload: Uint8Array): boolean {
    const message = decodeMessage(payload)
    if (message.ok) this.consensus.receive(from, message.value)
    this.progress.notify()
    return message.ok
  }

  #send(to: readonly NodeId[], message: Message): void {
    if (!this.#isAlone) this.#links.send(to, CONSENSUS_CHANNEL, encodeMessage(message))
  }

  #stateMayHaveChanged(): void {
    this.guard.noteWrite()
    this.#levelMayHaveChanged()
    this.#membersMayHaveChanged()
    // A joining node replays tables from before it was added, which may refer to its earlier disk.
    if (this.#consensusDirectory.identity.hasJoined) this.roles.partitions.refresh()
    this.progress.notify()
  }

  #levelMayHaveChanged(): void {
    if (this.control.level === this.#level) return
    this.#level = this.control.level
    this.#levelGuarded = guardLevel(this.#level, this.#consensusDirectory.identity).catch(
      this.#fail,
    )
  }

  /** Connects to the current members, and detects whether this node was removed. */
  #membersMayHaveChanged(): void {
    const { epoch, members } = this.#members
    if (epoch === this.#epoch) return
    this.#epoch = epoch
    this.#epochSlot = this.appliedSlot
    const { report, founding } = this.#options
    const configured =
      founding.kind === 'form' ? founding.founders : this.#consensusDirectory.contacts
    const contacts: SeedPeers =
      this.#gate.ownEpoch > 0 ? new Map() : this.#consensusDirectory.contacts
    const voters = votersOf(this.#members)
    const ids = members.map(({ id }) => id)
    this.roles.setMembers(ids, voters)
    this.#links.setPeers(peersOf(this.#members, configured, contacts))
    const names = members.map(({ id, role }) => (role === 'voter' ? id : `${id} (${role})`))
    const isInCluster = !this.#isAlone && epoch > 0
    if (isInCluster) report('info', 'current cluster members', { epoch, members: names })
    this.#eviction.membersChanged()
  }

  #restMs(): number | undefined {
    if (this.#isAlone) return ALONE_REST_MS
    return this.roles.isCalm ? BEAT_MS : undefined
  }

  #ticked(count: number): void {
    const restMs = count > 1 ? count * TICK_MS : 0
    const isLate = !this.#isAlone && this.roles.liveness.isTickLate
    if (restMs > 0 || isLate || (this.#tick + 1) % ROLES_TICKS === 0) this.#tickRoles(restMs)
    for (let left = count; left > 0; left--) {
      if (++this.#tick % GUARD_TICKS === 0) this.guard.tick()
      this.#changes.tick(this.#tick)
    }
  }

  #tickRoles(restMs: number): void {
    if (this.#gate.ownEpoch === 0) return
    const isBound = Boolean(this.#members.find(this.#options.self)?.incarnation)
    if (!isBound) return
    this.roles.tick(votersOf(this.#members), restMs)
    if (!this.#isAlone) this.#links.review()
  }
}

/**
 * Ticks between role checks. The checks do not run on every tick, because they are most of an idle
 * node's work, and a role change may take seconds anyway.
 */
const ROLES_TICKS = ROLES_TICK_MS / TICK_MS

/** Rest of an idle single node, which sends no heartbeats. */
const ALONE_REST_MS = 5 * BEAT_MS

/**
 * Ticks between saves of a busy node's disk clock. A rollback by less than twice this interval may
 * go undetected.
 */
const GUARD_TICKS = 500 / TICK_MS

export type ClusterMemberOptions = ConsensusDirectoryOptions & {
  /** `host:port` for the other members; empty when this node does not listen. */
  readonly address: string
  /** This node's zone. Nodes in the same zone are likely to fail together. */
  readonly zone?: string | undefined
  /** Time that a member may be down before its copies are rebuilt. Defaults to 30 minutes. */
  readonly replaceAfterMs?: number | undefined
  /** Creates the transport; absent for a single node. */
  readonly connect?: (callbacks: TransportCallbacks) => Transport
  readonly report: Report
}
