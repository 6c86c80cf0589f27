import type { Socket } from 'node:net'
import { ServiceListener } from 'aether/slice/service'
import type { Timer } from '../../../base/clock.ts'
import { systemClock } from '../../../base/system-clock.driver.ts'
import { CONNECTIONS_MAX } from '../commands/info.ts'
import { ClientConnection, type ConnectionParts } from './client-connection.tcp.ts'

/** Serves Redis clients, and the processes of other nodes. */
export class RedisServer {
  readonly listener = new ServiceListener({
    section: 'caching',
    connectionsMax: CONNECTIONS_MAX,
    allowsSilence: true,
    allowsPeersWithoutTls: () => this.#parts.service.places?.requiresTls === false,
    accept: (socket) => this.#accept(socket, false),
    acceptPeer: (socket) => this.#accept(socket, true),
  })
  readonly #parts: ConnectionParts
  readonly #connections = new Set<ClientConnection>()
  #timer: Timer | undefined

  constructor(parts: ConnectionParts) {
    this.#parts = parts
  }

  close(): Promise<void> {
    this.#timer?.cancel()
    for (const connection of this.#connections) connection.end()
    return this.listener.close(CLOSE_MS)
  }

  #accept(socket: Socket, isPeer: boolean): void {
    const connection = new ClientConnection(socket, isPeer, this.#parts)
    this.#connections.add(connection)
    this.#timer ??= systemClock.after(CHECK_MS, () => this.#check())
    socket.on('close', () => this.#connections.delete(connection))
  }

  /** Repeats itself while there are connections. */
  #check(): void {
    for (const connection of this.#connections) connection.check()
    this.#shed()
    const isInUse = this.#connections.size > 0
    this.#timer = isInUse ? systemClock.after(CHECK_MS, () => this.#check()) : undefined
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

/** For the last replies to reach their clients. */
const CLOSE_MS = 1_000

/** Short beside the time in which another node takes over. */
const CHECK_MS = 250
