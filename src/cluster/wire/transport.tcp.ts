import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { Acceptor } from './acceptor.tcp.ts'
import { Dialer, matchesIncarnation } from './dialer.tcp.ts'
import { PAYLOAD_BYTES_MAX } from './frame.ts'
import { createDial, type Dial } from './socket.tcp.ts'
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
 * A node's transport: TLS over TCP. The constructor throws if the configured certificate does not
 * match its key.
 */
export class TcpTransport implements Transport {
  readonly #options: TransportOptions
  readonly #limits: TransportLimits
  readonly #dial: Dial
  readonly #acceptor: Acceptor
  readonly #ticker: NodeJS.Timeout
  #peers = new Map<NodeId, Peer>()
  readonly #dialers = new Map<NodeId, Dialer>()
  /** Peers from the last `setPeers` call. While connections are suspended, `#peers` is empty. */
  #configuredPeers: readonly Peer[] = []
  #resumeTimer: NodeJS.Timeout | undefined

  constructor(options: TransportOptions) {
    assert(options.secret.length >= SECRET_BYTES_MIN, 'the cluster secret is too short')
    this.#options = options
    this.#limits = { ...TRANSPORT_LIMITS, ...options.limits }
    this.#dial = createDial(options.tls)
    this.#acceptor = new Acceptor({
      transport: options,
      limits: this.#limits,
      confirm: (hello) => this.#checkMembership(hello),
      onAdmitted: ({ node, address }, host) => this.#dialers.get(node)?.peerDialedIn(address, host),
      addressOf: (peer) => this.#dialers.get(peer)?.directRoute?.address,
    })
    this.#ticker = setInterval(() => this.#tick(), this.#limits.pingMs)
  }

  listen(): Promise<Address> {
    return this.#acceptor.listen()
  }

  async close(): Promise<void> {
    clearInterval(this.#ticker)
    clearTimeout(this.#resumeTimer)
    this.#applyPeers([], 'this node is shutting down')
    await this.#acceptor.close()
  }

  setPeers(peers: readonly Peer[]): void {
    this.#configuredPeers = peers
    if (this.#resumeTimer === undefined) this.#applyPeers(peers, 'it is no longer a member')
  }

  /**
   * Closes all connections for a while, after a peer has reported a second process with this node's
   * id. If each process kept the peers that it reached first, both could vote as this node.
   */
  #suspendConnections(): void {
    this.#applyPeers([], 'another process claims to be this node')
    // The jitter keeps two processes that are suspended together from resuming together.
    const pauseMs = this.#limits.backOffMaxMs * (1 + Math.random())
    this.#resumeTimer = setTimeout(() => {
      this.#resumeTimer = undefined
      this.setPeers(this.#configuredPeers)
    }, pauseMs)
  }

  #applyPeers(peers: readonly Peer[], reason: string): void {
    const self = this.#options.hello().node
    this.#peers = new Map(peers.filter(({ id }) => id !== self).map((peer) => [peer.id, peer]))
    for (const [id, dialer] of [...this.#dialers]) {
      if (this.#peers.has(id)) continue
      this.#dialers.delete(id)
      dialer.stop(reason)
    }
    this.#acceptor.recheck((hello) => this.#checkMembership(hello).admit)
    for (const [id, peer] of this.#peers) {
      const dialer = this.#dialers.get(id)
      if (dialer) dialer.update(peer)
      else this.#dialers.set(id, this.#createDialer(peer))
    }
  }

  send(to: NodeId, channel: Channel, payload: Uint8Array): boolean {
    const { counts } = this.#options
    if (payload.length > PAYLOAD_BYTES_MAX) {
      counts.oversized++
      return false
    }
    if (this.#dialers.get(to)?.send(channel, payload)) return true
    counts.unsent++
    return false
  }

  isConnected(peer: NodeId): boolean {
    return this.#dialers.get(peer)?.isConnected ?? false
  }

  isUnencrypted(peer: NodeId): boolean {
    return this.#dialers.get(peer)?.isUnencrypted ?? false
  }

  relayTo(peer: NodeId): NodeId | undefined {
    return this.#dialers.get(peer)?.relay
  }

  #createDialer(peer: Peer): Dialer {
    return new Dialer(peer, {
      transport: this.#options,
      limits: this.#limits,
      dial: this.#dial,
      routeTo: (relay) => this.#dialers.get(relay)?.directRoute,
      onDuplicate: () => this.#suspendConnections(),
    })
  }

  #checkMembership({ node, incarnation }: Hello): Admission {
    const peer = this.#peers.get(node)
    if (peer === undefined) return { admit: false, reason: 'not-a-member' }
    return matchesIncarnation(peer, incarnation)
      ? { admit: true }
      : { admit: false, reason: 'other-incarnation' }
  }

  #tick(): void {
    for (const dialer of this.#dialers.values()) dialer.tick()
    this.#acceptor.tick()
  }
}

export const TRANSPORT_LIMITS: TransportLimits = {
  // Room for a few hundred batches, and for more than the largest frame.
  consensusQueueBytes: 16 * 1_024 * 1_024,
  // Several of the largest replica frames (about 9 MiB each). A dropped frame must be fetched
  // again, which costs more than queueing it.
  mapQueueBytes: 32 * 1_024 * 1_024,
  // A fast network carries this much in a few milliseconds. A longer queue would only add delay.
  bulkQueueBytes: 2 * 1_024 * 1_024,
  // Ten times the member count of a large cluster, all dialing concurrently.
  pendingHandshakes: 64,
  // Three five-node clusters behind one address, all dialing concurrently. A quarter of the total.
  pendingHandshakesPerHost: 16,
  // Long enough for a peer whose disk takes seconds to persist a pinned incarnation.
  handshakeMs: 5_000,
  // A dead link is detected after three to four intervals, so within three seconds.
  pingMs: 700,
  // A restarted process is listening again within this range. A peer that stays down is dialed
  // every one to two seconds, because of jitter.
  backOffMs: 50,
  backOffMaxMs: 2_000,
}
