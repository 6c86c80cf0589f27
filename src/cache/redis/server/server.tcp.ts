import type { Socket } from 'node:net'
import { ServiceListener } from 'aether/slice/service'
import type { Timer } from '../../../base/clock.ts'
import { systemClock } from '../../../base/system-clock.driver.ts'
import { describePlainRefusal } from '../../../slice/service/index.ts'
import { CONNECTIONS_MAX } from '../commands/info.ts'
import { ClientConnection, type ConnectionParts } from './client-connection.tcp.ts'

const SECTION = 'caching'

/** The TCP server for Redis clients and for the cache processes of other nodes. */
export class RedisServer {
  readonly listener: ServiceListener
  readonly #parts: ConnectionParts
  readonly #connections = new Set<ClientConnection>()
  #timer: Timer | undefined

  constructor(parts: ConnectionParts, { allowPlain = false } = {}) {
    this.#parts = parts
    this.listener = new ServiceListener({
      section: SECTION,
      connectionsMax: CONNECTIONS_MAX,
      allowsSilence: true,
      plainRefusal: allowPlain ? undefined : () => `-ERR ${describePlainRefusal(SECTION)}\r\n`,
      accept: (socket) => this.#accept(socket, { isPeer: false }),
      acceptPeer: (socket) => this.#accept(socket, { isPeer: true }),
    })
  }

  close(): Promise<void> {
    this.#timer?.cancel()
    for (const connection of this.#connections) connection.end()
    return this.listener.close(CLOSE_TIMEOUT_MS)
  }

  #accept(socket: Socket, { isPeer }: { readonly isPeer: boolean }): void {
    const connection = new ClientConnection(socket, isPeer, this.#parts)
    this.#connections.add(connection)
    this.#timer ??= systemClock.after(CHECK_INTERVAL_MS, () => this.#check())
    socket.on('close', () => this.#connections.delete(connection))
  }

  /** Checks all connections, and schedules the next check while any are open. */
  #check(): void {
    for (const connection of this.#connections) connection.check()
    this.#shedConnections()
    const isInUse = this.#connections.size > 0
    this.#timer = isInUse ? systemClock.after(CHECK_INTERVAL_MS, () => this.#check()) : undefined
  }

  /**
   * Closes the connections that use the most memory until the total is within the limit. Otherwise
   * the process would be killed, and lose all its caches.
   */
  #shedConnections(): void {
    const connections = [...this.#connections]
    let totalBytes = connections.reduce((sum, { bufferedBytes }) => sum + bufferedBytes, 0)
    if (totalBytes <= BUFFERED_BYTES_MAX) return
    for (const connection of connections.sort((a, b) => b.bufferedBytes - a.bufferedBytes)) {
      if (totalBytes <= BUFFERED_BYTES_MAX) return
      totalBytes -= connection.bufferedBytes
      connection.destroy()
    }
  }
}

/**
 * Memory limit for all clients' requests and replies: half of what the process may use besides its
 * cache entries.
 */
const BUFFERED_BYTES_MAX = 256 * 1_024 ** 2

/** Grace period at shutdown, for the last replies to reach their clients. */
const CLOSE_TIMEOUT_MS = 1_000

/** Interval between connection checks. It is short compared with a failover. */
const CHECK_INTERVAL_MS = 250
