import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import type { Http2Request } from './stream-socket.http.ts'

/** Bytes of a body that a client may send ahead. At 40 ms, an upload reaches 100 Mbit/s. */
export const STREAM_WINDOW_BYTES = 512 * 1_024

/** Lets several uploads of a connection use their whole windows. */
const SESSION_WINDOW_BYTES = 8 * STREAM_WINDOW_BYTES

/** Unread bytes at which a connection's uploads wait. It is a quarter of what all may use. */
const BUFFERED_BYTES_MAX = 128 * STREAM_WINDOW_BYTES

/** Interval of the check for that limit, since Node reports no data of a paused stream. */
const CHECK_MS = 10

/**
 * Bounds the bodies that one connection makes the router buffer, without refusing an upload. An
 * upload that waits for its program is buffered here, whereas with HTTP/1.1 the kernel holds it.
 * Smaller stream windows would do that too, but Java's client hangs when they change.
 */
export class Uploads {
  readonly #session: ServerHttp2Session
  /** The most that the client can send ahead, for each unfinished upload. */
  readonly #windows = new Map<ServerHttp2Stream, number>()
  #windowsBytes = 0
  #sessionWindowBytes = SESSION_WINDOW_BYTES
  #isHeld = false
  #checker: NodeJS.Timeout | undefined

  constructor(session: ServerHttp2Session) {
    this.#session = session
    session.setLocalWindowSize(SESSION_WINDOW_BYTES)
  }

  /** The memory that the unfinished uploads may come to need. */
  get reservedBytes(): number {
    return Math.min(this.#windowsBytes, BUFFERED_BYTES_MAX + SESSION_WINDOW_BYTES)
  }

  add({ stream, headers }: Http2Request): void {
    const lengthBytes = Number(headers['content-length'] ?? STREAM_WINDOW_BYTES)
    const windowBytes = Math.min(lengthBytes, STREAM_WINDOW_BYTES)
    this.#windows.set(stream, windowBytes)
    this.#windowsBytes += windowBytes
    if (this.#mayExceedLimit) this.#checker ??= setInterval(() => this.#check(), CHECK_MS).unref()
  }

  delete(stream: ServerHttp2Stream): void {
    this.#windowsBytes -= this.#windows.get(stream) ?? 0
    this.#windows.delete(stream)
  }

  get #mayExceedLimit(): boolean {
    return this.#windowsBytes > BUFFERED_BYTES_MAX && !this.#session.destroyed
  }

  #check(): void {
    let bufferedBytes = 0
    for (const stream of this.#windows.keys()) bufferedBytes += stream.readableLength
    this.#hold(this.#mayExceedLimit && bufferedBytes > BUFFERED_BYTES_MAX)
    if (this.#mayExceedLimit) return
    clearInterval(this.#checker)
    this.#checker = undefined
  }

  /** Stops or resumes giving the client credit for the whole connection. */
  #hold(isHeld: boolean): void {
    if (isHeld === this.#isHeld || this.#session.destroyed) return
    this.#isHeld = isHeld
    // nghttp2 tells the client of a restored window only if it is larger than ever before.
    this.#session.setLocalWindowSize(isHeld ? 0 : ++this.#sessionWindowBytes)
    // Node sends that update only with another frame.
    if (!isHeld) this.#session.ping(() => {})
  }
}
