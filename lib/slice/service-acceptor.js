/** The listener's side of the connections between the processes of a service. */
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
} from './service-peers.js'
import { readStart, within } from './service-socket.js'

/** @import { Socket } from 'node:net' */
/** @import { MaybeTlsSocket } from './internal.js' */
/** @import { ListenerOptions, ListenerView } from './service-types.js' */

/** The caller of a heartbeat connection has given it up long before. */
const ECHO_IDLE_MS = 30_000

export class PeerAcceptor {
  #boot
  #options
  /** @type {ListenerView} */
  #view = {}
  /** @type {Set<Socket>} */
  #echoes = new Set()
  /**
   * The connections that were accepted without encryption.
   * @type {Set<Socket>}
   */
  #clear = new Set()
  /**
   * Listens nowhere: it is handed its sockets.
   * @type {import('node:tls').Server | undefined}
   */
  #keyServer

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
    if (!allowsClear(view)) for (const socket of this.#clear) socket.destroy()
  }

  /** The first bytes by which peers are told from clients; none while no peer is accepted. */
  get hellos() {
    const { peerSecret, isAlone, links } = this.#view
    if (!this.#options.acceptPeer || isAlone || peerSecret === undefined) return []
    return links === undefined ? [PEER_HELLO] : [PEER_HELLO, ECHO_HELLO, KEY_HELLO]
  }

  /**
   * Takes a socket from which `hello` was read.
   * @param {MaybeTlsSocket} socket
   * @param {Buffer} hello
   */
  accept(socket, hello) {
    if (hello === KEY_HELLO) this.#startTls(socket)
    else void this.#authenticate(socket, hello, socket.authorized === true)
  }

  /** Ends the heartbeats, for which nobody has to wait. */
  close() {
    for (const socket of this.#echoes) socket.destroy()
  }

  /** @param {MaybeTlsSocket} socket */
  #startTls(socket) {
    if (this.#view.tls?.cluster !== undefined || socket.encrypted) return this.#refuseForm(socket)
    const keys = () => this.#view.links?.keys ?? []
    this.#keyServer ??= createTlsServer({
      ...preSharedServerOptions(keys),
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    })
      .on('secureConnection', (secure) => void this.#readHello(secure))
      .on('tlsClientError', (_cause, secure) => secure.destroy())
    offerKeys(socket, keys())
    this.#keyServer.emit('connection', socket)
  }

  /** @param {Socket} socket */
  async #readHello(socket) {
    socket.on('error', () => {})
    const reading = readStartOf(socket, [PEER_HELLO, ECHO_HELLO])
    const { hello } = await within(HANDSHAKE_TIMEOUT_MS, socket, reading)
    if (hello === undefined) socket.destroy()
    else await this.#authenticate(socket, hello, true)
  }

  /**
   * @param {Socket} socket
   * @param {Buffer} hello
   * @param {boolean} isBound
   */
  async #authenticate(socket, hello, isBound) {
    if (!isBound && this.#requiresTls()) return this.#refuseForm(socket)
    const own = { secret: /** @type {string} */ (this.#view.peerSecret), boot: this.#boot, isBound }
    if (!(await within(HANDSHAKE_TIMEOUT_MS, socket, challengeCaller(socket, own)))) return
    socket.setKeepAlive(true, KEEP_ALIVE_MS)
    if (!isBound) keepWhileOpen(this.#clear, socket)
    if (hello === PEER_HELLO) return this.#options.acceptPeer?.(socket)
    keepWhileOpen(this.#echoes, socket)
    socket.setTimeout(ECHO_IDLE_MS, () => socket.destroy()).pipe(socket)
  }

  #requiresTls() {
    if (!allowsClear(this.#view)) return true
    return this.#view.tls?.cluster !== undefined && !this.#options.allowsPeersWithoutTls?.()
  }

  /** @param {Socket} socket */
  #refuseForm(socket) {
    const proof = this.#view.tls?.cluster === undefined ? 'key' : 'certificate'
    refuse(socket, `ERR peers need TLS with a ${proof} that this cluster trusts`)
  }
}

/**
 * Reads one of `hellos` from a socket, if it begins with one. `first` has the bytes that have come,
 * which are otherwise unread; it is undefined when the socket has closed.
 * @param {Socket} socket
 * @param {Buffer[]} hellos
 */
export async function readStartOf(socket, hellos) {
  const first = await readStart(socket, (bytes) => {
    const hello = helloLike(bytes, hellos)
    if (hello === undefined) return 0
    return bytes.length < hello.length ? undefined : hello.length
  })
  return { first, hello: first && helloLike(first, hellos) }
}

/**
 * The hello with which these bytes begin, or may yet.
 * @param {Buffer} bytes
 * @param {Buffer[]} hellos
 */
function helloLike(bytes, hellos) {
  return hellos.find((hello) => {
    const length = Math.min(bytes.length, hello.length)
    return hello.compare(bytes, 0, length, 0, length) === 0
  })
}

/**
 * @param {Set<Socket>} sockets
 * @param {Socket} socket
 */
function keepWhileOpen(sockets, socket) {
  sockets.add(socket)
  socket.on('close', () => sockets.delete(socket))
}
