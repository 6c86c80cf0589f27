import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { HEADERS_TIMEOUT_MS, IDLE_TIMEOUT_MS } from '../proxy/clients.http.ts'
import type { Http2Request } from './stream-socket.http.ts'

/** Bytes of a body that a client may send ahead. At 40 ms, an upload reaches 100 Mbit/s. */
export const STREAM_WINDOW_BYTES = 512 * 1_024

/** Lets several uploads of a connection use their whole windows. */
const SESSION_WINDOW_BYTES = 8 * STREAM_WINDOW_BYTES

/** Open requests of one connection, as in nginx. Clients queue further requests. */
const STREAMS_MAX = 128

/**
 * Size of a head above which the stream is reset. It is far above `HEAD_BYTES_MAX`, so that a
 * browser with too many cookies gets the explanation.
 */
const HEADER_LIST_BYTES_MAX = 64 * 1_024

/** What RFC 9113 §6.5.2 adds to the size of each field. Browsers send a field for each cookie. */
const FIELD_OVERHEAD_BYTES = 32

/** Resets after which a connection ends. A browser that leaves a page resets each open request. */
const RESETS_MAX = { burst: 1_000, perSecond: 33 }

/** Room for the largest head that a program may send, with the overhead of its fields. */
const RESPONSE_HEAD_BYTES_MAX = 256 * 1_024

/** Memory of one connection, enough for a pending write on each of its streams. */
const SESSION_MEGABYTES_MAX = 32

/** Time for a client to read its last response, and to close its side of the connection. */
const CLOSE_TIMEOUT_MS = 5_000

const OPTIONS = {
  settings: {
    maxConcurrentStreams: STREAMS_MAX,
    initialWindowSize: STREAM_WINDOW_BYTES,
    maxHeaderListSize: HEADER_LIST_BYTES_MAX,
  },
  maxHeaderListPairs: HEADER_LIST_BYTES_MAX / FIELD_OVERHEAD_BYTES,
  maxSendHeaderBlockLength: RESPONSE_HEAD_BYTES_MAX,
  maxSessionMemory: SESSION_MEGABYTES_MAX,
  streamResetBurst: RESETS_MAX.burst,
  streamResetRate: RESETS_MAX.perSecond,
  // Node would silently drop a header that ends in a space, and reject a repeated `Content-Type`.
  strictFieldWhitespaceValidation: false,
  strictSingleValueFields: false,
}

/** One client's HTTP/2 connection. It closes when it has been without a request for too long. */
export class Session {
  readonly #socket: TLSSocket
  readonly #session: ServerHttp2Session
  #openRequests = 0
  #timer: NodeJS.Timeout | undefined

  /** `serve` returns a stream that closes at the request's end. */
  constructor(socket: TLSSocket, serve: (request: Http2Request) => Duplex) {
    this.#socket = socket
    // A router without TLS never loads the module.
    const session = process.getBuiltinModule('node:http2').performServerHandshake(socket, OPTIONS)
    this.#session = session
    session.setLocalWindowSize(SESSION_WINDOW_BYTES)
    session.on('error', () => this.close())
    session.on(
      'stream',
      (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _: number, fields: string[]) => {
        stream.on('error', () => {})
        if (!stream.closed) this.#track(serve({ stream, headers, fields }))
      },
    )
    socket.once('close', () => clearTimeout(this.#timer))
    this.#after(HEADERS_TIMEOUT_MS, () => this.close())
  }

  /** Tells the client to use another connection, and closes this one after its open requests. */
  close(): void {
    this.#session.close()
    if (this.#openRequests === 0) this.#after(CLOSE_TIMEOUT_MS, () => this.#socket.destroy())
  }

  destroyIfIdle(): void {
    if (this.#openRequests === 0) this.#socket.destroy()
  }

  #track(request: Duplex): void {
    this.#openRequests++
    clearTimeout(this.#timer)
    request.once('close', () => {
      if (--this.#openRequests > 0) return
      if (this.#session.closed || this.#session.destroyed) this.close()
      else this.#after(IDLE_TIMEOUT_MS, () => this.close())
    })
  }

  #after(delayMs: number, action: () => void): void {
    clearTimeout(this.#timer)
    if (!this.#socket.destroyed) this.#timer = setTimeout(action, delayMs).unref()
  }
}
