/** The accepting side of the connections between the processes of a service. */
import { createServer as createTlsServer } from 'node:tls'
import { preSharedServerOptions } from './pre-shared-key.js'
import {
  allowsClear,
  challengeCaller,
  ECHO_HELLO,
  HANDSHAKE_TIMEOUT_MS,
  KEEP_ALIVE_MS,
  KEY_HELLO,
  offerKeys,
  PEER_HELLO,
  refuse,
  TUNNEL_HELLO,
} from './service-peers.js'
import { readStart, withSocketTimeout } from './service-socket.js'
import { Relay } from './service-tunnel.js'

/** @import { Socket } from 'node:net' */
/** @import { MaybeTlsSocket } from './internal.js' */
/** @import { ListenerOptions, ListenerView } from './service-types.js' */

/**
 * Idle timeout of a heartbeat connection. A live peer closes an unresponsive connection much
 * earlier.
 */
const ECHO_IDLE_MS = 30_000

const LINK_HELLOS = [PEER_HELLO, ECHO_HELLO, TUNNEL_HELLO]

export class PeerAcceptor {
  #boot
  #options
  /** @type {ListenerView} */
  #view = {}
  /** @type {Set<Socket>} */
  #echoSockets = new Set()
  /**
   * The connections that were accepted without encryption.
   * @type {Set<Socket>}
   */
  #unencrypted = new Set()
  /**
   * The TLS server for pre-shared keys. It does not listen, and is handed its sockets.
   * @type {import('node:tls').Server | undefined}
   */
  #keyServer
  #relay = new Relay()

  /**
   * @param {string} boot
   * @param {ListenerOptions} options
   */
  constructor(boot, options) {
    this.#boot = boot
    this.#options = options
  }

  /** @param {ListenerView} view */
  use(view) {
    this.#view = view
    this.#relay.use(view)
    if (!allowsClear(view)) for (const socket of this.#unencrypted) socket.destroy()
  }

  /** Returns the opening messages that identify a peer. Empty while no peers are accepted. */
  get hellos() {
    const { peerSecret, isAlone, links } = this.#view
    if (!this.#options.acceptPeer || isAlone || peerSecret === undefined) return []
    return links === undefined ? [PEER_HELLO] : [...LINK_HELLOS, KEY_HELLO]
  }

  /**
   * Accepts a socket from which `hello` has been read.
   * @param {MaybeTlsSocket} socket
   * @param {Buffer} hello
   */
  accept(socket, hello) {
    if (hello === KEY_HELLO) this.#startTls(socket)
    else void this.#authenticate(socket, hello, { isBound: socket.authorized === true })
  }

  /** Closes the heartbeat connections, which need no graceful shutdown. */
  close() {
    for (const socket of this.#echoSockets) socket.destroy()
  }

  /** @param {MaybeTlsSocket} socket */
  #startTls(socket) {
    if (this.#view.tls?.cluster !== undefined || socket.encrypted)
      return this.#rejectWrongEncryption(socket)
    const keys = () => this.#view.links?.keys ?? []
    this.#keyServer ??= createTlsServer({
      ...preSharedServerOptions(keys),
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    })
      .on('secureConnection', (secure) => void this.#acceptSecure(secure))
      .on('tlsClientError', (_cause, secure) => secure.destroy())
    offerKeys(socket, keys())
    this.#keyServer.emit('connection', socket)
  }

  /** @param {Socket} socket */
  async #acceptSecure(socket) {
    socket.on('error', () => {})
    const reading = readHello(socket, LINK_HELLOS)
    const { hello } = await withSocketTimeout(HANDSHAKE_TIMEOUT_MS, socket, reading)
    if (hello === undefined) socket.destroy()
    else await this.#authenticate(socket, hello, { isBound: true })
  }

  /**
   * Authenticates a peer, then passes its socket to the service, relays it or echoes its heartbeats.
   * @param {Socket} socket
   * @param {Buffer} hello
   * @param {{ isBound: boolean }} options `isBound` is true if TLS has authenticated the peer, so
   * that the proofs are bound to the TLS session.
   */
  async #authenticate(socket, hello, { isBound }) {
    const requiresTls = hello === TUNNEL_HELLO || this.#requiresTls()
    if (!isBound && requiresTls) return this.#rejectWrongEncryption(socket)
    const credentials = {
      secret: /** @type {string} */ (this.#view.peerSecret),
      boot: this.#boot,
      isBound,
      isRelay: this.#relay.hasTargets,
    }
    const challenge = challengeCaller(socket, credentials)
    const isAuthenticated = await withSocketTimeout(HANDSHAKE_TIMEOUT_MS, socket, challenge)
    if (!isAuthenticated) return
    socket.setKeepAlive(true, KEEP_ALIVE_MS)
    if (!isBound) trackUntilClosed(this.#unencrypted, socket)
    if (hello === PEER_HELLO) return this.#options.acceptPeer?.(socket)
    if (hello === TUNNEL_HELLO) return this.#relay.accept(socket).catch(() => socket.destroy())
    trackUntilClosed(this.#echoSockets, socket)
    socket.setTimeout(ECHO_IDLE_MS, () => socket.destroy())
    socket.pipe(socket)
  }

  #requiresTls() {
    if (!allowsClear(this.#view)) return true
    return this.#view.tls?.cluster !== undefined && !this.#options.allowsPeersWithoutTls?.()
  }

  /** @param {Socket} socket */
  #rejectWrongEncryption(socket) {
    const proof = this.#view.tls?.cluster === undefined ? 'key' : 'certificate'
    refuse(socket, `ERR peers need TLS with a ${proof} that this cluster trusts`)
  }
}

/**
 * Consumes one of `hellos` if the socket begins with it, and nothing otherwise. `first` holds the
 * bytes received so far, or is undefined if the socket closed.
 * @param {Socket} socket
 * @param {Buffer[]} hellos
 */
export async function readHello(socket, hellos) {
  const first = await readStart(socket, (bytes) => {
    const hello = matchHello(bytes, hellos)
    if (hello === undefined) return 0
    return bytes.length < hello.length ? undefined : hello.length
  })
  return { first, hello: first && matchHello(first, hellos) }
}

/**
 * Returns the hello that `bytes` begins with, or is a prefix of.
 * @param {Buffer} bytes
 * @param {Buffer[]} hellos
 */
function matchHello(bytes, hellos) {
  return hellos.find((hello) => {
    const length = Math.min(bytes.length, hello.length)
    return hello.compare(bytes, 0, length, 0, length) === 0
  })
}

/**
 * @param {Set<Socket>} sockets
 * @param {Socket} socket
 */
function trackUntilClosed(sockets, socket) {
  sockets.add(socket)
  socket.on('close', () => sockets.delete(socket))
}
