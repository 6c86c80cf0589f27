import type { Socket } from 'node:net'
import { createSecureContext, createServer, type Server } from 'node:tls'
import type { NodeTls } from 'aether/slice'
import { clusterTlsOptions, PEER_SERVER_NAME } from '../protocol/peer-tls.tcp.ts'

/** The first byte of a TLS handshake. No request of a Redis client begins with it. */
const HANDSHAKE_RECORD = 0x16

/** Many round trips over a slow link. */
const HANDSHAKE_TIMEOUT_MS = 10_000

/**
 * Takes connections with and without TLS on one port. Clients get the certificate of the node's
 * HTTP server, or else that of the cluster. Processes of other nodes ask for the cluster's by name.
 */
export class TlsAcceptor {
  readonly #accepted: (socket: Socket) => void
  /** Listens nowhere; it is handed its sockets. Undefined without any certificate. */
  #server: Server | undefined
  #tlsText = ''

  /** `accepted` gets each connection when it is ready for requests. */
  constructor(accepted: (socket: Socket) => void) {
    this.#accepted = accepted
  }

  /** For connections from now on. */
  use(tls: NodeTls = {}): void {
    const text = JSON.stringify(tls)
    if (text === this.#tlsText) return
    this.#tlsText = text
    const { cluster, http = cluster } = tls
    this.#server = http && this.#serverOf(http, cluster)
  }

  accept(socket: Socket): void {
    if (this.#server === undefined) {
      this.#accepted(socket)
      return
    }
    // The connection is closed then.
    socket.on('error', () => {})
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first)
      if (first[0] === HANDSHAKE_RECORD && this.#server) this.#server.emit('connection', socket)
      else this.#accepted(socket.resume())
    })
  }

  #serverOf({ certificate, key }: NonNullable<NodeTls['http']>, cluster: NodeTls['cluster']) {
    const forPeers = cluster && createSecureContext(clusterTlsOptions(cluster))
    const options = {
      cert: certificate,
      key,
      // No other authority, since a certificate that passes makes its holder a possible peer.
      ca: cluster?.authority,
      requestCert: cluster !== undefined,
      // Clients show a token instead; `aether.peer` checks `authorized`.
      rejectUnauthorized: false,
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    }
    return createServer({
      ...options,
      SNICallback: (name, done) => done(null, name === PEER_SERVER_NAME ? forPeers : undefined),
    })
      .on('secureConnection', this.#accepted)
      .on('tlsClientError', (_cause, socket) => socket.destroy())
  }
}
