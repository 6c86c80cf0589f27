import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** A socket, or what does for one. */
export type Wire = Duplex & Pick<Socket, 'connecting' | 'bytesRead' | 'bytesWritten'>

/**
 * How long a socket has been idle, sampled periodically: the socket's own timeout would cost each
 * request more than its routing.
 */
export class IdleTimer {
  readonly #socket: Wire
  #bytes = 0
  #ms = 0

  constructor(socket: Wire) {
    this.#socket = socket
  }

  /** To be called every `periodMs`. */
  tick(periodMs: number): number {
    const { bytesRead, bytesWritten, writableLength } = this.#socket
    // What still waits to be sent counts as written for Node.
    const bytes = bytesRead + bytesWritten - writableLength
    this.#ms = bytes === this.#bytes ? this.#ms + periodMs : 0
    this.#bytes = bytes
    return this.#ms
  }
}
