import { randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import { backOffMs } from '../../base/back-off.ts'
import { formatAddress, parseAddress } from './address.ts'
import { certificateFault } from './certificate.ts'
import { Connection } from './connection.tcp.ts'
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
  type TransportLimits,
  type TransportOptions,
} from './transport.ts'

/**
 * Maintains the connection on which this node sends to one peer: dials, shakes hands, and starts
 * over when it ends.
 */
export class Dialer {
  readonly #options: DialerOptions
  #peer: Peer
  /** The address of the current connection, or of the next attempt. */
  #address: string
  /** The address that the peer named when it last dialed this node. */
  #saidAddress: string | undefined
  /** If that is a name: the IP address that it dialed from, with the port that it named. */
  #seenAddress: string | undefined
  #connection: Connection | undefined
  #isEncrypted = false
  #outbox: SendQueue
  /** The incarnation at the other end; the connection is up. */
  #incarnation: string | undefined
  /** This node has proved its secret, by TLS or by its introduction, and waits for the answer. */
  #isUnanswered = false
  /** Nothing has come from the other side yet. */
  #isUngreeted = false
  /** This attempt uses the previous secret, since the peer did not answer to the current one. */
  #usesPreviousSecret = false
  #failures = 0
  #retry: NodeJS.Timeout | undefined
  #deadline: NodeJS.Timeout | undefined
  #turn: NodeJS.Immediate | undefined
  #isHurrying = false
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

  get isClear(): boolean {
    return this.isConnected && !this.#isEncrypted
  }

  /**
   * The committed data of the peer has changed. A connection to another address or incarnation ends
   * at once.
   */
  update(peer: Peer): void {
    const hasMoved = peer.address !== this.#peer.address
    this.#peer = peer
    const isOther = this.#incarnation !== undefined && !isSame(peer, this.#incarnation)
    // The peer may have been found at its new address before that was committed.
    const isElsewhere = hasMoved && peer.address !== this.#address
    if (isElsewhere || isOther) this.#connection?.end('the membership has changed')
    if (hasMoved) this.#retryNow(peer.address)
  }

  /** The peer has dialed this node from `host` and names `address`: dials without further delay. */
  returned(address: string, host: string): void {
    const said = parseAddress(address)
    const isName = said !== undefined && isIP(said.host) === 0
    this.#saidAddress = address
    this.#seenAddress = isName ? formatAddress({ host, port: said.port }) : undefined
    this.#retryNow(address)
  }

  #retryNow(address: string): void {
    if (this.#isStopped) return
    // While a peer is away, TCP repeats a pending attempt less and less often.
    if (this.#connection?.isConnecting) this.#connection.end('the peer is back online')
    if (this.#connection !== undefined) return
    this.#failures = 0
    this.#address = address
    this.#dial()
  }

  /**
   * Messages of one turn of the event loop are sent together. Consensus messages leave at the end
   * of the callback, with everything queued by then, since all members wait for them and a turn may
   * have many requests.
   */
  send(channel: Channel, payload: Uint8Array): boolean {
    if (!this.isConnected || !this.#outbox.add(channel, payload)) return false
    if (channel === CONSENSUS_CHANNEL) this.#hurry()
    else this.#turn ??= setImmediate(() => this.#drain())
    return true
  }

  #hurry(): void {
    if (this.#isHurrying) return
    this.#isHurrying = true
    process.nextTick(() => {
      this.#isHurrying = false
      this.#drain()
    })
  }

  tick(): void {
    this.#connection?.tick()
  }

  /** Ends the connection and never dials again. */
  stop(reason: string): void {
    this.#isStopped = true
    clearTimeout(this.#retry)
    clearImmediate(this.#turn)
    this.#connection?.end(reason)
  }

  #dial(): void {
    clearTimeout(this.#retry)
    const { dial, limits } = this.#options
    const address = parseAddress(this.#address)
    if (address === undefined) {
      this.#failed(`${this.#address} is not a valid host:port`, 'no-answer')
      return
    }
    this.#isUngreeted = true
    this.#connectOn(dial(address))
    this.#deadline = setTimeout(() => this.#connection?.end(TIMED_OUT), limits.handshakeMs)
  }

  #connectOn({ socket, isEncrypted, channelBinding }: BoundSocket): void {
    const { transport } = this.#options
    let staysClear = false
    const connection = new Connection(socket, {
      onPiece: (piece) => {
        this.#isUngreeted = false
        if (isEncrypted || staysClear) return step(piece)
        if (transport.requiresTls !== undefined && offersTls(piece)) {
          this.#isUnanswered = true
          return this.#connectOn(withTls(startTls(connection.release(), this.#secret)))
        }
        if (transport.requiresTls?.()) return connection.end(CANNOT_ENCRYPT)
        staysClear = true
        step(piece)
      },
      onMessage: () => {
        transport.counts.malformed++
        connection.end('the peer sent a message in the wrong direction on a one-way connection')
      },
      onDropped: (reason) => transport.counts[reason]++,
      onDrain: () => this.#drain(),
      onEnd: (reason) => this.#ended(reason, connection.errorCode),
    })
    const step = this.#handshake(connection, channelBinding)
    this.#connection = connection
    this.#isEncrypted = isEncrypted
  }

  get #secret(): Uint8Array {
    const { secret, previousSecret } = this.#options.transport
    return (this.#usesPreviousSecret && previousSecret) || secret
  }

  /** Handles the arriving pieces: the greeting, then the answer. */
  #handshake(connection: Connection, channelBinding: () => Uint8Array) {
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
        const own = { to: id, sought: incarnation, hello: transport.hello() }
        const introduction = handshake.introduce(piece, own)
        this.#isUnanswered = introduction.ok
        if (introduction.ok) return connection.sendPiece(introduction.value)
        transport.counts[introduction.error]++
        return connection.end('it uses a different protocol version')
      }
      this.#isUnanswered = false
      const answer = handshake.conclude(piece)
      if (!answer.ok) {
        transport.counts[answer.error]++
        return connection.end(`its handshake is ${answer.error}`)
      }
      const { hello, admission, keys } = answer.value
      // A refusal may stop a node for good, so only one from the peer itself counts.
      if (hello.node !== this.#peer.id)
        return connection.end(
          `a different node, ${hello.node}, is listening at the address of ${this.#peer.id}`,
        )
      if (!admission.admit) {
        transport.onRefused(this.#peer.id, admission.reason, hello.epoch)
        if (admission.reason === 'duplicate') this.#options.onDuplicate()
        return connection.end(`it rejected this node: ${admission.reason}`)
      }
      connection.open(needsMacs(this.#isEncrypted, transport) ? keys : undefined)
      this.#admit(hello).then(
        (admission) => this.#decided(connection, hello, admission),
        () => connection.end('could not check whether the peer is allowed to connect'),
      )
    }
  }

  /** Both sides have decided on each other. */
  #decided(connection: Connection, hello: Hello, decision: Admission): void {
    const { transport } = this.#options
    if (connection.hasEnded) return
    if (!decision.admit || !isSame(this.#peer, hello.incarnation)) {
      transport.counts.refused++
      const reason = decision.admit ? 'other-incarnation' : decision.reason
      connection.end(`this node rejected it: ${reason}`)
      return
    }
    clearTimeout(this.#deadline)
    this.#incarnation = hello.incarnation
    this.#failures = 0
    transport.onConnected(this.#peer.id)
  }

  async #admit(hello: Hello): Promise<Admission> {
    return this.#options.transport.admit(hello)
  }

  #ended(reason: string, errorCode: string | undefined): void {
    const wasConnected = this.isConnected
    const hint = this.#hint(reason)
    const hasAnswered =
      !this.#isUngreeted || hint !== '' || certificateFault(errorCode) !== undefined
    const hasPreviousSecret = this.#options.transport.previousSecret !== undefined
    this.#usesPreviousSecret = hasPreviousSecret && this.#isUnanswered && !this.#usesPreviousSecret
    this.#isUnanswered = false
    this.#isUngreeted = false
    clearTimeout(this.#deadline)
    this.#connection = undefined
    this.#incarnation = undefined
    this.#outbox = new SendQueue(this.#options.limits)
    if (wasConnected) {
      this.#retryLater()
      this.#options.transport.onDisconnected(this.#peer.id, reason)
    } else if (this.#usesPreviousSecret && !this.#isStopped) {
      this.#retry = setTimeout(() => this.#dial())
    } else {
      const silence = errorCode === 'ECONNREFUSED' ? 'no-listener' : 'no-answer'
      this.#failed(reason + hint, hasAnswered ? 'answered' : silence)
    }
  }

  /** Guesses at the cause, since the other side gives unauthenticated peers no reason. */
  #hint(reason: string): string {
    if (this.#isUnanswered && reason === TIMED_OUT) {
      return '; check whether the network between the nodes drops large packets (MTU)'
    }
    if (this.#isUnanswered) return '; check that both nodes have the same secret'
    const { tls } = this.#options.transport
    const isTurnedAway = this.#isUngreeted && reason.startsWith('closed')
    if (!isTurnedAway || tls === undefined) return ''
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
   * If all members have moved, they must find each other before they can commit their new
   * addresses. Trying a wrong address is safe, since the other side has to prove who it is. Caches
   * of DNS keep the former IP address of a name, or its absence, for half a minute and more.
   */
  #nextAddress(): string {
    const { address, otherAddress } = this.#peer
    const known = [address, otherAddress, this.#saidAddress, this.#seenAddress]
    const all = [...new Set(known.filter((each) => each !== undefined))]
    return all[all.indexOf(this.#address) + 1] ?? address
  }

  #retryLater(): void {
    if (this.#isStopped) return
    const { backOffMs: firstMs, backOffMaxMs: maxMs } = this.#options.limits
    const pauseMs = backOffMs({ firstMs, maxMs }, ++this.#failures)
    // Between half and all of it, so that nodes that lost each other together do not return
    // together.
    this.#retry = setTimeout(() => this.#dial(), pauseMs * (0.5 + Math.random() / 2))
  }

  /**
   * Sends queued messages as far as the connection takes them, and reports when there is room
   * again.
   */
  #drain(): void {
    clearImmediate(this.#turn)
    this.#turn = undefined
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
  /** The peer has refused this process, since another one speaks for its node. */
  readonly onDuplicate: () => void
}

/** Whether `incarnation` is the one that is committed for `peer`, if one is. */
export function isSame(peer: Peer, incarnation: string): boolean {
  return peer.incarnation === undefined || peer.incarnation === incarnation
}
