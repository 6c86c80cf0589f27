import { randomBytes } from 'node:crypto'
import type { Server, Socket } from 'node:net'
import { err } from '../../base/result.ts'
import { Claims } from './claims.ts'
import { Connection, SILENT_TICKS_MAX } from './connection.tcp.ts'
import type { DropReason } from './count.ts'
import {
  AcceptingHandshake,
  type Introduction,
  NONCE_BYTES,
  type SessionKeys,
} from './handshake.ts'
import { needsMacs, SecretTlsServer } from './secret-tls.tcp.ts'
import { type BoundSocket, serverWith, withTls } from './socket.tcp.ts'
import { withTlsOffer } from './tls-offer.ts'
import type {
  Address,
  Admission,
  Hello,
  RefusalReason,
  TransportLimits,
  TransportOptions,
} from './transport.ts'

/**
 * Accepts the connections on which peers send. Each is pending until its handshake is complete
 * and it is admitted.
 */
export class Acceptor {
  readonly #options: AcceptorOptions
  readonly #server: Server
  readonly #secretTls: SecretTlsServer
  /** By their remote address, oldest first. Their memory, time and number are limited. */
  readonly #pending = new Map<string, PendingHandshake>()
  readonly #guests: Claims<Guest>

  constructor(options: AcceptorOptions) {
    this.#options = options
    // A silent connection ends with the tick after its last excused one.
    this.#guests = new Claims((SILENT_TICKS_MAX + 2) * options.limits.pingMs)
    const { tls, onMistrusted, invitations } = options.transport
    this.#secretTls = new SecretTlsServer(options.transport, {
      onNode: (socket) => this.#greet(withTls(socket)),
      onInvited: (socket, invitation) => {
        this.#forget(remoteEnd(socket))
        invitations?.serve(socket, invitation)
      },
    })
    this.#server = serverWith(
      tls,
      (socket) => this.#watch(socket),
      (bound) => this.#greet(bound),
      (host, reason) => onMistrusted?.(host, reason),
    )
  }

  listen(): Promise<Address> {
    const { promise, resolve, reject } = Promise.withResolvers<Address>()
    const { host, port } = this.#options.transport.listen
    this.#server.once('error', reject)
    this.#server.listen({ host, port }, () => {
      this.#server.off('error', reject)
      // Running out of file descriptors is no reason to stop, since the peer dials again.
      this.#server.on('error', () => {})
      const bound = this.#server.address()
      resolve({ host, port: typeof bound === 'object' && bound !== null ? bound.port : port })
    })
    return promise
  }

  async close(): Promise<void> {
    this.recheck(() => false)
    for (const key of [...this.#pending.keys()]) this.#expel(key)
    await new Promise((resolve) => this.#server.close(resolve))
  }

  tick(): void {
    const { limits, transport } = this.#options
    for (const { connection } of this.#guests.holders) connection.tick()
    for (const second of this.#guests.tick(limits.pingMs)) {
      this.#refuse(second, 'duplicate')
      transport.onDuplicate?.(second.hello.node, second.host)
    }
  }

  /** Ends the connections of peers that are no longer welcome. */
  recheck(isWelcome: (hello: Hello) => boolean): void {
    for (const { connection, hello } of this.#guests.holders) {
      if (!isWelcome(hello)) connection.end('the membership has changed')
    }
  }

  /** Limits the time and number of connections that are not admitted. */
  #watch(socket: Socket): void {
    const { limits } = this.#options
    const key = remoteEnd(socket)
    // The key may be in use: all sockets that ended before they were accepted share one, and a
    // remote end may return before its last socket was seen to close.
    this.#expel(key)
    const pending: PendingHandshake = {
      socket,
      host: socket.remoteAddress,
      deadline: setTimeout(() => this.#expel(key), limits.handshakeMs),
      isBlamed: false,
    }
    this.#pending.set(key, pending)
    // Inside TLS it is the outer socket that reports errors.
    socket.on('error', () => {})
    socket.on('close', () => {
      if (this.#pending.get(key) === pending) this.#expel(key)
    })
    // An honest handshake takes milliseconds, so the oldest pending one is the least honest.
    const all = [...this.#pending.keys()]
    const ofHost = all.filter((one) => this.#pending.get(one)?.host === pending.host)
    this.#expelOldest(ofHost, limits.pendingHandshakesPerHost)
    this.#expelOldest(all, limits.pendingHandshakes)
  }

  /** Expels the first of `keys`, which is the oldest, when there are more than `most`. */
  #expelOldest(keys: readonly string[], most: number): void {
    const [oldest] = keys
    if (keys.length > most && oldest !== undefined) this.#expel(oldest)
  }

  #expel(key: string): void {
    const pending = this.#pending.get(key)
    if (pending === undefined) return
    this.#blame(key, 'unauthenticated')
    this.#forget(key)
    pending.socket.destroy()
  }

  #forget(key: string): void {
    clearTimeout(this.#pending.get(key)?.deadline)
    this.#pending.delete(key)
  }

  #greet({ socket, isEncrypted, channelBinding }: BoundSocket): void {
    const { transport } = this.#options
    const key = remoteEnd(socket)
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
    let guest: Guest | undefined
    const connection = new Connection(socket, {
      onTls: offersTls ? (raw) => this.#secretTls.accept(raw) : undefined,
      onPiece: (piece) => {
        const met = guest === undefined ? handshake.meet(piece) : err('malformed' as const)
        if (!met.ok) return this.#reject({ connection, key, fault: met.error })
        if (!isEncrypted && transport.requiresTls?.()) {
          transport.onClear?.(met.value.hello.node)
          return this.#reject({ connection, key, fault: 'refused' })
        }
        const host = socket.remoteAddress ?? ''
        const introduced = { connection, hello: met.value.hello, key, host, handshake, isEncrypted }
        guest = introduced
        this.#admit(met.value).then(
          (admission) => this.#conclude(introduced, admission),
          () => connection.end('could not check whether the peer is allowed to connect'),
        )
      },
      onMessage: (channel, payload) => {
        if (guest !== undefined) transport.onMessage(guest.hello.node, channel, payload)
      },
      onDropped: (fault) => this.#blame(key, fault),
      onEnd: () => {
        if (guest !== undefined) this.#ended(guest)
      },
    })
    connection.sendPiece(handshake.greet())
  }

  async #admit({ to, sought, hello }: Introduction): Promise<Admission> {
    // The answer tells the peer which node this is. Admitting it would end the connection on which
    // it sends to this node.
    if (to !== this.#options.transport.hello().node) return { admit: false, reason: 'not-a-member' }
    return this.#options.transport.admit(hello, sought)
  }

  /** Answers at once, unless another connection speaks for the node: then `Claims` decides when. */
  #conclude(guest: Guest, decision: Admission): void {
    const { connection, hello, key } = guest
    if (connection.hasEnded) return
    // The membership may have changed meanwhile; it cannot change from here to the end of this
    // function.
    const admission = decision.admit ? this.#options.confirm(hello) : decision
    if (!admission.admit) {
      this.#refuse(guest, admission.reason)
      return
    }
    const holder = this.#guests.add(hello.node, guest)
    if (holder !== undefined) {
      // A machine that has restarted answers with a reset, which ends the remnant at once.
      holder.connection.sendFrame([])
      return
    }
    const keys = this.#answer(guest, admission)
    connection.open(needsMacs(guest.isEncrypted, this.#options.transport) ? keys : undefined)
    this.#forget(key)
    this.#options.onAdmitted(hello, guest.host)
  }

  #ended(guest: Guest): void {
    for (const next of this.#guests.end(guest.hello.node, guest)) {
      this.#conclude(next, { admit: true })
    }
  }

  #refuse(guest: Guest, reason: RefusalReason): void {
    this.#answer(guest, { admit: false, reason })
    this.#blame(guest.key, 'refused')
    guest.connection.finish()
  }

  #answer({ connection, handshake }: Guest, admission: Admission): SessionKeys {
    const { answer, keys } = handshake.answer(this.#options.transport.hello(), admission)
    connection.sendPiece(answer)
    return keys
  }

  #reject({ connection, key, fault }: Rejection): void {
    this.#blame(key, fault)
    connection.end(`its handshake is ${fault}`)
  }

  /** Counts a connection's fault; during the handshake only the first one. */
  #blame(key: string, fault: DropReason): void {
    const pending = this.#pending.get(key)
    if (pending?.isBlamed) return
    if (pending) pending.isBlamed = true
    this.#options.transport.counts[fault]++
  }
}

export type AcceptorOptions = {
  readonly transport: TransportOptions
  readonly limits: TransportLimits
  /** The final decision on a node that would be admitted. */
  confirm(hello: Hello): Admission
  /** `host` is the IP address that the peer connects from. */
  onAdmitted(hello: Hello, host: string): void
}

type PendingHandshake = {
  readonly socket: Socket
  /** Undefined when the connection had ended before it was accepted. */
  readonly host: string | undefined
  readonly deadline: NodeJS.Timeout
  isBlamed: boolean
}

/** A connection whose other end has proved to know the secret. */
type Guest = {
  readonly connection: Connection
  readonly hello: Hello
  /** The key of the connection in `#pending`, until it is admitted. */
  readonly key: string
  readonly host: string
  readonly handshake: AcceptingHandshake
  readonly isEncrypted: boolean
}

type Rejection = {
  readonly connection: Connection
  readonly key: string
  readonly fault: DropReason
}

/** The same for a raw socket and for the TLS socket around it. */
function remoteEnd({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`
}
