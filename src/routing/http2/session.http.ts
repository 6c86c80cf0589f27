import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { HEADERS_TIMEOUT_MS, IDLE_TIMEOUT_MS } from '../proxy/clients.http.ts'
import type { Log } from '../upstream/balancer.tcp.ts'
import { ResetBudget } from './reset-budget.ts'
import { type Http2Request, type Peer, StreamSocket } from './stream-socket.http.ts'
import { STREAM_WINDOW_BYTES, Uploads } from './uploads.http.ts'

/** Open requests of one connection. Java's `HttpClient` fails further ones (JDK-8225647). */
const STREAMS_MAX = 1_024

/** Estimated memory of an open request, with its connection to a program. */
const REQUEST_BYTES = 32 * 1_024

/**
 * Size of a head above which the stream is reset. It is far above `HEAD_BYTES_MAX`, so that a
 * browser with too many cookies gets the explanation.
 */
const HEADER_LIST_BYTES_MAX = 64 * 1_024

/** What RFC 9113 §6.5.2 adds to the size of each field. Browsers send a field for each cookie. */
const FIELD_OVERHEAD_BYTES = 32

/**
 * Turns nghttp2's limit on resets off, in favour of `ResetBudget`. That limit fails all open
 * requests, and also counts answered streams, which Go's client cancels as a matter of course.
 */
const UNLIMITED_RESETS = 2 ** 31 - 1

/** Room for the largest head that a program may send, with the overhead of its fields. */
const RESPONSE_HEAD_BYTES_MAX = 256 * 1_024

/** Memory of one connection, enough for a pending write on each of its streams. */
const SESSION_MEGABYTES_MAX = 256

/** Time for a client to read its last response, and to close its side of the connection. */
const CLOSE_TIMEOUT_MS = 5_000

/** Longest wait for a moment without requests. At `GOAWAY`, Java 17 fails those (JDK-8335181). */
const DRAIN_MS_MAX = 3_000

/** Length of that moment, in which the client takes in its last response. */
const QUIET_MS = 20

const OPTIONS = {
  settings: {
    maxConcurrentStreams: STREAMS_MAX,
    initialWindowSize: STREAM_WINDOW_BYTES,
    maxHeaderListSize: HEADER_LIST_BYTES_MAX,
  },
  maxHeaderListPairs: HEADER_LIST_BYTES_MAX / FIELD_OVERHEAD_BYTES,
  maxSendHeaderBlockLength: RESPONSE_HEAD_BYTES_MAX,
  maxSessionMemory: SESSION_MEGABYTES_MAX,
  streamResetBurst: UNLIMITED_RESETS,
  streamResetRate: UNLIMITED_RESETS,
  // Node would silently drop a header that ends in a space, and reject a repeated `Content-Type`.
  strictFieldWhitespaceValidation: false,
  strictSingleValueFields: false,
}

type SessionParts = {
  /** Passes a request to the router. */
  readonly accept: (connection: Duplex) => void
  /** Reports by how much the memory that the connection may need has changed. */
  readonly reserve: (changeBytes: number) => void
  readonly log: Log | undefined
}

/** One client's HTTP/2 connection. It closes when it has been without a request for too long. */
export class Session {
  readonly #socket: TLSSocket
  readonly #peer: Peer
  readonly #parts: SessionParts
  readonly #session: ServerHttp2Session
  readonly #uploads: Uploads
  readonly #resets = new ResetBudget()
  #openRequests = 0
  #reservedBytes = 0
  #timer: NodeJS.Timeout | undefined
  #drainTimer: NodeJS.Timeout | undefined

  constructor(socket: TLSSocket, parts: SessionParts) {
    this.#socket = socket
    this.#peer = { remoteAddress: socket.remoteAddress, servername: socket.servername || undefined }
    this.#parts = parts
    // A router without TLS never loads the module.
    const session = process.getBuiltinModule('node:http2').performServerHandshake(socket, OPTIONS)
    this.#session = session
    this.#uploads = new Uploads(session)
    session.on('error', () => this.close())
    session.on(
      'stream',
      (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _: number, fields: string[]) => {
        stream.on('error', () => {})
        if (stream.closed) this.#countReset()
        else this.#serve({ stream, headers, fields })
      },
    )
    socket.once('close', () => {
      clearTimeout(this.#timer)
      clearTimeout(this.#drainTimer)
    })
    this.#after(HEADERS_TIMEOUT_MS, () => this.close())
  }

  /** Tells the client to use another connection, and closes this one after its open requests. */
  close(): void {
    this.#session.close()
    if (this.#openRequests === 0) this.#after(CLOSE_TIMEOUT_MS, () => this.#socket.destroy())
  }

  /** Closes the connection soon, if possible at a moment without open requests. */
  drain(): void {
    if (this.#drainTimer !== undefined || this.#isClosed) return
    this.#drainTimer = setTimeout(() => this.close(), DRAIN_MS_MAX).unref()
    if (this.#openRequests === 0) this.#onIdle()
  }

  destroyIfIdle(): void {
    if (this.#openRequests === 0) this.#socket.destroy()
  }

  get #isClosed(): boolean {
    return this.#session.closed || this.#session.destroyed
  }

  #serve(request: Http2Request): void {
    const { stream } = request
    const connection = new StreamSocket(request, this.#peer)
    this.#openRequests++
    clearTimeout(this.#timer)
    if (!stream.endAfterHeaders) {
      this.#uploads.add(request)
      stream.once('end', () => {
        this.#uploads.delete(stream)
        this.#updateReservation()
      })
    }
    connection.once('close', () => {
      this.#uploads.delete(stream)
      this.#openRequests--
      this.#updateReservation()
      if (!stream.headersSent) this.#countReset()
      if (this.#openRequests === 0) this.#onIdle()
    })
    this.#updateReservation()
    // The rest of the packet is read first. A request that is reset there gets no answer.
    setImmediate(() => {
      if (!connection.destroyed) this.#parts.accept(connection)
    })
  }

  #updateReservation(): void {
    const reservedBytes = this.#openRequests * REQUEST_BYTES + this.#uploads.reservedBytes
    const changeBytes = reservedBytes - this.#reservedBytes
    this.#reservedBytes = reservedBytes
    this.#parts.reserve(changeBytes)
  }

  #countReset(): void {
    if (this.#isClosed || this.#resets.take(performance.now())) return
    const message = 'an HTTP/2 client cancels too many unanswered requests, so it must reconnect'
    this.#parts.log?.warn({ client: this.#peer.remoteAddress }, message)
    this.close()
  }

  #onIdle(): void {
    if (this.#isClosed) this.close()
    else this.#after(this.#drainTimer ? QUIET_MS : IDLE_TIMEOUT_MS, () => this.close())
  }

  #after(delayMs: number, action: () => void): void {
    clearTimeout(this.#timer)
    if (!this.#socket.destroyed) this.#timer = setTimeout(action, delayMs).unref()
  }
}
