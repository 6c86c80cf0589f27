import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** A socket, or a stream that behaves like one. */
export type SocketLike = Duplex & Pick<Socket, 'connecting' | 'bytesRead' | 'bytesWritten'>

/**
 * Measures how long a socket has been idle by sampling its byte counters. The socket's own timeout
 * would cost more per request than the routing.
 */
export class IdleTimer {
  readonly #socket: SocketLike
  #bytes = 0
  #idleMs = 0

  constructor(socket: SocketLike) {
    this.#socket = socket
  }

  /** Takes a sample, and returns the idle time in milliseconds. Call it every `periodMs`. */
  tick(periodMs: number): number {
    const { bytesRead, bytesWritten, writableLength } = this.#socket
    // Node's `bytesWritten` includes data that is still buffered.
    const bytes = bytesRead + bytesWritten - writableLength
    this.#idleMs = bytes === this.#bytes ? this.#idleMs + periodMs : 0
    this.#bytes = bytes
    return this.#idleMs
  }
}
