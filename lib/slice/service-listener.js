/** The listener of a service: clients with and without TLS, and its peers, on one port. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { PeerAcceptor, readStartOf } from './service-acceptor.js'
import {
  clusterContextOf,
  HANDSHAKE_TIMEOUT_MS,
  KEY_HELLO,
  PEER_SERVER_NAME,
} from './service-peers.js'
import { within } from './service-socket.js'

/** @import { AddressInfo, Socket } from 'node:net' */
/** @import { BoundListener, NodeTls } from './feed.js' */
/** @import { MaybeTlsSocket } from './internal.js' */
/** @import { ListenerOptions, ListenerView } from './service-types.js' */

/** For each address. Each takes a file descriptor, and two when it is forwarded. */
const CONNECTIONS_MAX = 10_000

/** For a client's first byte. Pools open connections ahead of their use. */
const FIRST_BYTE_TIMEOUT_MS = 60_000

/** The first byte of a TLS handshake. */
const TLS_HANDSHAKE = 0x16

/**
 * Accepts clients with and without TLS, and the service's own processes, on one port. Clients speak
 * first, within a minute; a handshake may take ten seconds.
 */
export class ServiceListener {
  /**
   * The random name of this process. Report it as `status.boot`, with the listener's address.
   * @readonly
   */
  boot = randomBytes(16).toString('hex')
  #options
  /** @type {import('node:net').Server[]} */
  #servers = []
  /**
   * Also those that have sent nothing yet, or are in a handshake.
   * @type {Set<Socket>}
   */
  #sockets = new Set()
  /** @type {NodeTls} */
  #tls = {}
  /**
   * Listens nowhere: it is handed its sockets. Undefined without a certificate.
   * @type {import('node:tls').Server | undefined}
   */
  #tlsServer
  #peers

  /** @param {ListenerOptions} options */
  constructor(options) {
    this.#options = options
    this.#peers = new PeerAcceptor(this.boot, options)
  }

  /**
   * Call it with each view of the feed; it counts for new connections. With `subscribe = ["tls"]`
   * clients get the certificate of the node's HTTP server, or else that of the cluster, and in a
   * cluster with TLS peers need it too.
   * @param {ListenerView} view
   */
  use(view) {
    const { tls = {} } = view
    this.#peers.use(view)
    if (JSON.stringify(tls) === JSON.stringify(this.#tls)) return
    this.#tlsServer = this.#createTlsServer(tls)
    this.#tls = tls
  }

  /**
   * Resolves with the last port. Rejects with the system's reason and what to do.
   * @param {BoundListener['bind']} bind
   */
  async listen(bind) {
    const { section, connectionsMax = CONNECTIONS_MAX } = this.#options
    for (const address of bind) {
      const server = createServer({ noDelay: true, keepAlive: true }, (socket) => {
        this.#track(socket)
        void this.#open(socket)
      })
      server.maxConnections = connectionsMax
      await once(server.listen(address), 'listening').catch(({ code, message }) => {
        const stop = code === 'EADDRINUSE' ? 'stop the program that uses it, or ' : ''
        throw new Error(`${message}; ${stop}set another port in [${section}] of aether.toml`)
      })
      this.#servers.push(server)
    }
    return /** @type {AddressInfo | undefined} */ (this.#servers.at(-1)?.address())?.port
  }

  /**
   * For a service whose port belongs to an HTTP server, instead of `listen`: takes the socket of a
   * request that upgrades to `LINK_PROTOCOL`. That needs a view without the cluster's certificates.
   * @param {Socket} socket
   */
  acceptUpgrade(socket) {
    this.#track(socket)
    if (this.#peers.hellos.includes(KEY_HELLO)) this.#peers.accept(socket, KEY_HELLO)
    else socket.end('HTTP/1.1 400 Bad Request\r\n\r\n', () => socket.destroy())
  }

  /**
   * Stops listening at once. Cuts the connections that are still open after `graceMs`, or when
   * `finished` settles before that, and resolves when none is left.
   * @param {number} [graceMs]
   * @param {Promise<unknown>} [finished]
   */
  async close(graceMs = 0, finished) {
    this.#peers.close()
    const closed = Promise.all(this.#servers.map((it) => new Promise((done) => it.close(done))))
    const cut = () => {
      for (const socket of this.#sockets) socket.destroy()
    }
    const timer = setTimeout(cut, graceMs)
    finished?.then(cut, cut)
    await closed
    clearTimeout(timer)
    // Those of `acceptUpgrade` belong to no server here.
    cut()
  }

  /** @param {Socket} socket */
  #track(socket) {
    this.#sockets.add(socket)
    socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket))
  }

  /** @param {NodeTls} tls */
  #createTlsServer({ cluster, http = cluster }) {
    if (http === undefined) return undefined
    // Only where peers come: a browser that is asked for a certificate asks its user.
    const forPeers = this.#options.acceptPeer && cluster ? clusterContextOf(cluster) : undefined
    return createTlsServer({
      cert: http.certificate,
      key: http.key,
      // No other authority, since a certificate that passes makes its holder a possible peer.
      ca: cluster?.authority,
      requestCert: forPeers !== undefined,
      // Clients show a token instead.
      rejectUnauthorized: false,
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      SNICallback: (name, done) => done(null, name === PEER_SERVER_NAME ? forPeers : undefined),
    })
      .on('secureConnection', (socket) => void this.#open(socket))
      .on('tlsClientError', (_cause, socket) => socket.destroy())
  }

  /**
   * A connection with TLS comes here twice: before its handshake, and after it.
   * @param {MaybeTlsSocket} socket
   */
  async #open(socket) {
    const { accept, allowsSilence } = this.#options
    // The connection is closed then.
    socket.on('error', () => {})
    const mayBeTls = this.#tlsServer !== undefined && !socket.encrypted
    const { hellos } = this.#peers
    if (allowsSilence && !mayBeTls && hellos.length === 0) return accept(socket, Buffer.alloc(0))
    const reading = readStartOf(socket, hellos)
    const { first, hello } = await (allowsSilence
      ? reading
      : within(FIRST_BYTE_TIMEOUT_MS, socket, reading))
    if (first === undefined) return
    if (hello !== undefined) this.#peers.accept(socket, hello)
    else if (first[0] !== TLS_HANDSHAKE || socket.encrypted) accept(socket, first)
    else if (this.#tlsServer === undefined) socket.destroy()
    else this.#tlsServer.emit('connection', socket)
  }
}
