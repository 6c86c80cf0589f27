import { createServer, type Server, type Socket } from 'node:net'
import type { NodeTls } from 'aether/slice'
import { CONNECTIONS_MAX } from '../commands/info.ts'
import { ClientConnection, type ConnectionParts } from './client-connection.tcp.ts'
import { TlsAcceptor } from './tls-acceptor.tcp.ts'

/** Listens for Redis clients. */
export class RedisServer {
  readonly #parts: ConnectionParts
  readonly #servers: Server[] = []
  readonly #connections = new Set<ClientConnection>()
  /** Also those that have sent nothing yet, or are in their TLS handshake. */
  readonly #sockets = new Set<Socket>()
  readonly #acceptor = new TlsAcceptor((socket) => {
    const connection = new ClientConnection(socket, this.#parts)
    this.#connections.add(connection)
    socket.on('close', () => this.#connections.delete(connection))
  })
  readonly #timer = setInterval(() => {
    for (const connection of this.#connections) connection.check()
    this.#shed()
  }, CHECK_MS).unref()

  constructor(parts: ConnectionParts) {
    this.#parts = parts
  }

  /** Offers TLS on all its ports from now on, if the node has a certificate. */
  useTls(tls: NodeTls | undefined): void {
    this.#acceptor.use(tls)
  }

  /** Resolves with the port; rejects with the system's reason and what to do. */
  listen(host: string, port: number): Promise<number> {
    const server = createServer({ noDelay: true }, (socket) => {
      this.#sockets.add(socket)
      socket.on('close', () => this.#sockets.delete(socket))
      this.#acceptor.accept(socket)
    })
    server.maxConnections = CONNECTIONS_MAX
    this.#servers.push(server)
    return new Promise((resolve, reject) => {
      server.once('error', ({ message }) => reject(new Error(`${message}; ${ELSEWHERE}`)))
      server.listen(port, host, () => {
        const address = server.address()
        resolve(typeof address === 'object' && address !== null ? address.port : port)
      })
    })
  }

  async close(): Promise<void> {
    clearInterval(this.#timer)
    const closed = this.#servers.map((server) => new Promise((resolve) => server.close(resolve)))
    for (const connection of this.#connections) connection.end()
    const cut = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy()
    }, CLOSE_MS)
    await Promise.all(closed)
    clearTimeout(cut)
  }

  /**
   * Closes the connections that take most, until the others fit. Otherwise the process would be
   * ended, with all its caches.
   */
  #shed(): void {
    const all = [...this.#connections]
    let bytes = all.reduce((sum, { heldBytes }) => sum + heldBytes, 0)
    if (bytes <= HELD_BYTES_MAX) return
    for (const connection of all.sort((a, b) => b.heldBytes - a.heldBytes)) {
      if (bytes <= HELD_BYTES_MAX) return
      bytes -= connection.heldBytes
      connection.cut()
    }
  }
}

/**
 * For requests and replies of all clients: half of what the process may take beside its entries.
 */
const HELD_BYTES_MAX = 256 * 1_024 ** 2

/** Often it is the redis-server that Aether is to replace. */
const ELSEWHERE = 'stop the program that uses it, or set another port in [caching] of aether.toml'

/** For the last replies to reach their clients. */
const CLOSE_MS = 1_000

/** Short beside the time in which another node takes over. */
const CHECK_MS = 250
