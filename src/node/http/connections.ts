import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Problem } from '../../slice/index.ts'
import type { HttpExchange } from './exchange.ts'

/**
 * Within a request a connection without a byte in either direction for this long is dead; a
 * gigabyte upload may take hours.
 */
export const SILENT_MS = 120_000

/** Maven asks again after a 503, and shows the title. */
const OVERDUE: Problem = {
  status: 503,
  title: 'Timed out; try again',
  detail:
    `The response was not ready after ${SILENT_MS / 1_000} s. ` +
    'An upstream download may be queued, and will continue in the background.',
}

/**
 * A request that has to end may finish by itself within this time; it may be the one that has
 * caused this.
 */
const CLOSE_GRACE_MS = 1_000

/**
 * The most further requests that a client may send before it has its answer; they wait, and take
 * some kilobytes each.
 */
const PIPELINED_MAX = 100

/**
 * The open connections of a server with their current requests. Node's own `closeIdleConnections`
 * considers an answer sent once its last piece was handed over, when a slow client may have
 * received hardly anything.
 */
export class Connections {
  readonly #all = new Map<Socket, Connection>()
  readonly #idleMs: number

  /** `idleMs`: how long a connection is kept between two requests, at least `SILENT_MS`. */
  constructor(idleMs: number) {
    this.#idleMs = idleMs
  }

  opened(socket: Socket): void {
    this.#all.set(socket, { unanswered: 0, exchange: undefined })
    socket.once('close', () => this.#all.delete(socket))
  }

  /**
   * Handles the requests of one connection one after the other, in which order their answers are
   * sent. Otherwise a client that reads nothing would fill the memory with answers. Calls `begin`
   * when it is this one's turn.
   */
  inTurn(request: IncomingMessage, response: ServerResponse, begin: () => void): void {
    const { socket } = request
    if (socket.timeout !== SILENT_MS) socket.setTimeout(SILENT_MS)
    const connection = this.#all.get(socket)
    // Closed meanwhile.
    const unanswered = connection === undefined ? 0 : ++connection.unanswered
    // Node gives a response its socket when it is its turn.
    if (response.socket !== null) begin()
    else if (unanswered > 1 + PIPELINED_MAX) socket.destroy()
    else response.once('socket', begin)
  }

  /** The request is being handled. */
  began(exchange: HttpExchange): void {
    const connection = this.#all.get(exchange.request.socket)
    if (connection !== undefined) connection.exchange = exchange
  }

  /** The system has the whole answer, or the connection is closed. */
  ended(exchange: HttpExchange): void {
    const connection = this.#all.get(exchange.request.socket)
    if (connection === undefined) return
    connection.unanswered--
    // The next one may have begun.
    if (connection.exchange === exchange) connection.exchange = undefined
  }

  /**
   * The socket was silent for its timeout. Setting a longer timeout between requests and a shorter
   * one within them would cost more for each request.
   */
  silent(socket: Socket): void {
    const connection = this.#all.get(socket)
    const isIdle = connection?.unanswered === 0
    const restMs = this.#idleMs - SILENT_MS
    if (isIdle && socket.timeout === SILENT_MS && restMs > 0) socket.setTimeout(restMs)
    else if (!connection?.exchange?.giveUp(OVERDUE)) socket.destroy()
  }

  closeIdle(): void {
    for (const [socket, { unanswered }] of this.#all) if (unanswered === 0) socket.destroy()
  }

  /** Node's own `closeAllConnections` leaves out upgraded ones, for which `close` still waits. */
  closeAll(): void {
    for (const socket of this.#all.keys()) socket.destroy()
  }

  /** Ends the current requests for which `isUnwanted`, with their connections. */
  end(isUnwanted: (request: IncomingMessage) => boolean): void {
    for (const [socket, connection] of this.#all) {
      const { exchange } = connection
      if (exchange === undefined || !isUnwanted(exchange.request)) continue
      setTimeout(() => {
        if (connection.exchange === exchange) socket.destroy()
      }, CLOSE_GRACE_MS).unref()
    }
  }
}

type Connection = { unanswered: number; exchange: HttpExchange | undefined }
