import type { Server as SecureServer } from 'node:https'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import type { Log } from '../upstream/balancer.tcp.ts'
import { Session } from './session.http.ts'

/** Memory for the requests of all connections: half of what the router may use. */
const RESERVED_BYTES_MAX = 256 * 1_024 * 1_024

/** Above this, new connections get HTTP/1.1, so that clients are not sent away again and again. */
const OFFER_BYTES_MAX = RESERVED_BYTES_MAX * 0.75

/** Serves HTTP/2 by passing each stream to the router as an HTTP/1.1 connection. */
export class Http2Gateway {
  readonly #accept: (connection: Duplex) => void
  readonly #log: Log | undefined
  readonly #sessions = new Map<TLSSocket, Session>()
  #isOffered = true
  #isClosing = false
  #reservedBytes = 0

  constructor(accept: (connection: Duplex) => void, log: Log | undefined) {
    this.#accept = accept
    this.#log = log
  }

  /** Turns HTTP/2 on or off. Open requests finish. */
  offer(isOffered: boolean): void {
    this.#isOffered = isOffered && !this.#isClosing
    if (isOffered) return
    for (const session of this.#sessions.values()) session.drain()
  }

  /** Chooses among the protocols of a TLS handshake. Undefined rejects the handshake. */
  chooseProtocol(protocols: readonly string[]): string | undefined {
    const isOffered = this.#isOffered && this.#reservedBytes <= OFFER_BYTES_MAX
    return (isOffered ? ['h2', 'http/1.1'] : ['http/1.1']).find((it) => protocols.includes(it))
  }

  /** Takes the HTTP/2 connections of `server`. Its present listeners get only the others. */
  divert(server: SecureServer): void {
    const listeners = server.listeners('secureConnection')
    server.removeAllListeners('secureConnection')
    server.on('secureConnection', (socket) => {
      if (socket.alpnProtocol === 'h2') this.#open(socket)
      else for (const listener of listeners) listener.call(server, socket)
    })
    // A connection was dropped at the connection limit, so make room for the next one.
    server.on('drop', () => {
      for (const session of this.#sessions.values()) session.destroyIfIdle()
    })
  }

  /** Resolves when the open requests have finished, and all connections are closed. */
  async close(): Promise<void> {
    this.#isClosing = true
    this.offer(false)
    for (const socket of this.#sessions.keys()) {
      await new Promise((resolve) => socket.once('close', resolve))
    }
  }

  #open(socket: TLSSocket): void {
    const reserve = (changeBytes: number) => this.#reserve(changeBytes)
    const session = new Session(socket, { accept: this.#accept, reserve, log: this.#log })
    this.#sessions.set(socket, session)
    socket.once('close', () => this.#sessions.delete(socket))
    if (this.#isFull) session.close()
    else if (!this.#isOffered) session.drain()
  }

  #reserve(changeBytes: number): void {
    this.#reservedBytes += changeBytes
    if (changeBytes <= 0 || !this.#isFull) return
    // The error `HTTP_1_1_REQUIRED` would make Chromium repeat all its open requests, even a POST.
    for (const session of this.#sessions.values()) session.close()
  }

  get #isFull(): boolean {
    return this.#reservedBytes >= RESERVED_BYTES_MAX
  }
}
