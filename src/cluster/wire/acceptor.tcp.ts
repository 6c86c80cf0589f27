import { randomBytes } from 'node:crypto'
import type { Server, Socket } from 'node:net'
import type { NodeId } from '../../base/ids.ts'
import { Claims } from './claims.ts'
import { Connection, SILENT_TICKS_MAX } from './connection.tcp.ts'
import type { DropReason } from './count.ts'
import {
  AcceptingHandshake,
  type Introduction,
  NONCE_BYTES,
  type Purpose,
  type SessionKeys,
} from './handshake.ts'
import { Relay } from './relay.tcp.ts'
import { needsMacs, SecretTlsServer } from './secret-tls.tcp.ts'
import { type BoundSocket, createPeerServer, withTls } from './socket.tcp.ts'
import { withTlsOffer } from './tls-offer.ts'
import {
  type Address,
  type Admission,
  type Channel,
  CLOSE_CHANNEL,
  type Hello,
  type RefusalReason,
  SLOW_PEER_FACTOR,
  type TransportLimits,
  type TransportOptions,
} from './transport.ts'

/**
 * Accepts the connections on which peers send to this node. A connection is pending until its
 * handshake is complete and the peer is admitted.
 */
export class Acceptor {
  readonly #options: AcceptorOptions
  readonly #server: Server
  readonly #secretTls: SecretTlsServer
  /**
   * Pending connections by remote endpoint, oldest first. Their number, their duration and the
   * memory of each are limited.
   */
  readonly #pending = new Map<string, PendingHandshake>()
  readonly #claims: Claims<Inbound>
  readonly #relay = new Relay()

  constructor(options: AcceptorOptions) {
    this.#options = options
    // A node's second connection must wait for longer than a silent first connection stays open,
    // which is one tick more than `SILENT_TICKS_MAX`.
    this.#claims = new Claims((SILENT_TICKS_MAX + 2) * options.limits.pingMs)
    const { tls, onUntrustedCertificate, invitations } = options.transport
    this.#secretTls = new SecretTlsServer(options.transport, {
      onNode: (socket) => this.#greet(withTls(socket)),
      onInvited: (socket, invitation) => {
        this.#removePending(endpointKey(socket))
        invitations?.serve(socket, invitation)
      },
    })
    this.#server = createPeerServer(tls, {
      onRaw: (socket) => this.#trackPending(socket),
      onReady: (bound) => this.#greet(bound),
      onUntrustedCertificate: (host, reason) => onUntrustedCertificate?.(host, reason),
    })
  }

  listen(): Promise<Address> {
    const { promise, resolve, reject } = Promise.withResolvers<Address>()
    const { host, port } = this.#options.transport.listen
    this.#server.once('error', reject)
    this.#server.listen({ host, port }, () => {
      this.#server.off('error', reject)
      // Ignore errors such as running out of file descriptors. The peer will dial again.
      this.#server.on('error', () => {})
      const bound = this.#server.address()
      const isTcpAddress = typeof bound === 'object' && bound !== null
      resolve({ host, port: isTcpAddress ? bound.port : port })
    })
    return promise
  }

  async close(): Promise<void> {
    this.recheck(() => false)
    for (const key of [...this.#pending.keys()]) this.#evict(key)
    await new Promise((resolve) => this.#server.close(resolve))
  }

  tick(): void {
    const { limits, transport } = this.#options
    for (const inbound of this.#claims.holders) {
      const { connection, hello } = inbound
      this.#closeIfForbidden(inbound)
      // Allow no extra time while a second connection of the node is waiting. Otherwise its wait
      // would expire first, and it would be rejected as a clone.
      const getsExtraTime = transport.isSlow?.(hello.node) && !this.#claims.isContested(hello.node)
      connection.tick(getsExtraTime)
    }
    for (const duplicate of this.#claims.tick(limits.pingMs)) {
      this.#denyAdmission(duplicate, 'duplicate')
      // The source of a tunnelled connection is its relay.
      const { hello, host, purpose } = duplicate
      transport.onDuplicate?.(hello.node, purpose ? hello.address : host)
    }
    this.#relay.tick()
  }

  /** Closes the connections of the peers that `isAllowed` rejects. */
  recheck(isAllowed: (hello: Hello) => boolean): void {
    for (const { connection, hello } of this.#claims.holders) {
      if (!isAllowed(hello)) connection.end('the membership has changed')
    }
    this.#relay.recheck(isAllowed)
  }

  /** Tracks a new connection, and limits the duration and number of pending connections. */
  #trackPending(socket: Socket): void {
    const { limits } = this.#options
    const key = endpointKey(socket)
    // The key may be in use: all sockets that closed before they were accepted share one key, and a
    // remote endpoint may reconnect before the close event of its previous socket.
    this.#evict(key)
    const pending: PendingHandshake = {
      socket,
      host: socket.remoteAddress,
      deadline: setTimeout(() => this.#evict(key), limits.handshakeMs * SLOW_PEER_FACTOR),
      isSettled: false,
    }
    this.#pending.set(key, pending)
    // With TLS, errors are reported by the wrapping TLS socket.
    socket.on('error', () => {})
    socket.on('close', () => {
      if (this.#pending.get(key) === pending) this.#evict(key)
    })
    // A legitimate handshake takes milliseconds, so the oldest pending one is the most suspicious.
    const pendingKeys = [...this.#pending.keys()]
    const sameHostKeys = pendingKeys.filter(
      (other) => this.#pending.get(other)?.host === pending.host,
    )
    this.#evictOldest(sameHostKeys, limits.pendingHandshakesPerHost)
    this.#evictOldest(pendingKeys, limits.pendingHandshakes)
  }

  /** Evicts the first of `keys`, which is the oldest, if there are more than `limit`. */
  #evictOldest(keys: readonly string[], limit: number): void {
    const [oldest] = keys
    if (keys.length > limit && oldest !== undefined) this.#evict(oldest)
  }

  #evict(key: string): void {
    const pending = this.#pending.get(key)
    if (pending === undefined) return
    this.#countError(key, 'unauthenticated')
    this.#removePending(key)
    pending.socket.destroy()
  }

  #removePending(key: string): void {
    clearTimeout(this.#pending.get(key)?.deadline)
    this.#pending.delete(key)
  }

  /** Starts the handshake. It runs again inside TLS if the dialer accepts the offer of TLS. */
  #greet({ socket, isEncrypted, channelBinding }: BoundSocket): void {
    const { transport } = this.#options
    const key = endpointKey(socket)
    const offersTls = !isEncrypted && transport.requiresTls !== undefined
    const nonce = randomBytes(NONCE_BYTES)
    const handshake = new AcceptingHandshake(
      {
        secret: transport.secret,
        nonce: offersTls ? withTlsOffer(nonce) : nonce,
        channelBinding: channelBinding(),
      },
      transport.previousSecret,
    )
    let inbound: Inbound | undefined
    const connection = new Connection(socket, {
      onTls: offersTls ? (raw) => this.#secretTls.accept(raw) : undefined,
      onPiece: (piece) => {
        // A dialer sends only one piece.
        if (inbound !== undefined)
          return this.#failHandshake({ connection, key, fault: 'malformed' })
        const introduction = handshake.verifyIntroduction(piece)
        if (!introduction.ok) {
          return this.#failHandshake({ connection, key, fault: introduction.error })
        }
        const { hello, purpose } = introduction.value
        if (!isEncrypted && transport.requiresTls?.()) {
          transport.onUnencryptedPeer?.(hello.node)
          return this.#failHandshake({ connection, key, fault: 'refused' })
        }
        const host = socket.remoteAddress ?? ''
        const introduced = { connection, hello, purpose, key, host, handshake, isEncrypted }
        inbound = introduced
        this.#admit(introduction.value).then(
          (admission) => this.#completeHandshake(introduced, admission),
          () => connection.end('could not check whether the peer is allowed to connect'),
        )
      },
      onMessage: (channel, payload) => {
        if (inbound === undefined) return
        if (inbound.purpose?.kind === 'probe') this.#answerProbe(inbound, channel)
        else if (channel === CLOSE_CHANNEL) connection.end('the direct link has healed')
        else transport.onMessage(inbound.hello.node, channel, payload)
      },
      onDropped: (fault) => this.#countError(key, fault),
      onEnd: () => {
        if (inbound !== undefined) this.#ended(inbound)
      },
    })
    connection.sendPiece(handshake.greet())
  }

  async #admit({ to, sought, hello }: Introduction): Promise<Admission> {
    // The peer meant to dial another node. Reject it: the response still tells it which node it has
    // reached, and admitting it would close its real connection to this node.
    if (to !== this.#options.transport.hello().node) return { admit: false, reason: 'not-a-member' }
    return this.#options.transport.admit(hello, sought)
  }

  /**
   * Sends the admission decision. If the peer already has another connection, the response is
   * deferred until `Claims` has resolved the conflict.
   */
  #completeHandshake(inbound: Inbound, decision: Admission): void {
    const { connection, hello, purpose } = inbound
    if (connection.hasEnded) return
    // Confirm the decision, because the membership may have changed in the meantime. The rest of
    // this function is synchronous, so it cannot change again.
    const admission = decision.admit ? this.#options.confirm(hello) : decision
    if (!admission.admit) {
      this.#denyAdmission(inbound, admission.reason)
      return
    }
    // A request for a tunnel and a probe do not compete with the peer's connection. A probe stays
    // pending, which limits its duration.
    if (purpose?.kind === 'relay') this.#openTunnel(inbound, purpose.node)
    else if (purpose?.kind === 'probe') this.#open(inbound)
    else this.#claim(inbound)
  }

  /** Opens the connection, unless it has to wait for another connection of its peer. */
  #claim(inbound: Inbound): void {
    const { connection, hello, purpose, key } = inbound
    this.#closeIfForbidden(inbound)
    if (connection.hasEnded) return
    const holder = this.#claims.add(hello.node, inbound)
    if (holder !== undefined) {
      // Probe the existing connection. A rebooted machine responds with a TCP reset, which closes
      // the stale connection immediately.
      holder.connection.sendFrame([])
      return
    }
    this.#open(inbound)
    this.#removePending(key)
    this.#options.transport.onAccepted?.(hello.node, purpose?.node)
    // A tunnelled connection reveals neither the peer's IP address, nor that the direct link works.
    if (purpose === undefined) this.#options.onAdmitted(hello, inbound.host)
  }

  /** Closes a tunnel that this node could not answer. Its dialer may be unable to know that. */
  #closeIfForbidden({ connection, hello, purpose, key }: Inbound): void {
    if (purpose === undefined || this.#options.transport.relaysFor?.(hello.node)) return
    this.#settle(key)
    connection.end('there must be no tunnel between the two nodes')
  }

  #open(inbound: Inbound): void {
    const keys = this.#respond(inbound, { admit: true })
    const hasMacs = needsMacs(inbound.isEncrypted, this.#options.transport)
    inbound.connection.open(hasMacs ? keys : undefined)
  }

  /** Connects a member to another one that this node reaches directly, so there is one hop only. */
  #openTunnel(inbound: Inbound, to: NodeId): void {
    const { connection, hello, key } = inbound
    const address = to === hello.node ? undefined : this.#options.addressOf(to)
    if (address === undefined) {
      // This is no error: the dialer asks whenever a member has just failed.
      this.#settle(key)
      this.#denyAdmission(inbound, 'not-a-member')
      return
    }
    this.#respond(inbound, { admit: true })
    this.#removePending(key)
    this.#relay.open(connection.release(), hello, to, address)
  }

  /** Confirms that the large message of a probe has arrived. The dialer then closes. */
  #answerProbe({ connection, key }: Inbound, channel: Channel): void {
    this.#settle(key)
    connection.sendFrame([{ channel, payload: new Uint8Array(0) }])
  }

  #ended(inbound: Inbound): void {
    for (const next of this.#claims.end(inbound.hello.node, inbound)) {
      this.#completeHandshake(next, { admit: true })
    }
  }

  #denyAdmission(inbound: Inbound, reason: RefusalReason): void {
    this.#respond(inbound, { admit: false, reason })
    this.#countError(inbound.key, 'refused')
    inbound.connection.finish()
  }

  #respond({ connection, handshake }: Inbound, admission: Admission): SessionKeys {
    const { answer, keys } = handshake.answer(this.#options.transport.hello(), admission)
    connection.sendPiece(answer)
    return keys
  }

  #failHandshake({ connection, key, fault }: HandshakeFailure): void {
    this.#countError(key, fault)
    connection.end(`its handshake is ${fault}`)
  }

  /** Counts a connection error. During the handshake only the first error is counted. */
  #countError(key: string, fault: DropReason): void {
    if (this.#pending.get(key)?.isSettled) return
    this.#settle(key)
    this.#options.transport.counts[fault]++
  }

  #settle(key: string): void {
    const pending = this.#pending.get(key)
    if (pending) pending.isSettled = true
  }
}

export type AcceptorOptions = {
  readonly transport: TransportOptions
  readonly limits: TransportLimits
  /** Makes the final, synchronous decision on a node that passed the admission check. */
  confirm(hello: Hello): Admission
  /** Called when a direct connection is admitted. `host` is the IP address that it comes from. */
  onAdmitted(hello: Hello, host: string): void
  /** Returns the address of this node's connection to a member, if that is up and direct. */
  addressOf(peer: NodeId): Address | undefined
}

type PendingHandshake = {
  readonly socket: Socket
  /** Remote IP address, or undefined if the connection closed before it was accepted. */
  readonly host: string | undefined
  readonly deadline: NodeJS.Timeout
  /** Whether the end of the connection must not be counted as an error, or not again. */
  isSettled: boolean
}

/** A connection whose peer has proved that it knows the secret. */
type Inbound = {
  readonly connection: Connection
  readonly hello: Hello
  readonly purpose: Purpose | undefined
  /** The connection's key in `#pending`, until it is admitted. */
  readonly key: string
  readonly host: string
  readonly handshake: AcceptingHandshake
  readonly isEncrypted: boolean
}

type HandshakeFailure = {
  readonly connection: Connection
  readonly key: string
  readonly fault: DropReason
}

/** Returns a key for the remote endpoint. A raw socket and its TLS socket have the same key. */
function endpointKey({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`
}
