import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { Multiplexer } from './multiplexer.tcp.ts'
import { MULTIPLEXER_PROTOCOL } from './protocols.ts'

/**
 * Accepts multiplexers from routers, and hands each of their streams to an HTTP server as an
 * ordinary connection.
 */
export class MultiplexerServer {
  readonly #server: Server
  readonly #multiplexers = new Set<Multiplexer>()

  constructor(server: Server) {
    this.#server = server
  }

  accept(socket: Socket, head: Buffer): void {
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${MULTIPLEXER_PROTOCOL}\r\n\r\n`,
    )
    const multiplexer = new Multiplexer(socket, head, {
      opened: (stream) => this.#server.emit('connection', stream),
    })
    this.#multiplexers.add(multiplexer)
    socket.on('close', () => this.#multiplexers.delete(multiplexer))
  }

  /** Tells routers to use other instances. They disconnect once their requests have completed. */
  leave(): void {
    for (const multiplexer of this.#multiplexers) multiplexer.leave()
  }

  destroy(): void {
    for (const multiplexer of this.#multiplexers) multiplexer.destroy()
  }
}
