import { Socket } from 'node:net'

type Done = (cause?: Error | null) => void

/**
 * A socket that goes on reading after a failed write. A program that refuses an upload answers and
 * closes, which fails the next write; Node would destroy the socket with the answer still unread.
 * The socket ends all the same, when the reading side gets to the reset.
 */
export class UpstreamSocket extends Socket {
  override _write(chunk: unknown, encoding: BufferEncoding, done: Done): void {
    super._write(chunk, encoding, (cause) => this.#written(cause, done))
  }

  override _writev(chunks: { chunk: unknown; encoding: BufferEncoding }[], done: Done): void {
    super._writev?.(chunks, (cause) => this.#written(cause, done))
  }

  /** Whether the program has closed before it had read everything. */
  isReset = false

  #written(cause: NodeJS.ErrnoException | null | undefined, done: Done): void {
    const isReset = cause?.code === 'EPIPE' || cause?.code === 'ECONNRESET'
    if (isReset) this.isReset = true
    done(isReset ? undefined : cause)
  }
}
