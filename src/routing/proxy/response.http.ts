import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { atEndOfTurn } from '../send-batch.driver.ts'
import { ChunkedBody } from '../upstream/chunked-body.ts'
import { mayBeginHead, parseResponseHead, type ResponseHead } from '../upstream/response-head.ts'
import type { Client } from './client.tcp.ts'
import type { JsonInput } from './json-input.ts'
import { tunnel } from './tunnel.tcp.ts'

/** A request that is being forwarded to a program. */
export type UpstreamRequest = {
  /** Request head to send to the program, including the terminating blank line. */
  readonly head: string
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly client: Client
  /** Framing of the forwarded body. Undefined if there is no body. */
  readonly body: 'as-is' | 'chunked' | undefined
  /** Body validator for a method call. */
  readonly input?: JsonInput | undefined
  readonly expects: Expectation | undefined
  /** Body size limit. Undefined means unlimited. */
  readonly bodyBytesMax?: number | undefined
  /**
   * Called when the program responds with 503. Returns true if the request will be retried on
   * another program, in which case the client does not get this response.
   */
  readonly retryElsewhere?: () => boolean
  /**
   * Edits the response headers (alternating names and values) before they are sent to the client.
   */
  readonly editHeaders?: ((headers: string[], status: number) => void) | undefined
}

/**
 * Interim response that a client expects: `100 Continue`, for which it waits a limited time before
 * it sends its body, or `101 Switching Protocols`.
 */
export type Expectation = 'continue' | 'upgrade'

/**
 * State of a response after a piece was processed:
 * - `more`: incomplete.
 * - `whole`: complete.
 * - `surplus`: complete, but followed by unexpected bytes.
 * - `nonsense`: not valid HTTP.
 * - `refused`: a 503 that is not forwarded, because the request is retried elsewhere.
 */
export type ResponseProgress = 'more' | 'whole' | 'surplus' | 'nonsense' | 'refused'

/** Maximum size of a response head. It bounds the bytes that are buffered until the head ends. */
const HEAD_BYTES_MAX = 64 * 1_024

/** Size up to which pieces are written as strings, which Node sends in one write with the head. */
const STRING_WRITE_BYTES_MAX = 4 * 1_024

const BLANK_LINE = Buffer.from('\r\n\r\n')

/** Streams a program's response to the client. */
export class ProxyResponse {
  readonly #upstreamRequest: UpstreamRequest
  readonly #programSocket: Duplex
  /** Bytes received so far of an incomplete head. */
  #partialHead: Buffer | undefined
  #head: ResponseHead | undefined
  /** Remaining body bytes, if the body length is known. */
  #remainingBytes = 0
  #chunks: ChunkedBody | undefined
  #isEnded = false
  #writeToTunnel: ((bytes: Buffer) => void) | undefined

  constructor(upstreamRequest: UpstreamRequest, program: Duplex) {
    this.#upstreamRequest = upstreamRequest
    this.#programSocket = program
  }

  /** The response head. Undefined until it has been sent to the client. */
  get head(): ResponseHead | undefined {
    return this.#head
  }

  /** Processes bytes from the program. The caller may reuse `bytes` when this returns. */
  push(bytes: Buffer): ResponseProgress {
    if (this.#writeToTunnel !== undefined) {
      this.#writeToTunnel(bytes)
      return 'more'
    }
    if (this.#head === undefined) return this.#processHead(bytes)
    return this.#processBody(bytes, this.#head)
  }

  get isEnded(): boolean {
    return this.#isEnded
  }

  /** Ends the response, with `piece` as the last bytes of its body. */
  end(piece: string | Buffer = ''): void {
    this.#isEnded = true
    const { response } = this.#upstreamRequest
    atEndOfTurn(() => response.end(piece, 'latin1'))
  }

  #processHead(bytes: Buffer): ResponseProgress {
    const buffered =
      this.#partialHead === undefined ? bytes : Buffer.concat([this.#partialHead, bytes])
    const end = buffered.indexOf(BLANK_LINE)
    const headBytes = end < 0 ? buffered.length : end
    if (headBytes > HEAD_BYTES_MAX) return 'nonsense'
    if (end < 0) {
      this.#partialHead = Buffer.from(buffered)
      return mayBeginHead(buffered.toString('latin1')) ? 'more' : 'nonsense'
    }
    this.#partialHead = undefined
    const { request, response, expects } = this.#upstreamRequest
    const head = parseResponseHead(buffered.toString('latin1', 0, end), request.method ?? '')
    const rest = buffered.subarray(end + BLANK_LINE.length)
    if (head === undefined) return 'nonsense'
    if (head.status === 101) {
      if (expects !== 'upgrade') return 'nonsense'
      this.#head = head
      const clientHead = upgradeHead(this.#upstreamRequest, head)
      this.#writeToTunnel = tunnel(response, this.#programSocket, clientHead)
      this.#writeToTunnel(rest)
      return 'more'
    }
    if (head.status === 503 && this.#upstreamRequest.retryElsewhere?.()) return 'refused'
    const isSent = sendHead(this.#upstreamRequest, head)
    if (!isSent) return 'nonsense'
    const isInterim = head.status < 200
    if (isInterim) return rest.length > 0 ? this.#processHead(rest) : 'more'
    this.#head = head
    if (head.body === 'chunked') this.#chunks = new ChunkedBody()
    else if (head.body !== 'until-close') this.#remainingBytes = head.body
    // Send the head immediately. `flushHeaders` would re-encode bytes above 0x7F as UTF-8.
    if (head.body !== 0 && rest.length === 0) response.write('', 'latin1')
    return this.#processBody(rest, head)
  }

  #processBody(bytes: Buffer, { body }: ResponseHead): ResponseProgress {
    if (body === 'until-close') {
      this.#writeBody(bytes)
      return 'more'
    }
    if (this.#chunks !== undefined) {
      const decoded = this.#chunks.take(bytes)
      if (decoded === undefined) return 'nonsense'
      for (const data of decoded.data) this.#writeBody(data)
      if (!this.#chunks.isDone) return 'more'
      this.end()
      return decoded.taken === bytes.length ? 'whole' : 'surplus'
    }
    if (bytes.length < this.#remainingBytes) {
      this.#remainingBytes -= bytes.length
      this.#writeBody(bytes)
      return 'more'
    }
    this.end(copyForWrite(bytes.subarray(0, this.#remainingBytes)))
    return bytes.length === this.#remainingBytes ? 'whole' : 'surplus'
  }

  /** Writes body bytes to the client, and pauses the program while the client's buffer is full. */
  #writeBody(bytes: Buffer): void {
    const { response } = this.#upstreamRequest
    if (bytes.length === 0) return
    const hasRoom = response.write(copyForWrite(bytes), 'latin1')
    if (hasRoom || this.#programSocket.isPaused()) return
    this.#programSocket.pause()
    response.once('drain', () => this.#programSocket.resume())
  }
}

/** Copies `bytes`, so that they stay valid until they have been written to the client. */
function copyForWrite(bytes: Buffer): string | Buffer {
  return bytes.length <= STRING_WRITE_BYTES_MAX ? bytes.toString('latin1') : Buffer.from(bytes)
}

/** Formats the head of a 101 response for the client, including the terminating blank line. */
function upgradeHead({ client, editHeaders }: UpstreamRequest, head: ResponseHead): string {
  const headers = ['Connection', 'Upgrade', 'Upgrade', head.upgrade ?? 'websocket', ...head.headers]
  editHeaders?.(headers, head.status)
  let text = `HTTP/1.1 101 ${head.reason}\r\n`
  for (let at = 0; at < headers.length; at += 2) text += `${headers[at]}: ${headers[at + 1]}\r\n`
  return `${text}X-Request-Id: ${client.requestId}\r\n\r\n`
}

/** Sends a final or interim response head to the client. Returns false if Node rejects it. */
function sendHead(upstreamRequest: UpstreamRequest, head: ResponseHead): boolean {
  const { request, response, client, expects, editHeaders } = upstreamRequest
  const headers = head.headers as string[]
  editHeaders?.(headers, head.status)
  try {
    if (head.status >= 200) {
      headers.push('X-Request-Id', client.requestId)
      response.writeHead(head.status, head.reason, headers)
    } else if (head.status === 100) {
      if (expects === 'continue') response.writeContinue()
    } else if (request.httpVersionMinor > 0) {
      // HTTP/1.0 clients do not support interim responses.
      response.writeInformation(head.status, headers)
    }
    return true
  } catch {
    // Close the connection after the error response, since Node may already have marked the
    // response as having no body.
    response.shouldKeepAlive = false
    return false
  }
}
