import { randomBytes } from 'node:crypto'
import type { NodeId } from '../../base/ids.ts'
import { certificateFault } from './certificate.ts'
import { Connection, type EndCause } from './connection.tcp.ts'
import { DialingHandshake, NONCE_BYTES, type Purpose } from './handshake.ts'
import { needsMacs, startTls } from './secret-tls.tcp.ts'
import { type BoundSocket, hasExpired, withTls } from './socket.tcp.ts'
import { offersTls } from './tls-offer.ts'
import type { Admission, FailedAttempt, Hello, TransportOptions } from './transport.ts'

/** A dialed connection. It runs the dialer's side of the handshake, and explains its failure. */
export class Outgoing {
  readonly #options: OutgoingOptions
  #connection: Connection
  #isEncrypted = false
  #awaitsGreeting = true
  #awaitsResponse = false

  constructor(socket: BoundSocket, options: OutgoingOptions) {
    this.#options = options
    this.#connection = this.#connectOn(socket)
  }

  /** The current connection. It is replaced when TLS starts. */
  get connection(): Connection {
    return this.#connection
  }

  get isEncrypted(): boolean {
    return this.#isEncrypted
  }

  /** Whether this node has sent proof of its secret, by TLS or handshake, and awaits a response. */
  get awaitsResponse(): boolean {
    return this.#awaitsResponse
  }

  /** Classifies the failure of a connection that has ended during its handshake. */
  failureKind(cause: EndCause): FailedAttempt['kind'] {
    if (!this.#awaitsGreeting) return 'answered'
    const { errorCode } = this.#connection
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
  hint(cause: EndCause): string {
    const { transport, to } = this.#options
    if (this.#awaitsResponse && cause === 'timeout') {
      if (transport.isSlow?.(to))
        return '; one of the two nodes has stalled recently: check their CPU'
      return '; check whether the peer is overloaded, or the network between the nodes drops large packets (MTU)'
    }
    if (this.#awaitsResponse) return '; check that both nodes have the same secret'
    const wasClosedEarly = this.#awaitsGreeting && cause === 'closed'
    if (!wasClosedEarly || transport.tls === undefined) return ''
    return hasExpired(transport.tls.certificate, Date.now())
      ? '; the certificate of this node has expired: renew it'
      : "; the peer may have rejected this node's certificate: see the peer's log"
  }

  /** Runs the handshake on a socket. If the greeting offers TLS, starts over inside TLS. */
  #connectOn({ socket, isEncrypted, channelBinding }: BoundSocket): Connection {
    const { transport, secret, onMessage, onDrain, onEnd } = this.#options
    let staysUnencrypted = false
    const connection = new Connection(socket, {
      onPiece: (piece) => {
        this.#awaitsGreeting = false
        if (isEncrypted || staysUnencrypted) return handlePiece(piece)
        if (transport.requiresTls !== undefined && offersTls(piece)) {
          this.#awaitsResponse = true
          this.#connection = this.#connectOn(withTls(startTls(connection.release(), secret)))
          return
        }
        if (transport.requiresTls?.()) return connection.end(CANNOT_ENCRYPT)
        staysUnencrypted = true
        handlePiece(piece)
      },
      onMessage: () => {
        if (onMessage !== undefined) return onMessage()
        transport.counts.malformed++
        connection.end('the peer sent a message in the wrong direction on a one-way connection')
      },
      onDropped: (reason) => transport.counts[reason]++,
      onDrain: () => onDrain?.(),
      onEnd,
    })
    const handlePiece = this.#createHandshakeHandler(connection, channelBinding)
    this.#isEncrypted = isEncrypted
    return connection
  }

  /** Returns a handler for the handshake pieces: first the greeting, then the response. */
  #createHandshakeHandler(connection: Connection, channelBinding: () => Uint8Array) {
    const { transport, secret, to, sought, purpose, onResponse } = this.#options
    let handshake: DialingHandshake | undefined
    return (piece: Uint8Array) => {
      if (handshake === undefined) {
        handshake = new DialingHandshake({
          secret,
          nonce: randomBytes(NONCE_BYTES),
          channelBinding: channelBinding(),
        })
        const request = { to, sought: sought(), hello: transport.hello(), purpose }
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
      if (hello.node !== to) {
        return connection.end(
          `a different node, ${hello.node}, is listening at the address of ${to}`,
        )
      }
      if (admission.admit) {
        connection.open(needsMacs(this.#isEncrypted, transport) ? keys : undefined)
      }
      onResponse(connection, hello, admission)
    }
  }
}

const CANNOT_ENCRYPT = 'it does not support encryption, which this cluster requires: upgrade it'

export type OutgoingOptions = {
  readonly transport: TransportOptions
  readonly secret: Uint8Array
  readonly to: NodeId
  /** Returns the peer's committed incarnation, if it has one. */
  readonly sought: () => string | undefined
  readonly purpose?: Purpose | undefined
  /** Called with the response of `to`. The connection is open if `to` has admitted this node. */
  readonly onResponse: (connection: Connection, hello: Hello, admission: Admission) => void
  /** Called for each message. Without it, a message is a protocol error. */
  readonly onMessage?: () => void
  readonly onDrain?: () => void
  readonly onEnd: (reason: string, cause: EndCause) => void
}
