/** The listener of a service, which serves TLS clients, plain clients and peers on one port. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { PeerAcceptor, readHello } from './service-acceptor.js'
import {
  clusterContextOf,
  HANDSHAKE_TIMEOUT_MS,
  KEY_HELLO,
  PEER_SERVER_NAME,
} from './service-peers.js'
import { withSocketTimeout } from './service-socket.js'

/** @import { AddressInfo, Socket } from 'node:net' */
/** @import { BoundListener, NodeTls } from './feed.js' */
/** @import { MaybeTlsSocket } from './internal.js' */
/** @import { ListenerOptions, ListenerView } from './service-types.js' */

/** Connection limit per address. Each takes one file descriptor, or two if it is forwarded. */
const CONNECTIONS_MAX = 10_000

/** Timeout for a client's first byte. Connection pools connect before they have a request. */
const FIRST_BYTE_TIMEOUT_MS = 60_000

/** The first byte of a TLS handshake. */
const TLS_HANDSHAKE = 0x16

/** Time until a refused connection is destroyed. A client that still sends could miss the reply. */
const REFUSAL_LINGER_MS = 1_000

/** An address in 127.0.0.0/8, which may be mapped to IPv6, or `::1`. */
const LOOPBACK_ADDRESS = /^(::ffff:)?127\.|^::1$/

/**
 * Accepts TLS clients, plain clients and the service's own processes on one port. Clients must send
 * first, within a minute. A handshake may take ten seconds.
 */
export class ServiceListener {
  /**
   * The random id of this process. Report it as `status.boot`, along with the listener's address.
   * @readonly
   */
  boot = randomBytes(16).toString('hex')
  #options
  /** @type {import('node:net').Server[]} */
  #servers = []
  /**
   * All open sockets, including those that have sent nothing yet or are in a handshake.
   * @type {Set<Socket>}
   */
  #sockets = new Set()
  /**
   * The plain clients on other machines that `plainRefusal` will apply to once the node serves
   * HTTPS. A service keeps running while its node restarts with that setting.
   * @type {WeakSet<Socket>}
   */
  #tolerated = new WeakSet()
  /** @type {NodeTls} */
  #tls = {}
  /**
   * The TLS server, or undefined without a certificate. It does not listen, and is handed sockets.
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
   * Applies a view to new connections. Call it with each view from the feed. With `subscribe =
   * ["tls"]`, clients get the node's HTTP certificate, or else the cluster certificate. In a
   * cluster with TLS, peers need that subscription too.
   * @param {ListenerView} view
   */
  use(view) {
    const { tls = {} } = view
    this.#peers.use(view)
    if (JSON.stringify(tls) === JSON.stringify(this.#tls)) return
    this.#tlsServer = this.#createTlsServer(tls)
    this.#tls = tls
    if (!servesHttps(tls)) return
    for (const socket of this.#sockets) if (this.#tolerated.has(socket)) socket.destroy()
  }

  /**
   * Listens on all addresses, and resolves with the last port. Rejects with the system error and
   * advice on how to fix it.
   * @param {BoundListener['bind']} bind
   */
  async listen(bind) {
    const { section, connectionsMax = CONNECTIONS_MAX } = this.#options
    for (const address of bind) {
      const server = createServer({ noDelay: true, keepAlive: true }, (socket) => {
        this.#track(socket)
        void this.#dispatch(socket)
      })
      server.maxConnections = connectionsMax
      await once(server.listen(address), 'listening').catch(({ code, message }) => {
        const advice = code === 'EADDRINUSE' ? 'stop the program that uses it, or ' : ''
        throw new Error(`${message}; ${advice}set another port in [${section}] of aether.toml`)
      })
      this.#servers.push(server)
    }
    return /** @type {AddressInfo | undefined} */ (this.#servers.at(-1)?.address())?.port
  }

  /**
   * Accepts the socket of a request that upgrades to `LINK_PROTOCOL`. Use it instead of `listen` if
   * an HTTP server owns the port. The view must not contain the cluster's certificates.
   * @param {Socket} socket
   */
  acceptUpgrade(socket) {
    this.#track(socket)
    if (this.#peers.hellos.includes(KEY_HELLO)) this.#peers.accept(socket, KEY_HELLO)
    else socket.end('HTTP/1.1 400 Bad Request\r\n\r\n', () => socket.destroy())
  }

  /**
   * Stops listening immediately. Destroys the remaining connections after `graceMs`, or earlier if
   * `finished` settles. Resolves when all connections are closed.
   * @param {number} [graceMs]
   * @param {Promise<unknown>} [finished]
   */
  async close(graceMs = 0, finished) {
    this.#peers.close()
    const closing = this.#servers.map((server) => new Promise((resolve) => server.close(resolve)))
    const closed = Promise.all(closing)
    const destroySockets = () => {
      for (const socket of this.#sockets) socket.destroy()
    }
    const timer = setTimeout(destroySockets, graceMs)
    finished?.then(destroySockets, destroySockets)
    await closed
    clearTimeout(timer)
    // Sockets from `acceptUpgrade` belong to none of the servers, so they may still be open.
    destroySockets()
  }

  /** @param {Socket} socket */
  #track(socket) {
    this.#sockets.add(socket)
    socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket))
  }

  /** @param {NodeTls} tls */
  #createTlsServer({ cluster, http = cluster }) {
    if (http === undefined) return undefined
    // Request a client certificate only if peers connect here, since browsers prompt for one.
    const peerContext = this.#options.acceptPeer && cluster ? clusterContextOf(cluster) : undefined
    return createTlsServer({
      cert: http.certificate,
      key: http.key,
      // Trust no other CA, since a valid client certificate identifies a potential peer.
      ca: cluster?.authority,
      requestCert: peerContext !== undefined,
      // Accept connections without a valid certificate, since clients authenticate with a token.
      rejectUnauthorized: false,
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      SNICallback: (name, done) => done(null, name === PEER_SERVER_NAME ? peerContext : undefined),
    })
      .on('secureConnection', (socket) => void this.#dispatch(socket))
      .on('tlsClientError', (_cause, socket) => socket.destroy())
  }

  /**
   * Dispatches a connection by its first bytes. A TLS connection is dispatched twice: before and
   * after its handshake.
   * @param {MaybeTlsSocket} socket
   */
  async #dispatch(socket) {
    const { allowsSilence } = this.#options
    // Errors need no handling, because the socket closes after an error.
    socket.on('error', () => {})
    const mayBeTls = this.#tlsServer !== undefined && !socket.encrypted
    const { hellos } = this.#peers
    const needsFirstBytes = mayBeTls || hellos.length > 0
    if (allowsSilence && !needsFirstBytes) return this.#acceptClient(socket, Buffer.alloc(0))
    const reading = readHello(socket, hellos)
    const start = allowsSilence
      ? reading
      : withSocketTimeout(FIRST_BYTE_TIMEOUT_MS, socket, reading)
    const { first, hello } = await start
    if (first === undefined) return
    if (hello !== undefined) this.#peers.accept(socket, hello)
    else if (first[0] !== TLS_HANDSHAKE || socket.encrypted) this.#acceptClient(socket, first)
    else if (this.#tlsServer === undefined) socket.destroy()
    else this.#tlsServer.emit('connection', socket)
  }

  /**
   * Passes a client to the service, unless it must use TLS. The cluster's certificate does not
   * require that, since clients have no reason to trust its authority.
   * @param {MaybeTlsSocket} socket
   * @param {Uint8Array} first
   */
  #acceptClient(socket, first) {
    const { accept, plainRefusal } = this.#options
    const isPrivate = socket.encrypted || LOOPBACK_ADDRESS.test(socket.remoteAddress ?? '')
    if (isPrivate || plainRefusal === undefined) return accept(socket, first)
    if (!servesHttps(this.#tls)) {
      this.#tolerated.add(socket)
      return accept(socket, first)
    }
    socket.resume().end(plainRefusal(socket, first))
    setTimeout(() => socket.destroy(), REFUSAL_LINGER_MS).unref()
  }
}

/** @param {NodeTls} tls */
function servesHttps({ http, hasAutoHttps }) {
  return http !== undefined || hasAutoHttps === true
}
