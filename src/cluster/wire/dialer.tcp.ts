import { backOffMs } from '../../base/back-off.ts'
import type { NodeId } from '../../base/ids.ts'
import { parseAddress } from './address.ts'
import type { Connection, EndCause } from './connection.tcp.ts'
import { Detour } from './detour.ts'
import { KnownAddresses } from './known-addresses.tcp.ts'
import { Outgoing } from './outgoing.tcp.ts'
import { probe } from './probe.tcp.ts'
import { SendQueue } from './send-queue.ts'
import type { BoundSocket, Dial } from './socket.tcp.ts'
import { SHARED_BYTES_MAX } from './splitter.ts'
import {
  type Address,
  type Admission,
  type Channel,
  CLOSE_CHANNEL,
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
 * and reconnects when the connection closes. After a direct attempt has failed, it tries a tunnel
 * through each relay. While a tunnel is up, it probes the direct link; see `Detour`.
 */
export class Dialer {
  readonly #options: DialerOptions
  #peer: Peer
  /** The address of the current direct connection, or of the next attempt or probe. */
  #address: string
  readonly #addresses = new KnownAddresses()
  #outgoing: Outgoing | undefined
  /** The relay of the current or last attempt; undefined if that is direct. */
  #relay: NodeId | undefined
  /** The relays to try before the next direct attempt. */
  #relays: readonly NodeId[] = []
  readonly #detour = new Detour()
  /**
   * Whether a direct connection is replacing the tunnel. Meanwhile the peer counts as connected, and
   * messages wait in the outbox, so that none is lost.
   */
  #isReturning = false
  /** Defined while a probe is running. */
  #cancelProbe: (() => void) | undefined
  #outbox: SendQueue
  /** The peer's incarnation. It is defined only while the connection is up. */
  #incarnation: string | undefined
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
    return this.isConnected && !this.#isReturning && !this.#outgoing?.isEncrypted
  }

  /** The relay of the connection, if that is up and tunnelled. */
  get relay(): NodeId | undefined {
    return this.isConnected ? this.#relay : undefined
  }

  /** How to open another connection to the peer. Undefined unless this one is up and direct. */
  get directRoute(): DirectRoute | undefined {
    if (!this.isConnected || this.#relay !== undefined) return undefined
    const address = parseAddress(this.#address)
    return address && { address, secret: this.#secret }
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
   * Records that the peer has connected directly from `host` and advertised `address`. Dials immediately,
   * unless a connection to the peer is already open.
   */
  peerDialedIn(address: string, host: string): void {
    this.#addresses.learn(address, host)
    this.#retryNow(address)
  }

  #retryNow(address: string): void {
    if (this.#isStopped || this.isConnected) return
    // Restart a pending attempt, because TCP backs off its retries while a peer is offline.
    if (this.#connection?.isConnecting) this.#connection.end('the peer is back online')
    if (this.#connection !== undefined) return
    this.#failures = 0
    this.#address = address
    this.#relays = []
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
    this.#detour.tick()
    this.#connection?.tick(this.#isSlow)
    if (this.relay !== undefined && !this.#isReturning) this.#watchTunnel(this.relay)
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

  /** Dials through the next usable relay, or directly if none is left to try. */
  #dial(): void {
    clearTimeout(this.#retryTimer)
    const { dial, routeTo } = this.#options
    const usable = this.#listRelays()
    this.#relays = this.#relays.filter((relay) => usable.includes(relay))
    const [relay] = this.#relays
    const route = relay && routeTo(relay)
    const address = parseAddress(this.#address)
    this.#relay = relay
    if (relay && route) {
      this.#openTunnel(relay, route)
    } else if (address === undefined) {
      this.#failed(`${this.#address} is not a valid host:port`, 'no-answer')
      return
    } else {
      this.#connectOn(dial(address))
    }
    this.#limitHandshake(1)
  }

  /** Asks a relay for a tunnel, and then runs the ordinary handshake inside it. */
  #openTunnel(relay: NodeId, { address, secret }: DirectRoute): void {
    const { transport, dial } = this.#options
    this.#outgoing = new Outgoing(dial(address), {
      transport,
      secret,
      to: relay,
      sought: () => undefined,
      purpose: { kind: 'relay', node: this.#peer.id },
      onResponse: (connection, _hello, { admit }) => {
        if (admit) this.#connectOn(dial({ socket: connection.release() }))
        else connection.end('the relay does not reach the peer')
      },
      onEnd: (reason) => this.#ended(reason, 'other', false),
    })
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

  #connectOn(socket: BoundSocket): void {
    const outgoing: Outgoing = new Outgoing(socket, {
      transport: this.#options.transport,
      secret: this.#secret,
      to: this.#peer.id,
      sought: () => this.#peer.incarnation,
      purpose: this.#relay && { kind: 'tunnelled', node: this.#relay },
      onResponse: (connection, hello, admission) => this.#responded(connection, hello, admission),
      onDrain: () => this.#drain(),
      onEnd: (reason, cause) => this.#ended(reason, cause, outgoing.awaitsResponse),
    })
    this.#outgoing = outgoing
  }

  get #connection(): Connection | undefined {
    return this.#outgoing?.connection
  }

  get #secret(): Uint8Array {
    const { secret, previousSecret } = this.#options.transport
    return this.#usesPreviousSecret && previousSecret ? previousSecret : secret
  }

  #responded(connection: Connection, hello: Hello, admission: Admission): void {
    if (!admission.admit) {
      this.#options.transport.onRefused(this.#peer.id, admission.reason, hello.epoch)
      if (admission.reason === 'duplicate') this.#options.onDuplicate()
      connection.end(`it rejected this node: ${admission.reason}`)
      return
    }
    this.#admit(hello).then(
      (decision) => this.#completeHandshake(connection, hello, decision),
      () => connection.end('could not check whether the peer is allowed to connect'),
    )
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
    if (this.#isReturning && hello.incarnation !== this.#incarnation) {
      connection.end('its data directory was replaced')
      return
    }
    clearTimeout(this.#handshakeTimer)
    this.#isReturning = false
    this.#incarnation = hello.incarnation
    this.#failures = 0
    if (this.#relay !== undefined) this.#detour.recordTunnel()
    transport.onConnected(this.#peer.id)
    this.#drain()
  }

  /** Runs the admission check. It is async so that an exception becomes a rejection. */
  async #admit(hello: Hello): Promise<Admission> {
    return this.#options.transport.admit(hello)
  }

  /** `isSecretUnanswered` says that the peer has not responded to this node's proof. */
  #ended(reason: string, cause: EndCause, isSecretUnanswered: boolean): void {
    if (this.#isReturning && this.#relay !== undefined && !this.#isStopped) {
      this.#relays = []
      this.#dial()
      return
    }
    const wasConnected = this.isConnected
    const outgoing = this.#outgoing
    // If the current secret got no response, the next attempt tries the previous secret.
    const hasPreviousSecret = this.#options.transport.previousSecret !== undefined
    this.#usesPreviousSecret = hasPreviousSecret && isSecretUnanswered && !this.#usesPreviousSecret
    clearTimeout(this.#handshakeTimer)
    this.#cancelProbe?.()
    this.#cancelProbe = undefined
    this.#isReturning = false
    this.#outgoing = undefined
    this.#incarnation = undefined
    this.#outbox = new SendQueue(this.#options.limits)
    if (wasConnected) this.#disconnected(reason)
    else if (this.#usesPreviousSecret) this.#retrySoon()
    else if (this.#relay !== undefined) this.#tunnelFailed()
    else if (outgoing) this.#failed(reason + outgoing.hint(cause), outgoing.failureKind(cause))
  }

  #disconnected(reason: string): void {
    const isCut = this.#relay !== undefined || (!this.#isSlow && this.#detour.recordLoss())
    this.#relays = isCut ? this.#listRelays() : []
    this.#retryLater()
    this.#options.transport.onDisconnected(this.#peer.id, reason)
  }

  /** Tries the next route. Nothing is reported, since a relay's failure says nothing of the peer. */
  #tunnelFailed(): void {
    this.#relays = this.#relays.slice(1)
    if (this.#relays.length > 0) this.#retrySoon()
    else this.#retryLater()
  }

  #failed(reason: string, kind: FailedAttempt['kind']): void {
    if (this.#isStopped) return
    const address = this.#address
    this.#address = this.#addresses.next(this.#peer, this.#address)
    this.#relays = this.#listRelays()
    if (this.#relays.length > 0) this.#retrySoon()
    else this.#retryLater()
    this.#options.transport.onUnreachable?.(this.#peer.id, reason, { address, kind })
  }

  /** Returns the relays to try. The one that has just failed comes last. */
  #listRelays(): readonly NodeId[] {
    const { transport, routeTo } = this.#options
    return (transport.relaysFor?.(this.#peer.id) ?? [])
      .filter((relay) => routeTo(relay) !== undefined)
      .sort((a, b) => Number(a === this.#relay) - Number(b === this.#relay))
  }

  /** Closes a tunnel that is no longer allowed, or probes the direct link. */
  #watchTunnel(relay: NodeId): void {
    const { transport, limits, dial } = this.#options
    if (transport.relaysFor?.(this.#peer.id) === undefined) {
      this.#connection?.end('one of the two nodes does not reach a majority directly')
      return
    }
    if (this.#cancelProbe !== undefined || !this.#detour.isProbeDue) return
    const address = parseAddress(this.#address)
    if (address === undefined) {
      this.#probed(false)
      return
    }
    this.#cancelProbe = probe(dial(address), {
      transport,
      secret: this.#secret,
      peer: this.#peer,
      relay,
      timeoutMs: limits.handshakeMs,
      onDone: (hasSucceeded) => this.#probed(hasSucceeded),
    })
  }

  #probed(hasSucceeded: boolean): void {
    this.#cancelProbe = undefined
    if (!hasSucceeded) this.#address = this.#addresses.next(this.#peer, this.#address)
    if (!this.#detour.recordProbe(hasSucceeded)) return
    // The peer closes the tunnel first, because it takes two live connections for a clone.
    this.#isReturning = true
    this.#connection?.sendFrame([{ channel: CLOSE_CHANNEL, payload: new Uint8Array(0) }])
  }

  #retrySoon(): void {
    if (!this.#isStopped) this.#retryTimer = setTimeout(() => this.#dial())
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
    const connection = this.#isReturning ? undefined : this.#connection
    while (connection !== undefined && !connection.isFull) {
      const messages = this.#outbox.take(SHARED_BYTES_MAX)
      if (messages.length === 0) break
      connection.sendFrame(messages)
    }
    if (this.#outbox.drained()) this.#options.transport.onDrain?.(this.#peer.id)
  }
}

const TIMED_OUT = 'it did not complete the handshake in time'

/** The address at which a peer was reached, and the secret that it has accepted. */
export type DirectRoute = { readonly address: Address; readonly secret: Uint8Array }

export type DialerOptions = {
  readonly transport: TransportOptions
  readonly limits: TransportLimits
  readonly dial: Dial
  /** Returns the `directRoute` of another peer's dialer. */
  readonly routeTo: (relay: NodeId) => DirectRoute | undefined
  /**
   * Called when the peer rejects this process, because another process is connected as this node.
   */
  readonly onDuplicate: () => void
}

/** Reports whether `incarnation` matches the peer's committed incarnation, if it has one. */
export function matchesIncarnation(peer: Peer, incarnation: string): boolean {
  return peer.incarnation === undefined || peer.incarnation === incarnation
}
