import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { Server as SecureServer } from 'node:https'
import { Socket } from 'node:net'
import { IdleTimer } from '../upstream/idle-timer.tcp.ts'

/**
 * Maximum number of pipelined requests that may wait on a connection. Each uses a few kilobytes.
 */
const PIPELINED_MAX = 100

/**
 * Time for which a client may keep sending after its response. If the connection were closed
 * immediately, the client's operating system would discard the response.
 */
const LINGER_MS = 30_000

/** Timeout for receiving a request head. A client that takes longer is slow on purpose. */
export const HEADERS_TIMEOUT_MS = 60_000

/** Idle timeout. It exceeds the idle timeouts of front load balancers, which can be 600 s. */
export const IDLE_TIMEOUT_MS = 620_000

/** Interval at which connections are checked against the idle timeout. */
const SWEEP_MS = 10_000

/** Interval at which connections are checked for idleness during shutdown. */
const SHUTDOWN_POLL_MS = 20

/**
 * Idle time after which a connection is closed during shutdown. A busy client sends its next
 * request sooner, and the response to that request closes the connection.
 */
const SHUTDOWN_IDLE_MS = 1_000

type Connection = {
  readonly idleTimer: IdleTimer
  /** Response to the most recently started request. */
  response: ServerResponse | undefined
  pipelined: number
}

/** Tracks client connections. Serves one request at a time on each, and closes idle connections. */
export class ClientConnections {
  readonly #connections = new Map<Socket, Connection>()
  readonly #sweeper = setInterval(() => {
    for (const [socket, { idleTimer, response }] of this.#connections) {
      if (idleTimer.tick(SWEEP_MS) >= IDLE_TIMEOUT_MS && !isTunnel(response)) socket.destroy()
    }
  }, SWEEP_MS).unref()
  #isClosing = false

  /** Starts tracking the connections of `server`. */
  watch(server: Server | SecureServer): void {
    server.on(server instanceof SecureServer ? 'secureConnection' : 'connection', (socket) => {
      const idleTimer = new IdleTimer(socket)
      this.#connections.set(socket, { idleTimer, response: undefined, pipelined: 0 })
      socket.once('close', () => this.#connections.delete(socket))
    })
    // Disable this method. Node calls it when the server closes, which would cut off requests in
    // transit.
    server.closeIdleConnections = () => {}
    // A connection was dropped at the connection limit, so make room for the next one.
    server.on('drop', () => this.#closeIdle())
  }

  /** Stops tracking a socket that is upgraded to TLS. The TLS socket is tracked separately. */
  forget(socket: Socket): void {
    this.#connections.delete(socket)
  }

  /**
   * Calls `serve` once all earlier requests on the connection have been responded to, so that one
   * connection cannot have many requests in progress.
   */
  enqueue(request: IncomingMessage, response: ServerResponse, serve: () => void): void {
    const connection = this.#connections.get(request.socket)
    // The connection has already closed.
    if (connection === undefined) return
    const { headers } = request
    if ('content-length' in headers || 'transfer-encoding' in headers) {
      response.prependListener('finish', () => closeAfterBody(request))
      response.on('close', () => linger(request))
    }
    if (this.#isClosing) response.shouldKeepAlive = false
    // Node assigns the socket to a pipelined response only when its turn comes.
    if (response.socket === null) {
      connection.pipelined++
      if (connection.pipelined > PIPELINED_MAX) request.socket.destroy()
      response.once('socket', () => {
        connection.pipelined--
        connection.response = response
        serve()
      })
      return
    }
    connection.response = response
    serve()
  }

  /**
   * Sends `text` in response to an unparsable request, and closes the connection. Returns false if
   * this interrupts a request in progress, which is logged separately.
   */
  refuse(socket: Socket, text: string): boolean {
    const response = this.#connections.get(socket)?.response
    if (response !== undefined && isInProgress(response)) {
      if (socket.writable && !response.headersSent) socket.write(text, 'latin1')
      socket.destroy()
      return false
    }
    socket.end(text, 'latin1')
    const timer = setTimeout(() => socket.destroy(), LINGER_MS).unref()
    socket.once('close', () => clearTimeout(timer))
    return true
  }

  /**
   * Closes each connection after its current or next request, or once it is idle. Resolves when all
   * connections are closed.
   */
  async close(): Promise<void> {
    this.#isClosing = true
    clearInterval(this.#sweeper)
    while (this.#connections.size > 0) {
      this.#closeIdle(({ idleTimer }) => idleTimer.tick(SHUTDOWN_POLL_MS) >= SHUTDOWN_IDLE_MS)
      await new Promise((resolve) => setTimeout(resolve, SHUTDOWN_POLL_MS))
    }
  }

  /** Closes the connections that are between requests, and for which `isDue` returns true. */
  #closeIdle(isDue: (connection: Connection) => boolean = () => true): void {
    for (const [socket, connection] of this.#connections) {
      const { response } = connection
      const isIdle = response === undefined || response.writableFinished
      if (isIdle && isDue(connection)) socket.destroy()
    }
  }
}

/**
 * Reports whether the connection was upgraded, in which case the response has given up its socket
 * without finishing. A tunnel may stay idle for a long time.
 */
function isTunnel(response: ServerResponse | undefined): boolean {
  return response !== undefined && response.socket === null && !response.writableFinished
}

/**
 * Delays closing the connection until the request body has arrived. After responding to
 * `Connection: close`, Node calls `destroySoon`. If the body is still arriving, that resets the
 * connection, and a client that is busy sending never reads the response.
 */
function closeAfterBody(request: IncomingMessage): void {
  if (request.complete) return
  const { socket } = request
  socket.destroySoon = () => {
    const close = () => Socket.prototype.destroySoon.call(socket)
    if (request.complete) close()
    else {
      socket.end()
      request.once('end', close)
    }
  }
}

function isInProgress(response: ServerResponse): boolean {
  return !response.writableFinished || !response.req.complete
}

/** Closes the connection if the request body is still incomplete after `LINGER_MS`. */
function linger(request: IncomingMessage): void {
  if (request.complete) return
  setTimeout(() => {
    if (!request.complete) request.socket.destroy()
  }, LINGER_MS).unref()
}
