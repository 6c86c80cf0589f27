/**
 * A member's connections to the other nodes. Passes connection events to the failure detector and
 * the channels, logs failures, and pauses the links that must not carry data.
 */

import type { NodeId } from '../../base/ids.ts'
import { isStarved } from '../../base/stalls.ts'
import type { Report } from '../report.ts'
import {
  type Channel,
  Channels,
  DISK_CLOCK_CHANNEL,
  type FailedAttempt,
  FORMATION_CHANNEL,
  type FrameCounts,
  frameCounts,
  HEARTBEAT_CHANNEL,
  type Peer,
  type RefusalReason,
  type Transport,
} from '../wire/index.ts'
import type { NodeLink } from './admin.ts'
import type { TransportCallbacks } from './callbacks.ts'
import { Formation, type FormationOptions } from './formation.driver.ts'
import type { Liveness } from './liveness.driver.ts'
import { lateAfterStalls, NO_DIRECT_LINK } from './node-links.ts'
import { Reachability } from './reachability.ts'
import type { RollbackGuard } from './rollback-guard.driver.ts'

export class PeerLinks {
  readonly dropped: FrameCounts = frameCounts()
  readonly network = new Channels(() => this.#transport)
  readonly #options: PeerLinksOptions
  readonly #transport: Transport | undefined
  readonly #reachability: Reachability
  readonly #formation: Formation
  #isClosing = false
  /** Whether the node is stopping because a member is too old. It then accepts no frame. */
  #isRefused = false

  constructor(options: PeerLinksOptions) {
    const { disk, directory, founders, report } = options
    this.#options = options
    this.#reachability = new Reachability(report)
    this.#formation = new Formation({
      disk,
      directory,
      founders,
      report,
      send: (to, payload) => this.send(to, FORMATION_CHANNEL, payload),
      onSkipped: () => this.review(),
    })
    this.#listen()
    this.#transport = options.connect?.(this.#callbacks())
  }

  /** Peers that have rejected this node, each with its last reason. */
  get refusals(): ReadonlyMap<NodeId, RefusalReason> {
    return this.#reachability.refusals
  }

  /** The founders that have not responded yet. See `Formation.awaited`. */
  get awaitedFounders(): readonly NodeId[] {
    return this.#formation.awaited
  }

  /** Reports whether messages pass both ways. An open connection alone does not prove that. */
  reaches(peer: NodeId): boolean {
    return this.network.isConnected(peer) && this.#options.liveness.hasContactWith(peer)
  }

  /** Reports whether this node's connection to the peer, or the peer's to it, is tunnelled. */
  isTunnelled(peer: NodeId): boolean {
    const { liveness, hello } = this.#options
    return (this.#transport?.relayTo(peer) ?? liveness.relayOf(hello().node, peer)) !== undefined
  }

  /**
   * Returns a human-readable reason why a running peer is unreachable. Returns undefined if the
   * peer is reachable or may be switched off.
   */
  causeOf(peer: NodeId): string | undefined {
    if (this.reaches(peer)) return undefined
    if (this.network.isConnected(peer)) return this.#stallReason(peer) ?? NO_CONTACT_REASON
    const failure = this.#reachability.lastFailure(peer)
    return failure?.kind === 'answered' ? failure.reason : undefined
  }

  /** Returns the status of this node's link to a peer. A paused link does not count as failing. */
  linkTo(to: NodeId, address: string): NodeLink {
    const failure = this.causeOf(to) ?? this.#reachability.lastFailure(to)?.reason
    const isEncrypted = !this.#transport?.isUnencrypted(to)
    const from = this.#options.hello().node
    const link = { from, to, address, isEncrypted }
    const through = this.reaches(to) ? this.#transport?.relayTo(to) : undefined
    if (through) return { ...link, state: 'failing', failure: failure ?? NO_DIRECT_LINK, through }
    if (failure !== undefined) return { ...link, state: 'failing', failure }
    return { ...link, state: this.reaches(to) ? 'up' : 'unchecked' }
  }

  /** Starts listening. Rejects with the system error if the address cannot be bound. */
  async start(): Promise<void> {
    await this.#transport?.listen()
    this.#formation.start()
  }

  /** Calls `Transport.setPeers`. The failure detector must already have the new members. */
  setPeers(peers: readonly Peer[]): void {
    this.review()
    this.#transport?.setPeers(peers)
  }

  /** Sends a frame to each peer, on a best-effort basis. */
  send(to: readonly NodeId[], channel: Channel, payload: Uint8Array): void {
    for (const peer of to) this.network.send(peer, channel, payload)
  }

  /**
   * Updates which links are paused, so that no call waits for a peer that cannot respond. All links
   * are paused while this node is waiting for founders, has withdrawn or was rolled back. A single
   * link is paused if its peer has withdrawn or has a conflicting history. Call it whenever member
   * health may have changed.
   */
  review(): void {
    const { liveness, guard } = this.#options
    const health = liveness.health()
    const hasPartitionTable = health.some(({ progress }) => (progress?.tableVersion ?? 0) > 0)
    if (hasPartitionTable) this.#formation.end()
    const isIsolated =
      this.#formation.awaited.length > 0 || liveness.isWithdrawn || guard.isRolledBack
    const paused = health.filter(
      ({ id, vitals }) => isIsolated || vitals?.isWithdrawn || guard.conflictWith(id),
    )
    this.network.pause(new Set(paused.map(({ id }) => id)))
  }

  async close(): Promise<void> {
    this.#isClosing = true
    await this.#formation.close()
    await this.#transport?.close()
  }

  #stallReason(peer: NodeId): string | undefined {
    const { hello, liveness } = this.#options
    const stalled = [hello().node, peer].find((id) => isStarved(liveness.stallsOf(id)))
    return stalled && lateAfterStalls(stalled)
  }

  #listen(): void {
    this.network.listen(DISK_CLOCK_CHANNEL, {
      receive: (from, payload) => {
        const isValid = this.#options.guard.receive(from, payload)
        this.review()
        return isValid
      },
    })
    this.network.listen(HEARTBEAT_CHANNEL, {
      receive: (from, payload) => {
        const isHeartbeat = this.#options.liveness.receive(from, payload)
        this.#isRefused = this.#options.stopIfMemberTooOld()
        this.review()
        return isHeartbeat
      },
    })
    this.network.listen(FORMATION_CHANNEL, {
      receive: (_from, payload) => {
        this.#formation.receive(payload)
        this.review()
        return true
      },
    })
  }

  #callbacks(): TransportCallbacks {
    const { hello, admit, requiresTls, onRefused, liveness, mayTunnel } = this.#options
    return {
      counts: this.dropped,
      hello,
      admit,
      requiresTls,
      isSlow: (peer) => liveness.expectsStalls(peer),
      relaysFor: (peer) => (mayTunnel() ? liveness.tunnelRelaysTo(peer) : undefined),
      onAccepted: (peer, relay) => liveness.take({ kind: 'accepted', peer, relay }),
      onMessage: (from, channel, payload) => this.#receive(from, channel, payload),
      onConnected: (peer) => this.#connected(peer),
      onDisconnected: (peer, reason) => this.#disconnected(peer, reason),
      onDrain: (peer) => this.network.drained(peer),
      onUnreachable: (peer, reason, attempt) => this.#unreachable(peer, reason, attempt),
      onUntrustedCertificate: (host, reason) =>
        this.#reachability.rejectedCertificate(host, reason),
      onUnencryptedPeer: (peer) => this.#reachability.rejectedUnencrypted(peer),
      onDuplicate: (node, host) => liveness.refusedDuplicate({ node, host }),
      onRefused: (peer, reason, epoch) => {
        this.#reachability.refused(peer, reason, epoch, { isNew: hello().isJoining })
        onRefused(peer, reason, epoch)
      },
    }
  }

  /**
   * Dispatches a frame. Any accepted frame, except a disk clock, counts as a sign that its sender
   * is alive.
   */
  #receive(from: NodeId, channel: Channel, payload: Uint8Array): void {
    const { guard, liveness } = this.#options
    if (this.#isRefused) return
    if (channel !== DISK_CLOCK_CHANNEL) {
      if (!guard.accepts(from, channel)) return
      liveness.take({ kind: 'heard', from })
    }
    if (!this.network.receive(from, channel, payload)) this.dropped.malformed++
  }

  #connected(peer: NodeId): void {
    this.#options.guard.greet(peer)
    const relay = this.#transport?.relayTo(peer)
    if (relay === undefined) this.#reachability.reached(peer)
    else this.#reachability.tunnelled(peer, relay)
    this.#options.liveness.take({ kind: 'connected', peer })
    this.network.connected(peer)
    this.#formation.connected(peer)
    this.review()
  }

  #disconnected(peer: NodeId, reason: string): void {
    this.network.disconnected(peer)
    this.#unreachable(peer, reason)
  }

  #unreachable(peer: NodeId, reason: string, attempt?: FailedAttempt): void {
    const { liveness } = this.#options
    if (attempt !== undefined) this.#reachability.attempted(peer, reason, attempt)
    if (attempt?.kind === 'no-listener') liveness.take({ kind: 'refused', peer })
    if (!this.#isClosing) this.#reachability.failed(peer, reason, liveness.isLeaving(peer))
  }
}

const NO_CONTACT_REASON =
  'messages are lost in at least one direction; check the firewalls, and whether large packets are dropped (MTU)'

export type PeerLinksOptions = Pick<
  TransportCallbacks,
  'hello' | 'admit' | 'requiresTls' | 'onRefused'
> &
  Pick<FormationOptions, 'disk' | 'directory' | 'founders'> & {
    readonly liveness: Liveness
    readonly guard: RollbackGuard
    /** Reports whether all members support tunnels. */
    readonly mayTunnel: () => boolean
    /** Returns whether it has stopped the node. */
    readonly stopIfMemberTooOld: () => boolean
    /** Creates the transport; undefined for a single node. */
    readonly connect: ((callbacks: TransportCallbacks) => Transport) | undefined
    readonly report: Report
  }
