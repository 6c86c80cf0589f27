import { Socket } from 'node:net'
import type { MultiplexedStream } from '../../slice/calls/multiplexer.tcp.ts'
import { ProxyResponse, type UpstreamRequest } from '../proxy/response.http.ts'
import { atEndOfTurn } from '../send-batch.driver.ts'
import { IdleTimer, type SocketLike } from './idle-timer.tcp.ts'
import type { ResponseHead } from './response-head.ts'
import { UpstreamSocket } from './upstream-socket.tcp.ts'

export type Address = { readonly host: string; readonly port: number }

/** The outcome of a forwarded request. */
export type ForwardOutcome =
  /** The client received the response, or disconnected. */
  | 'answered'
  /** The program read none of the request, so another program may be tried. */
  | 'not-taken'
  /** The connection closed without a response. The program may have processed the request. */
  | 'no-answer'
  /** The program's response is not valid HTTP. */
  | 'nonsense'
  /** The connection was inactive for `SILENCE_MS`, or the route's deadline passed. */
  | 'silence'
  /** The program responded with 503, and the request is to be retried on another program. */
  | 'refused'
  /**
   * The request body is not valid input for the method (`no-json`), or exceeds the route's limit
   * (`too-large`). The program did not receive a complete request.
   */
  | 'no-json'
  | 'too-large'

/** Connect timeout. A powered-off node does not refuse connections, so they would hang. */
export const CONNECT_MS = 2_000

/**
 * Idle timeout. Most programs keep idle connections open longer, and the others announce their
 * timeout in `Keep-Alive`.
 */
const IDLE_MS = 4_000

/** Idle timeout between routers. It is longer because a new connection costs a TLS handshake. */
const ROUTER_IDLE_MS = 60_000

/** Inactivity timeout during a request. Long polls and event streams send data more often. */
const SILENCE_MS = 300_000

/** Read buffer shared by all sockets. Data is copied out of it before the next socket is read. */
const READ_BUFFER = Buffer.allocUnsafeSlow(64 * 1_024)

/** End of a chunked body: the empty chunk, without trailers. */
const LAST_CHUNK = '0\r\n\r\n'

/** End of an embedded body: a chunk with the enclosing object's `}`, then the last chunk. */
const EMBEDDED_BODY_END = `1\r\n}\r\n${LAST_CHUNK}`

/** A connection to a program that carries one request at a time. */
export class Connection {
  /** True if the connection is a stream of a multiplexer. */
  readonly isMultiplexed: boolean
  readonly #isEncrypted: boolean
  readonly #socket: SocketLike
  readonly #idleTimer: IdleTimer
  readonly #onFinished: (connection: Connection, outcome: ForwardOutcome) => void
  #isOpen = true
  #hasConnected = false
  #hasFailed = false
  #upstreamRequest: UpstreamRequest | undefined
  #proxyResponse: ProxyResponse | undefined
  #resolveOutcome: (outcome: ForwardOutcome) => void = () => {}

  /**
   * Connects to an address, or wraps a multiplexed stream or an open socket to another router.
   * `onFinished` is called after each request.
   */
  constructor(
    destination: Address | MultiplexedStream | Socket,
    onFinished: (connection: Connection, outcome: ForwardOutcome) => void,
  ) {
    this.#onFinished = onFinished
    this.isMultiplexed = 'receive' in destination
    this.#isEncrypted = 'encrypted' in destination
    if ('receive' in destination || destination instanceof Socket) {
      this.#socket = destination
      this.#socket.on('data', (bytes) => this.#onData(bytes))
    } else {
      this.#socket = this.#connect(destination)
    }
    this.#hasConnected = !this.#socket.connecting
    this.#socket
      .on('connect', () => {
        this.#hasConnected = true
      })
      .on('error', () => {
        this.#hasFailed = true
      })
      .on('end', () => this.#onEnd())
      .on('close', () => this.#onEnd())
    this.#idleTimer = new IdleTimer(this.#socket)
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  /** Reports whether the connection is open and has no request in flight. */
  get isIdle(): boolean {
    return this.#isOpen && this.#upstreamRequest === undefined
  }

  /** Returns the socket, unless the connection is a stream of a multiplexer. */
  get socket(): Socket | undefined {
    return this.#socket instanceof Socket ? this.#socket : undefined
  }

  /** Returns the head of the latest response, once it has been sent to the client. */
  get head(): ResponseHead | undefined {
    return this.#proxyResponse?.head
  }

  /** Enforces the idle, connect and inactivity timeouts. Call it every `periodMs`. */
  tick(periodMs: number): void {
    const inactiveMs = this.#idleTimer.tick(periodMs)
    const head = this.#proxyResponse?.head
    if (this.#upstreamRequest === undefined) {
      // The program measures its announced timeout on its own clock, so use only half of it.
      const programLimitMs = Math.min(IDLE_MS, (head?.keepAliveMs ?? IDLE_MS) / 2)
      const limitMs = this.#isEncrypted ? ROUTER_IDLE_MS : programLimitMs
      if (inactiveMs >= limitMs) this.close()
      return
    }
    if (!this.#hasConnected) {
      if (inactiveMs >= CONNECT_MS) this.#finish('not-taken')
      return
    }
    const isUpgraded = head?.status === 101
    if (inactiveMs >= SILENCE_MS && !isUpgraded) this.#finish('silence')
  }

  /** Streams the request to the program and the response to the client. Never rejects. */
  forward(upstreamRequest: UpstreamRequest): Promise<ForwardOutcome> {
    this.#upstreamRequest = upstreamRequest
    this.#proxyResponse = new ProxyResponse(upstreamRequest, this.#socket)
    upstreamRequest.response.on('close', () => {
      // If the response is already complete, the router itself sent it after a timeout.
      const hasTimedOut = upstreamRequest.response.writableFinished
      if (this.#upstreamRequest === upstreamRequest)
        this.#finish(hasTimedOut ? 'silence' : 'answered')
    })
    if (upstreamRequest.body === undefined) {
      atEndOfTurn(() => this.#socket.write(upstreamRequest.head, 'latin1'))
    } else {
      this.#socket.write(upstreamRequest.head, 'latin1')
      // Read the body only once connected, so that another program can still be tried if the
      // connection fails.
      if (this.#hasConnected) this.#sendBody(upstreamRequest)
      else this.#socket.once('connect', () => this.#sendBody(upstreamRequest))
    }
    return new Promise((resolve) => {
      this.#resolveOutcome = resolve
    })
  }

  close(): void {
    this.#isOpen = false
    this.#socket.destroy()
  }

  #connect(address: Address): UpstreamSocket {
    const callback = (length: number) => {
      this.#onData(READ_BUFFER.subarray(0, length))
      return true
    }
    const onread = { buffer: READ_BUFFER, callback }
    return new UpstreamSocket({ noDelay: true, onread }).connect(address)
  }

  #sendBody(upstreamRequest: UpstreamRequest): void {
    const { request, body, input, bodyBytesMax = Number.POSITIVE_INFINITY } = upstreamRequest
    const socket = this.#socket
    let receivedBytes = 0
    // After the request has finished, the rest of the body is read and discarded.
    const isCurrent = () => this.#upstreamRequest === upstreamRequest
    if (!isCurrent()) return
    request.on('data', (chunk: Buffer) => {
      if (!isCurrent()) return
      receivedBytes += chunk.length
      if (receivedBytes > bodyBytesMax) {
        this.#finish('too-large')
        return
      }
      const bytes = input === undefined ? chunk : input.push(chunk)
      if (typeof bytes === 'string') {
        this.#finish(bytes)
        return
      }
      if (bytes.length === 0) return
      if (body === 'chunked') socket.write(`${bytes.length.toString(16)}\r\n`, 'latin1')
      const hasRoom = socket.write(bytes)
      if (body === 'chunked') socket.write('\r\n', 'latin1')
      if (hasRoom) return
      request.pause()
      socket.once('drain', () => request.resume())
    })
    request.on('end', () => {
      if (!isCurrent()) return
      if (input?.isComplete === false) this.#finish('no-json')
      else if (input?.isEmbedded) socket.write(EMBEDDED_BODY_END, 'latin1')
      else if (body === 'chunked') socket.write(LAST_CHUNK, 'latin1')
    })
  }

  #onData(bytes: Buffer): void {
    if (this.#upstreamRequest === undefined || this.#proxyResponse === undefined) {
      // The program sent data although no request is in flight.
      this.close()
      return
    }
    const progress = this.#proxyResponse.push(bytes)
    if (progress === 'more') return
    if (progress === 'nonsense' || progress === 'refused') {
      this.#finish(progress)
      return
    }
    const isResponseComplete = progress === 'whole'
    this.#finish('answered', isResponseComplete)
  }

  #onEnd(): void {
    this.#isOpen = false
    if (this.#upstreamRequest === undefined) return
    const head = this.#proxyResponse?.head
    if (!this.#hasConnected) this.#finish('not-taken')
    else if (head === undefined) this.#finish('no-answer')
    else {
      // A body without a length is complete when the connection closes cleanly.
      if (head.body === 'until-close' && this.#hasEndedCleanly(head)) this.#proxyResponse?.end()
      this.#finish('answered')
    }
  }

  /**
   * Reports whether the connection closed without an error. An error is tolerated if the request
   * had a body and the status is 300 or more, because a program that rejects a body without reading
   * it causes a reset.
   */
  #hasEndedCleanly({ status }: ResponseHead): boolean {
    if (status >= 300 && this.#upstreamRequest?.body !== undefined) return true
    const wasReset = this.#socket instanceof UpstreamSocket && this.#socket.isReset
    return !this.#hasFailed && !wasReset
  }

  /**
   * Ends the current request. `isResponseComplete` means that the whole response, and nothing after
   * it, was received.
   */
  #finish(outcome: ForwardOutcome, isResponseComplete = false): void {
    const { request, response, body } = this.#upstreamRequest as UpstreamRequest
    this.#upstreamRequest = undefined
    const hasSentAll = body === undefined || request.readableEnded
    const isReusable = isResponseComplete && hasSentAll && this.#proxyResponse?.head?.isKeepAlive
    // A slow client may have paused the socket, which must not delay the next request.
    if (isReusable) this.#socket.resume()
    else this.close()
    // Closing the client's connection is the only way to report a failure in mid-response. That is
    // unnecessary if the router has sent a complete response of its own.
    const hasResponseEnded = response.writableEnded || this.#proxyResponse?.isEnded
    if (response.headersSent && !hasResponseEnded) response.destroy()
    // Drain the request, which may be paused. After `not-taken`, the body is kept for the next
    // program.
    if (!hasSentAll && outcome !== 'not-taken') request.resume()
    this.#onFinished(this, outcome)
    this.#resolveOutcome(outcome)
  }
}
