import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Problem } from '../../slice/index.ts'
import type { HttpExchange } from './exchange.ts'

/**
 * Inactivity timeout during a request: no bytes in either direction for this long. The total
 * duration is not limited, because a large upload may take hours.
 */
export const INACTIVITY_TIMEOUT_MS = 120_000

/** Response to a request that timed out. Maven retries after a 503, and shows the title. */
const TIMED_OUT: Problem = {
  status: 503,
  title: 'Timed out; try again',
  detail:
    `The response was not ready after ${INACTIVITY_TIMEOUT_MS / 1_000} s. ` +
    'An upstream download may be queued, and will continue in the background.',
}

/**
 * Grace period before `closeMatching` closes a connection. The request may be the one that caused
 * the close, such as a token revocation, and should be able to finish.
 */
const CLOSE_GRACE_MS = 1_000

/**
 * Maximum number of pipelined requests per connection. Each waiting request takes a few kilobytes.
 */
const PIPELINED_MAX = 100

/**
 * Tracks a server's open connections and their current requests. Node's own `closeIdleConnections`
 * treats a response as sent once its last chunk is queued, when a slow client may have received
 * almost nothing.
 */
export class Connections {
  readonly #all = new Map<Socket, Connection>()
  readonly #idleMs: number

  /** `idleMs` is the keep-alive timeout between requests, at least `INACTIVITY_TIMEOUT_MS`. */
  constructor(idleMs: number) {
    this.#idleMs = idleMs
  }

  add(socket: Socket): void {
    this.#all.set(socket, { pendingCount: 0, exchange: undefined })
    socket.once('close', () => this.#all.delete(socket))
  }

  /**
   * Calls `begin` once all earlier responses on the connection are sent. Requests are handled one
   * at a time, because otherwise a client that never reads could fill the memory with responses.
   */
  enqueue(request: IncomingMessage, response: ServerResponse, begin: () => void): void {
    const { socket } = request
    if (socket.timeout !== INACTIVITY_TIMEOUT_MS) socket.setTimeout(INACTIVITY_TIMEOUT_MS)
    const connection = this.#all.get(socket)
    // The connection is undefined if it has already closed.
    if (connection !== undefined) connection.pendingCount++
    // One pending request is being handled, and the others are waiting.
    const waitingCount = connection === undefined ? 0 : connection.pendingCount - 1
    // Node assigns the socket to a response when all earlier responses are sent.
    if (response.socket !== null) begin()
    else if (waitingCount > PIPELINED_MAX) socket.destroy()
    else response.once('socket', begin)
  }

  /** Records that handling of the request has started. */
  onRequestStart(exchange: HttpExchange): void {
    const connection = this.#all.get(exchange.request.socket)
    if (connection !== undefined) connection.exchange = exchange
  }

  /** Records that the whole response was passed to the OS, or that the connection has closed. */
  onRequestEnd(exchange: HttpExchange): void {
    const connection = this.#all.get(exchange.request.socket)
    if (connection === undefined) return
    connection.pendingCount--
    // The next request may already have started.
    if (connection.exchange === exchange) connection.exchange = undefined
  }

  /**
   * Handles a socket timeout. An idle connection gets the rest of its keep-alive time here, which
   * is cheaper than switching between two timeouts on every request.
   */
  onTimeout(socket: Socket): void {
    const connection = this.#all.get(socket)
    const isIdle = connection?.pendingCount === 0
    const remainingMs = this.#idleMs - INACTIVITY_TIMEOUT_MS
    if (isIdle && socket.timeout === INACTIVITY_TIMEOUT_MS && remainingMs > 0) {
      socket.setTimeout(remainingMs)
      return
    }
    const hasResponded = connection?.exchange?.abortWith(TIMED_OUT)
    if (!hasResponded) socket.destroy()
  }

  /** Returns the requests that are being handled. */
  exchanges(): HttpExchange[] {
    return [...this.#all.values()].flatMap(({ exchange }) => exchange ?? [])
  }

  closeIdle(): void {
    for (const [socket, { pendingCount }] of this.#all) {
      if (pendingCount === 0) socket.destroy()
    }
  }

  /**
   * Closes all connections. Node's own `closeAllConnections` skips upgraded connections, although
   * `close` waits for them.
   */
  closeAll(): void {
    for (const socket of this.#all.keys()) socket.destroy()
  }

  /** Closes the connections whose current request matches `isUnwanted`, after a grace period. */
  closeMatching(isUnwanted: (request: IncomingMessage) => boolean): void {
    for (const [socket, connection] of this.#all) {
      const { exchange } = connection
      if (exchange === undefined || !isUnwanted(exchange.request)) continue
      setTimeout(() => {
        if (connection.exchange === exchange) socket.destroy()
      }, CLOSE_GRACE_MS).unref()
    }
  }
}

type Connection = { pendingCount: number; exchange: HttpExchange | undefined }
