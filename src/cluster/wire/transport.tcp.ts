import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { Acceptor } from './acceptor.tcp.ts'
import { Dialer, isSame } from './dialer.tcp.ts'
import { PAYLOAD_BYTES_MAX } from './frame.ts'
import { type Dial, dialWith } from './socket.tcp.ts'
import {
  type Address,
  type Admission,
  type Channel,
  type Hello,
  type Peer,
  SECRET_BYTES_MIN,
  type Transport,
  type TransportLimits,
  type TransportOptions,
} from './transport.ts'

/**
 * The transport of a node: TLS over TCP. Throws when the configured certificate and its key do not
 * fit together.
 */
export class TcpTransport implements Transport {
  readonly #options: TransportOptions
  readonly #limits: TransportLimits
  readonly #dial: Dial
  readonly #acceptor: Acceptor
  readonly #ticker: NodeJS.Timeout
  #peers = new Map<NodeId, Peer>()
  readonly #dialers = new Map<NodeId, Dialer>()
  /** As they were set last; `#peers` is empty instead while this process stands back. */
  #wanted: readonly Peer[] = []
  #standingBack: NodeJS.Timeout | undefined

  constructor(options: TransportOptions) {
    assert(options.secret.length >= SECRET_BYTES_MIN, 'the cluster secret is too short')
    this.#options = options
    this.#limits = { ...TRANSPORT_LIMITS, ...options.limits }
    this.#dial = dialWith(options.tls)
    this.#acceptor = new Acceptor({
      transport: options,
      limits: this.#limits,
      confirm: (hello) => this.#confirm(hello),
      onAdmitted: ({ node, address }, host) => this.#dialers.get(node)?.returned(address, host),
    })
    this.#ticker = setInterval(() => this.#tick(), this.#limits.pingMs)
  }

  listen(): Promise<Address> {
    return this.#acceptor.listen()
  }

  async close(): Promise<void> {
    clearInterval(this.#ticker)
    clearTimeout(this.#standingBack)
    this.#setPeers([], 'this node is shutting down')
    await this.#acceptor.close()
  }

  setPeers(peers: readonly Peer[]): void {
    this.#wanted = peers
    if (this.#standingBack === undefined) this.#setPeers(peers, 'it is no longer a member')
  }

  /**
   * Ends all connections for a while, because one peer hears another process of this node. If each
   * of the two kept the peers that it has reached first, both could vote in the node's name.
   */
  #standBack(): void {
    this.#setPeers([], 'another process claims to be this node')
    // Random, so that two processes that stand back together do not return together.
    const pauseMs = this.#limits.backOffMaxMs * (1 + Math.random())
    this.#standingBack = setTimeout(() => {
      this.#standingBack = undefined
      this.setPeers(this.#wanted)
    }, pauseMs)
  }

  #setPeers(peers: readonly Peer[], reason: string): void {
    const self = this.#options.hello().node
    this.#peers = new Map(peers.filter(({ id }) => id !== self).map((peer) => [peer.id, peer]))
    for (const [id, dialer] of [...this.#dialers]) {
      if (this.#peers.has(id)) continue
      this.#dialers.delete(id)
      dialer.stop(reason)
    }
    this.#acceptor.recheck((hello) => this.#confirm(hello).admit)
    for (const [id, peer] of this.#peers) {
      const dialer = this.#dialers.get(id)
      if (dialer) dialer.update(peer)
      else this.#dialers.set(id, this.#dialerOf(peer))
    }
  }

  send(to: NodeId, channel: Channel, payload: Uint8Array): boolean {
    const { counts } = this.#options
    if (payload.length > PAYLOAD_BYTES_MAX) counts.oversized++
    else if (this.#dialers.get(to)?.send(channel, payload)) return true
    else counts.unsent++
    return false
  }

  isConnected(peer: NodeId): boolean {
    return this.#dialers.get(peer)?.isConnected ?? false
  }

  isClear(peer: NodeId): boolean {
    return this.#dialers.get(peer)?.isClear ?? false
  }

  #dialerOf(peer: Peer): Dialer {
    return new Dialer(peer, {
      transport: this.#options,
      limits: this.#limits,
      dial: this.#dial,
      onDuplicate: () => this.#standBack(),
    })
  }

  #confirm({ node, incarnation }: Hello): Admission {
    const peer = this.#peers.get(node)
    if (peer === undefined) return { admit: false, reason: 'not-a-member' }
    return isSame(peer, incarnation)
      ? { admit: true }
      : { admit: false, reason: 'other-incarnation' }
  }

  #tick(): void {
    for (const dialer of this.#dialers.values()) dialer.tick()
    this.#acceptor.tick()
  }
}

/** The default limits. */
export const TRANSPORT_LIMITS: TransportLimits = {
  // Some hundred batches, more than the largest frame.
  consensusQueueBytes: 16 * 1_024 * 1_024,
  // Several of the largest frames of replicas (some 9 MiB). Lost ones are fetched again, which
  // costs more than waiting.
  mapQueueBytes: 32 * 1_024 * 1_024,
  // What a fast network carries in a few milliseconds; more would only wait here.
  bulkQueueBytes: 2 * 1_024 * 1_024,
  // Ten times the members of a large cluster, all dialing at once.
  pendingHandshakes: 64,
  // Three clusters of five nodes behind one address, all dialing at once; a quarter of all.
  pendingHandshakesPerHost: 16,
  // Enough for a peer whose disk takes seconds to keep a pin.
  handshakeMs: 5_000,
  // A dead link is noticed after three to four of these: within three seconds.
  pingMs: 700,
  // A restarted process listens again within this time; a missing one is tried every other second.
  backOffMs: 50,
  backOffMaxMs: 2_000,
}
