import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import { createSecureContext, createServer as createTlsServer } from 'node:tls'
import type { BoundListener, NodeTls } from 'aether/slice'
import { PEER_SERVER_NAME } from './peers.http.ts'

/** Each takes a file descriptor, and two when it is forwarded. */
const CONNECTIONS_MAX = 10_000

/** For a client's first byte, and for its TLS handshake. Pools open connections ahead of use. */
const FIRST_BYTE_TIMEOUT_MS = 60_000

const TLS_HANDSHAKE = 0x16

/** The other protocols that messaging clients speak, by how they begin. */
const UNSUPPORTED = [
  ['AMQP', /^AMQP/],
  ['MQTT', /^.{4,7}MQ(TT|Isdp)/s],
  ['NATS', /^CONNECT \{/],
] as const

/** Both get paused sockets with all their bytes unread. */
export type Protocols = {
  readonly kafka: (socket: Socket) => void
  readonly http: (socket: Socket) => void
  /** A client has spoken a protocol that the service does not. */
  readonly unsupported: (name: string) => void
}

/** The one port of the service. A connection's first byte tells TLS, Kafka and HTTP apart. */
export class Listener {
  readonly #protocols: Protocols
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()
  /** Listens nowhere: it is handed its sockets. Undefined without a certificate. */
  #tlsServer: Server | undefined
  #tlsText = ''

  constructor(protocols: Protocols) {
    this.#protocols = protocols
  }

  /** Clients get the certificate of the node's HTTP server, or else that of the cluster. */
  useTls(tls: NodeTls = {}): void {
    const text = JSON.stringify(tls)
    if (text === this.#tlsText) return
    this.#tlsText = text
    const { cluster, http = cluster } = tls
    const forPeers = cluster && createSecureContext({ cert: cluster.certificate, key: cluster.key })
    this.#tlsServer =
      http &&
      createTlsServer({
        cert: http.certificate,
        key: http.key,
        handshakeTimeout: FIRST_BYTE_TIMEOUT_MS,
        SNICallback: (name, done) => done(null, name === PEER_SERVER_NAME ? forPeers : undefined),
      })
        .on('secureConnection', (socket) => this.#dispatch(socket, undefined))
        .on('tlsClientError', (_cause, socket) => socket.destroy())
  }

  async listen(bind: BoundListener['bind']): Promise<void> {
    for (const address of bind) {
      const server = createServer({ noDelay: true, keepAlive: true }, (socket) => {
        this.#sockets.add(socket)
        socket.on('close', () => this.#sockets.delete(socket))
        this.#dispatch(socket, this.#tlsServer)
      })
      server.maxConnections = CONNECTIONS_MAX
      this.#servers.push(server)
      await once(server.listen(address), 'listening').catch(({ message }) => {
        throw new Error(`${message}; set another port in [services.messaging] of aether.toml`)
      })
    }
  }

  stopListening(): void {
    for (const server of this.#servers) server.close()
  }

  closeConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  #dispatch(socket: Socket, tlsServer: Server | undefined): void {
    const timer = setTimeout(() => socket.destroy(), FIRST_BYTE_TIMEOUT_MS).unref()
    // The connection is closed then.
    socket.on('error', () => clearTimeout(timer))
    socket.once('data', (first: Buffer) => {
      clearTimeout(timer)
      socket.pause().unshift(first)
      const start = first.toString('latin1', 0, 16)
      const [foreign] = UNSUPPORTED.find(([, pattern]) => pattern.test(start)) ?? []
      if (foreign !== undefined) {
        this.#protocols.unsupported(foreign)
        socket.resume().end(`${foreign} is not supported: this port speaks Kafka and HTTP.\r\n`)
      } else if (first[0] !== TLS_HANDSHAKE) {
        // A Kafka request begins with its size, and an HTTP request with a capital letter.
        this.#protocols[/^[A-Z]/.test(start) ? 'http' : 'kafka'](socket)
      } else if (tlsServer === undefined) socket.destroy()
      else tlsServer.emit('connection', socket)
    })
  }
}
