import { Socket } from 'node:net'

type WriteCallback = (cause?: Error | null) => void

/**
 * A socket that keeps reading after a failed write. A program that rejects an upload responds and
 * closes the connection, which fails the next write. Node would then destroy the socket before the
 * response is read. This socket closes when the reading side reaches the reset.
 */
export class UpstreamSocket extends Socket {
  override _write(chunk: unknown, encoding: BufferEncoding, done: WriteCallback): void {
    super._write(chunk, encoding, (cause) => this.#afterWrite(cause, done))
  }

  override _writev(
    chunks: { chunk: unknown; encoding: BufferEncoding }[],
    done: WriteCallback,
  ): void {
    super._writev?.(chunks, (cause) => this.#afterWrite(cause, done))
  }

  /** True if the program closed the connection before it had read everything. */
  isReset = false

  #afterWrite(cause: NodeJS.ErrnoException | null | undefined, done: WriteCallback): void {
    const isReset = cause?.code === 'EPIPE' || cause?.code === 'ECONNRESET'
    if (isReset) this.isReset = true
    done(isReset ? undefined : cause)
  }
}
