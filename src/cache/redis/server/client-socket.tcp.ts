import type { Socket } from 'node:net'
import { Reply } from '../protocol/reply.ts'
import { type ReaderLimits, type ReadStatus, RequestReader } from '../protocol/request-reader.ts'

export type SocketEvents = {
  /** Called when new bytes have arrived for `next`, or the write buffer has drained. */
  readonly ready: () => void
  readonly closed: () => void
}

/**
 * A client's socket with flow control. Buffers requests until they are read, and replies until they
 * are sent.
 */
export class ClientSocket {
  readonly reader: RequestReader
  readonly reply = new Reply()
  readonly #socket: Socket
  /** Received chunks that have not been fed to the reader yet. */
  readonly #unread: Uint8Array[] = []
  #unreadBytes = 0

  constructor(socket: Socket, limits: ReaderLimits, { ready, closed }: SocketEvents) {
    this.#socket = socket
    this.reader = new RequestReader(limits)
    socket.on('data', (bytes: Buffer) => {
      if (socket.writableEnded) return
      this.#unread.push(bytes)
      this.#unreadBytes += bytes.length
      ready()
      this.applyBackpressure()
    })
    socket.on('drain', ready)
    // An error is always followed by `close`, which does the cleanup.
    socket.on('error', () => {})
    socket.on('close', closed)
  }

  get isOpen(): boolean {
    return this.#socket.writable
  }

  get isClosed(): boolean {
    return this.#socket.destroyed
  }

  /** Whether the client reads too slowly. `ready` is called when it has caught up. */
  get isBehind(): boolean {
    return this.#socket.writableNeedDrain
  }

  /** Whether enough replies are buffered for one write. */
  get isFull(): boolean {
    return this.reply.size >= BATCH_BYTES
  }

  /** Memory used by buffered requests and replies. */
  get bufferedBytes(): number {
    return (
      this.#unreadBytes + this.reader.bufferedBytes + this.reply.size + this.#socket.writableLength
    )
  }

  /** Reads the next request into `reader`, which invalidates the previous request. */
  next(): ReadStatus {
    for (;;) {
      const status = this.reader.next()
      const bytes = status === 'more' ? this.#unread.shift() : undefined
      if (bytes === undefined) return status
      this.#unreadBytes -= bytes.length
      this.reader.feed(bytes)
    }
  }

  /** Sends the buffered replies. */
  flush(): void {
    const { reply } = this
    if (reply.size === 0) return
    // A TLS write never completes synchronously, and references its bytes until it completes.
    if ('encrypted' in this.#socket) {
      this.write(reply.take())
      return
    }
    this.write(reply.bytes.subarray(0, reply.size))
    // Reuse the buffer if the write completed synchronously, as it usually does. Otherwise the
    // socket still references it.
    if (this.#socket.writableLength === 0 && reply.bytes.length <= BATCH_BYTES) reply.size = 0
    else reply.renew()
  }

  write(bytes: Uint8Array): void {
    if (this.isOpen) this.#socket.write(bytes)
  }

  /** Pauses reading while too many request bytes are buffered, and resumes it afterwards. */
  applyBackpressure(): void {
    const bytesMax = this.isBehind ? PIPELINE_BYTES_MAX : UNREAD_BYTES_MAX
    if (this.#unreadBytes > bytesMax) this.#socket.pause()
    else if (this.#socket.isPaused()) this.#socket.resume()
  }

  /**
   * Half-closes the socket, and destroys it after a delay. Without the delay, a client that is
   * still sending could miss the last reply.
   */
  end(): void {
    this.#socket.end()
    setTimeout(() => this.destroy(), LINGER_MS).unref()
  }

  destroy(): void {
    this.#socket.destroy()
  }
}

/**
 * Size of a reply batch: about what the kernel accepts in one write without blocking. Larger
 * buffers are not reused.
 */
const BATCH_BYTES = 64 * 1_024

/**
 * Read-ahead limit behind a blocked request. The socket is still read then, because a disconnect is
 * only detected by reading.
 */
const UNREAD_BYTES_MAX = 64 * 1_024

/**
 * Read-ahead limit while the client is not reading replies. Jedis and redis-py send a whole
 * pipeline before they read any reply. This holds a million small requests.
 */
const PIPELINE_BYTES_MAX = 64 * 1_024 ** 2

const LINGER_MS = 1_000
