import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { TRUNK_PROTOCOL, Trunk } from './trunk.tcp.ts'

/**
 * Where routers connect to a server with trunks, whose lines are connections like any other to it.
 */
export class TrunkServer {
  readonly #server: Server
  readonly #trunks = new Set<Trunk>()

  constructor(server: Server) {
    this.#server = server
  }

  accept(socket: Socket, first: Buffer): void {
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${TRUNK_PROTOCOL}\r\n\r\n`,
    )
    const trunk = new Trunk(socket, first, {
      opened: (line) => this.#server.emit('connection', line),
    })
    this.#trunks.add(trunk)
    socket.on('close', () => this.#trunks.delete(trunk))
  }

  /** Has the routers go elsewhere. They close their trunks when they have all answers. */
  leave(): void {
    for (const trunk of this.#trunks) trunk.leave()
  }

  cut(): void {
    for (const trunk of this.#trunks) trunk.cut()
  }
}
