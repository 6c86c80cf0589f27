/** The listener of a service: clients with and without TLS, and its peers, on one port. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { challengeCaller, clusterContextOf, PEER_HELLO, PEER_SERVER_NAME } from './service-peers.js'
import { readStart } from './service-socket.js'

/** For each address. Each takes a file descriptor, and two when it is forwarded. */
const CONNECTIONS_MAX = 10_000

/** For a client's first byte. Pools open connections ahead of their use. */
const FIRST_BYTE_TIMEOUT_MS = 60_000

/** For the handshake of TLS, and for that of a peer: many round trips over a slow link. */
const HANDSHAKE_TIMEOUT_MS = 10_000

/** The first byte of a TLS handshake. */
const TLS_HANDSHAKE = 0x16

export class ServiceListener {
  boot = randomBytes(16).toString('hex')
  #options
  #servers = []
  /** Also those that have sent nothing yet, or are in a handshake. */
  #sockets = new Set()
  #tls = {}
  /** Listens nowhere: it is handed its sockets. Undefined without a certificate. */
  #tlsServer
  /** Undefined while no peer is accepted. */
  #peerSecret

  constructor(options) {
    this.#options = options
  }

  use({ tls = {}, peerSecret, isAlone }) {
    this.#peerSecret = this.#options.acceptPeer && !isAlone ? peerSecret : undefined
    if (JSON.stringify(tls) === JSON.stringify(this.#tls)) return
    this.#tlsServer = this.#createTlsServer(tls)
    this.#tls = tls
  }

  async listen(bind) {
    const { section, connectionsMax = CONNECTIONS_MAX } = this.#options
    for (const address of bind) {
      const server = createServer({ noDelay: true, keepAlive: true }, (socket) => {
        this.#sockets.add(socket)
        socket.on('close', () => this.#sockets.delete(socket))
        void this.#open(socket)
      })
      server.maxConnections = connectionsMax
      await once(server.listen(address), 'listening').catch(({ code, message }) => {
        const stop = code === 'EADDRINUSE' ? 'stop the program that uses it, or ' : ''
        throw new Error(`${message}; ${stop}set another port in [${section}] of aether.toml`)
      })
      this.#servers.push(server)
    }
    return this.#servers.at(-1)?.address().port
  }

  async close(graceMs = 0, finished) {
    const closed = Promise.all(this.#servers.map((it) => new Promise((done) => it.close(done))))
    const cut = () => {
      for (const socket of this.#sockets) socket.destroy()
    }
    const timer = setTimeout(cut, graceMs)
    finished?.then(cut, cut)
    await closed
    clearTimeout(timer)
  }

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

  /** A connection with TLS comes here twice: before its handshake, and after it. */
  async #open(socket) {
    const { accept, allowsSilence } = this.#options
    // The connection is closed then.
    socket.on('error', () => {})
    const mayBeTls = this.#tlsServer !== undefined && !socket.encrypted
    const mayBePeer = this.#peerSecret !== undefined
    if (allowsSilence && !mayBeTls && !mayBePeer) return accept(socket, Buffer.alloc(0))
    const reading = readStart(socket, (bytes) => {
      if (!mayBePeer || !isLikePeerHello(bytes)) return 0
      return bytes.length < PEER_HELLO.length ? undefined : PEER_HELLO.length
    })
    const first = await (allowsSilence ? reading : within(FIRST_BYTE_TIMEOUT_MS, socket, reading))
    if (first === undefined) return
    if (mayBePeer && isLikePeerHello(first)) await this.#openPeer(socket)
    else if (first[0] !== TLS_HANDSHAKE || socket.encrypted) accept(socket, first)
    else if (this.#tlsServer === undefined) socket.destroy()
    else this.#tlsServer.emit('connection', socket)
  }

  async #openPeer(socket) {
    const { acceptPeer, allowsPeersWithoutTls } = this.#options
    const requiresTls = this.#tls.cluster !== undefined && !allowsPeersWithoutTls?.()
    const own = { secret: this.#peerSecret, boot: this.boot, requiresTls }
    if (await within(HANDSHAKE_TIMEOUT_MS, socket, challengeCaller(socket, own))) acceptPeer(socket)
  }
}

/** Whether these bytes begin with a peer's hello, or may yet. */
function isLikePeerHello(bytes) {
  const length = Math.min(bytes.length, PEER_HELLO.length)
  return PEER_HELLO.compare(bytes, 0, length, 0, length) === 0
}

/** Closes the socket when `work` takes too long, which ends it. */
function within(timeoutMs, socket, work) {
  const timer = setTimeout(() => socket.destroy(), timeoutMs).unref()
  return work.finally(() => clearTimeout(timer))
}
