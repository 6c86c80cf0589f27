import { randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import { backOffMs } from '../../base/back-off.ts'
import { formatAddress, parseAddress } from './address.ts'
import { certificateFault } from './certificate.ts'
import { Connection, type EndCause } from './connection.tcp.ts'
import { DialingHandshake, NONCE_BYTES } from './handshake.ts'
import { needsMacs, startTls } from './secret-tls.tcp.ts'
import { SendQueue } from './send-queue.ts'
import { type BoundSocket, type Dial, hasExpired, withTls } from './socket.tcp.ts'
import { SHARED_BYTES_MAX } from './splitter.ts'
import { offersTls } from './tls-offer.ts'
import {
  type Admission,
  type Channel,
  CONSENSUS_CHANNEL,
  type FailedAttempt,
  type Hello,
  type Peer,
  SLOW_PEER_FACTOR,
  type TransportLimits,
  type TransportOptions,
} from './transport.ts'

/**
 * Maintains the connection on which this node sends to one peer. It dials, performs the handshake,
 * and reconnects when the connection closes.
 */
export class Dialer {
  readonly #options: DialerOptions
  #peer: Peer
  /** The address of the current connection, or of the next attempt. */
  #address: string
  /** The address that the peer advertised when it last dialed this node. */
  #advertisedAddress: string | undefined
  /** The peer's source IP with its advertised port. Set only if it advertised a host name. */
  #observedAddress: string | undefined
  #connection: Connection | undefined
  #isEncrypted = false
  #outbox: SendQueue
  /** The peer's incarnation. It is defined only while the connection is up. */
  #incarnation: string | undefined
  /** Whether this node has sent proof of its secret, by TLS or handshake, and awaits a response. */
  #awaitsResponse = false
  /** Whether the current attempt is still waiting for the peer's greeting. */
  #awaitsGreeting = false
  /** Whether this attempt uses the previous secret, because the current secret got no response. */
  #usesPreviousSecret = false
  #failures = 0
  #retryTimer: NodeJS.Timeout | undefined
  #handshakeTimer: NodeJS.Timeout | undefined
  #drainImmediate: NodeJS.Immediate | undefined
  #isNextTickDrainQueued = false
  #isStopped = false

  constructor(peer: Peer, options: DialerOptions) {
    this.#peer = peer
    this.#address = peer.address
    this.#options = options
    this.#outbox = new SendQueue(options.limits)
    this.#dial()
  }

  get isConnected(): boolean {
    return this.#incarnation !== undefined
  }

  get isUnencrypted(): boolean {
    return this.isConnected && !this.#isEncrypted
  }

  /**
   * Applies a change to the peer's committed data. The connection is closed immediately if it leads
   * to another incarnation, or if the peer has moved to an address other than the connection's.
   */
  update(peer: Peer): void {
    const hasMoved = peer.address !== this.#peer.address
    this.#peer = peer
    const isOtherIncarnation =
      this.#incarnation !== undefined && !matchesIncarnation(peer, this.#incarnation)
    // The dialer may have found the peer at its new address before that address was committed.
    const isAtOldAddress = hasMoved && peer.address !== this.#address
    if (isAtOldAddress || isOtherIncarnation) this.#connection?.end('the membership has changed')
    if (hasMoved) this.#retryNow(peer.address)
  }

  /**
   * Records that the peer has connected from `host` and advertised `address`. Dials immediately,
   * unless a connection to the peer is already open.
   */
  peerDialedIn(address: string, host: string): void {
    const advertised = parseAddress(address)
    const isHostName = advertised !== undefined && isIP(advertised.host) === 0
    this.#advertisedAddress = address
    this.#observedAddress = isHostName ? formatAddress({ host, port: advertised.port }) : undefined
    this.#retryNow(address)
  }

  #retryNow(address: string): void {
    if (this.#isStopped) return
    // Restart a pending attempt, because TCP backs off its retries while a peer is offline.
    if (this.#connection?.isConnecting) this.#connection.end('the peer is back online')
    if (this.#connection !== undefined) return
    this.#failures = 0
    this.#address = address
    this.#dial()
  }

  /**
   * Queues a message. Messages from one event loop iteration are sent together. A consensus message
   * flushes the queue at the end of the current callback instead, because all members wait for it,
   * and one iteration may handle many requests.
   */
  send(channel: Channel, payload: Uint8Array): boolean {
    if (!this.isConnected || !this.#outbox.add(channel, payload)) return false
    if (channel === CONSENSUS_CHANNEL) this.#drainOnNextTick()
    else this.#drainImmediate ??= setImmediate(() => this.#drain())
    return true
  }

  #drainOnNextTick(): void {
    if (this.#isNextTickDrainQueued) return
    this.#isNextTickDrainQueued = true
    process.nextTick(() => {
      this.#isNextTickDrainQueued = false
      this.#drain()
    })
  }

  tick(): void {
    this.#connection?.tick(this.#isSlow)
  }

  get #isSlow(): boolean {
    return this.#options.transport.isSlow?.(this.#peer.id) ?? false
  }

  /** Closes the connection, and stops dialing permanently. */
  stop(reason: string): void {
    this.#isStopped = true
    clearTimeout(this.#retryTimer)
    clearImmediate(this.#drainImmediate)
    this.#connection?.end(reason)
  }

  #dial(): void {
    clearTimeout(this.#retryTimer)
    const { dial } = this.#options
    const address = parseAddress(this.#address)
    if (address === undefined) {
      this.#failed(`${this.#address} is not a valid host:port`, 'no-answer')
      return
    }
    this.#awaitsGreeting = true
    this.#connectOn(dial(address))
    this.#limitHandshake(1)
  }

  /**
   * Closes the connection unless the handshake completes in time. If one end is starved of CPU, the
   * timeout is granted up to `SLOW_PEER_FACTOR` times, which `round` counts.
   */
  #limitHandshake(round: number): void {
    this.#handshakeTimer = setTimeout(() => {
      const mayWait = this.#isSlow && round < SLOW_PEER_FACTOR && !this.#connection?.isConnecting
      if (mayWait) this.#limitHandshake(round + 1)
      else this.#connection?.end(TIMED_OUT, 'timeout')
    }, this.#options.limits.handshakeMs)
  }

  /** Runs the handshake on a socket. If the greeting offers TLS, starts over inside TLS. */
  #connectOn({ socket, isEncrypted, channelBinding }: BoundSocket): void {
    const { transport } = this.#options
    let staysUnencrypted = false
    const connection = new Connection(socket, {
      onPiece: (piece) => {
        this.#awaitsGreeting = false
        if (isEncrypted || staysUnencrypted) return handlePiece(piece)
        if (transport.requiresTls !== undefined && offersTls(piece)) {
          this.#awaitsResponse = true
          const tlsSocket = startTls(connection.release(), this.#secret)
          return this.#connectOn(withTls(tlsSocket))
        }
        if (transport.requiresTls?.()) return connection.end(CANNOT_ENCRYPT)
        staysUnencrypted = true
        handlePiece(piece)
      },
      onMessage: () => {
        transport.counts.malformed++
        connection.end('the peer sent a message in the wrong direction on a one-way connection')
      },
      onDropped: (reason) => transport.counts[reason]++,
      onDrain: () => this.#drain(),
      onEnd: (reason, cause) => this.#ended(reason, cause, connection.errorCode),
    })
    const handlePiece = this.#createHandshakeHandler(connection, channelBinding)
    this.#connection = connection
    this.#isEncrypted = isEncrypted
  }

  get #secret(): Uint8Array {
    const { secret, previousSecret } = this.#options.transport
    return this.#usesPreviousSecret && previousSecret ? previousSecret : secret
  }

  /** Returns a handler for the handshake pieces: first the greeting, then the response. */
  #createHandshakeHandler(connection: Connection, channelBinding: () => Uint8Array) {
    const { transport } = this.#options
    let handshake: DialingHandshake | undefined
    return (piece: Uint8Array) => {
      if (handshake === undefined) {
        handshake = new DialingHandshake({
          secret: this.#secret,
          nonce: randomBytes(NONCE_BYTES),
          channelBinding: channelBinding(),
        })
        const { id, incarnation } = this.#peer
        const request = { to: id, sought: incarnation, hello: transport.hello() }
        const introduction = handshake.introduce(piece, request)
        this.#awaitsResponse = introduction.ok
        if (introduction.ok) return connection.sendPiece(introduction.value)
        transport.counts[introduction.error]++
        return connection.end('it uses a different protocol version')
      }
      this.#awaitsResponse = false
      const response = handshake.conclude(piece)
      if (!response.ok) {
        transport.counts[response.error]++
        return connection.end(`its handshake is ${response.error}`)
      }
      const { hello, admission, keys } = response.value
      // A rejection can stop this node permanently, so only the intended peer's response counts.
      if (hello.node !== this.#peer.id) {
        return connection.end(
          `a different node, ${hello.node}, is listening at the address of ${this.#peer.id}`,
        )
      }
      if (!admission.admit) {
        transport.onRefused(this.#peer.id, admission.reason, hello.epoch)
        if (admission.reason === 'duplicate') this.#options.onDuplicate()
        return connection.end(`it rejected this node: ${admission.reason}`)
      }
      connection.open(needsMacs(this.#isEncrypted, transport) ? keys : undefined)
      this.#admit(hello).then(
        (admission) => this.#completeHandshake(connection, hello, admission),
        () => connection.end('could not check whether the peer is allowed to connect'),
      )
    }
  }

  /** Completes the connection, or closes it, once both sides have made their admission decision. */
  #completeHandshake(connection: Connection, hello: Hello, decision: Admission): void {
    const { transport } = this.#options
    if (connection.hasEnded) return
    if (!decision.admit || !matchesIncarnation(this.#peer, hello.incarnation)) {
      transport.counts.refused++
      const reason = decision.admit ? 'other-incarnation' : decision.reason
      connection.end(`this node rejected it: ${reason}`)
      return
    }
    clearTimeout(this.#handshakeTimer)
    this.#incarnation = hello.incarnation
    this.#failures = 0
    transport.onConnected(this.#peer.id)
  }

  /** Runs the admission check. It is async so that an exception becomes a rejection. */
  async #admit(hello: Hello): Promise<Admission> {
    return this.#options.transport.admit(hello)
  }

  #ended(reason: string, cause: EndCause, errorCode: string | undefined): void {
    const wasConnected = this.isConnected
    const hint = this.#hint(cause)
    const failureKind = this.#failureKind(cause, errorCode)
    // If the current secret got no response, the next attempt tries the previous secret.
    const hasPreviousSecret = this.#options.transport.previousSecret !== undefined
    this.#usesPreviousSecret =
      hasPreviousSecret && this.#awaitsResponse && !this.#usesPreviousSecret
    this.#awaitsResponse = false
    this.#awaitsGreeting = false
    clearTimeout(this.#handshakeTimer)
    this.#connection = undefined
    this.#incarnation = undefined
    this.#outbox = new SendQueue(this.#options.limits)
    if (wasConnected) {
      this.#retryLater()
      this.#options.transport.onDisconnected(this.#peer.id, reason)
    } else if (this.#usesPreviousSecret && !this.#isStopped) {
      this.#retryTimer = setTimeout(() => this.#dial())
    } else {
      this.#failed(reason + hint, failureKind)
    }
  }

  #failureKind(cause: EndCause, errorCode: string | undefined): FailedAttempt['kind'] {
    if (!this.#awaitsGreeting) return 'answered'
    // With custom certificates, a node that responds may still fail TLS before its greeting.
    const mayHaveRejectedCertificate =
      cause === 'closed' && this.#options.transport.tls !== undefined
    if (mayHaveRejectedCertificate || certificateFault(errorCode) !== undefined) return 'answered'
    return errorCode === 'ECONNREFUSED' ? 'no-listener' : 'no-answer'
  }

  /**
   * Returns a hint at why a handshake failed, since the other side gives unauthenticated peers no
   * reason. Returns an empty string if there is no hint.
   */
  #hint(cause: EndCause): string {
    if (this.#awaitsResponse && cause === 'timeout') {
      if (this.#isSlow) return '; one of the two nodes has stalled recently: check their CPU'
      return '; check whether the peer is overloaded, or the network between the nodes drops large packets (MTU)'
    }
    if (this.#awaitsResponse) return '; check that both nodes have the same secret'
    const { tls } = this.#options.transport
    const wasClosedEarly = this.#awaitsGreeting && cause === 'closed'
    if (!wasClosedEarly || tls === undefined) return ''
    return hasExpired(tls.certificate, Date.now())
      ? '; the certificate of this node has expired: renew it'
      : "; the peer may have rejected this node's certificate: see the peer's log"
  }

  #failed(reason: string, kind: FailedAttempt['kind']): void {
    if (this.#isStopped) return
    const address = this.#address
    this.#address = this.#nextAddress()
    this.#retryLater()
    this.#options.transport.onUnreachable?.(this.#peer.id, reason, { address, kind })
  }

  /**
   * Returns the next address to try, cycling through all known addresses of the peer. If all
   * members have moved, they must find each other before they can commit their new addresses.
   * Trying a wrong address is safe, because the other side must prove its identity. The observed IP
   * address helps because DNS caches keep an old or negative result for 30 seconds or more.
   */
  #nextAddress(): string {
    const { address, otherAddress } = this.#peer
    const candidates = [address, otherAddress, this.#advertisedAddress, this.#observedAddress]
    const addresses = [...new Set(candidates.filter((candidate) => candidate !== undefined))]
    const nextIndex = addresses.indexOf(this.#address) + 1
    return addresses[nextIndex] ?? address
  }

  #retryLater(): void {
    if (this.#isStopped) return
    const { backOffMs: firstMs, backOffMaxMs: maxMs } = this.#options.limits
    this.#failures++
    const pauseMs = backOffMs({ firstMs, maxMs }, this.#failures)
    // Wait a random 50 to 100% of the pause, so that nodes that disconnected together do not retry
    // together.
    this.#retryTimer = setTimeout(() => this.#dial(), pauseMs * (0.5 + Math.random() / 2))
  }

  /** Sends queued messages until the socket is full, and reports when the queue has room again. */
  #drain(): void {
    clearImmediate(this.#drainImmediate)
    this.#drainImmediate = undefined
    const connection = this.#connection
    while (connection !== undefined && !connection.isFull) {
      const messages = this.#outbox.take(SHARED_BYTES_MAX)
      if (messages.length === 0) break
      connection.sendFrame(messages)
    }
    if (this.#outbox.drained()) this.#options.transport.onDrain?.(this.#peer.id)
  }
}

const TIMED_OUT = 'it did not complete the handshake in time'

const CANNOT_ENCRYPT = 'it does not support encryption, which this cluster requires: upgrade it'

export type DialerOptions = {
  readonly transport: TransportOptions
  readonly limits: TransportLimits
  readonly dial: Dial
  /**
   * Called when the peer rejects this process, because another process is connected as this node.
   */
  readonly onDuplicate: () => void
}

/** Reports whether `incarnation` matches the peer's committed incarnation, if it has one. */
export function matchesIncarnation(peer: Peer, incarnation: string): boolean {
  return peer.incarnation === undefined || peer.incarnation === incarnation
}
