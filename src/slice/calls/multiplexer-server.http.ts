import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { MULTIPLEXER_PROTOCOL, Multiplexer } from './multiplexer.tcp.ts'

/**
 * Where routers connect to a server with multiplexers, whose streams are connections like any other
 * to it.
 */
export class MultiplexerServer {
  readonly #server: Server
  readonly #multiplexers = new Set<Multiplexer>()

  constructor(server: Server) {
    this.#server = server
  }

  accept(socket: Socket, first: Buffer): void {
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${MULTIPLEXER_PROTOCOL}\r\n\r\n`,
    )
    const multiplexer = new Multiplexer(socket, first, {
      opened: (stream) => this.#server.emit('connection', stream),
    })
    this.#multiplexers.add(multiplexer)
    socket.on('close', () => this.#multiplexers.delete(multiplexer))
  }

  /** Has the routers go elsewhere. They close their multiplexers when they have all answers. */
  leave(): void {
    for (const multiplexer of this.#multiplexers) multiplexer.leave()
  }

  cut(): void {
    for (const multiplexer of this.#multiplexers) multiplexer.cut()
  }
}
