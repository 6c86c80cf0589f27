import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { atEndOfTurn } from '../send-batch.driver.ts'
import { ChunkedBody } from '../upstream/chunked-body.ts'
import { mayBeginHead, parseResponseHead, type ResponseHead } from '../upstream/response-head.ts'
import type { Client } from './client.tcp.ts'
import type { JsonInput } from './json-input.ts'
import { tunnel } from './tunnel.tcp.ts'

/** A request on its way to a program. */
export type UpstreamRequest = {
  /** The request's head for the program, with its blank line. */
  readonly head: string
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly client: Client
  /** How the body is sent on; undefined when there is none. */
  readonly body: 'as-is' | 'chunked' | undefined
  /** For a call, what the body has to be. */
  readonly input?: JsonInput | undefined
  readonly expects: Expectation | undefined
  /** Undefined: any. */
  readonly bodyBytesMax?: number | undefined
  /**
   * Asked when the program is overloaded: true when another one gets the request, and not the
   * client this answer.
   */
  readonly goesOn?: () => boolean
  /** Changes the headers of the answer, names and values in turn, before the client gets them. */
  readonly editHeaders?: ((headers: string[], status: number) => void) | undefined
}

/**
 * What a client expects from the program first: `100 Continue`, before it sends its body, though it
 * does not wait for ever; or `101 Switching Protocols`.
 */
export type Expectation = 'continue' | 'upgrade'

/**
 * The progress of an answer. With `surplus` it is complete too, but followed by unexpected bytes;
 * `refused` is not passed on.
 */
export type Progress = 'more' | 'whole' | 'surplus' | 'nonsense' | 'refused'

/** The same as in Node's own client. */
const HEAD_BYTES_MAX = 64 * 1_024

/** Pieces up to this size leave as text, which Node sends in one write with the head. */
const SMALL_BYTES = 4 * 1_024

const BLANK_LINE = Buffer.from('\r\n\r\n')

/** Passes a program's answer to one request on to the client, in pieces as they come. */
export class ProxyResponse {
  readonly #upstreamRequest: UpstreamRequest
  readonly #program: Duplex
  /** What has come of a head that is not whole yet. */
  #partial: Buffer | undefined
  #head: ResponseHead | undefined
  /** Bytes that the body still has, when its length is known. */
  #left = 0
  #chunks: ChunkedBody | undefined
  #isEnded = false
  #toClient: ((bytes: Buffer) => void) | undefined

  constructor(upstreamRequest: UpstreamRequest, program: Duplex) {
    this.#upstreamRequest = upstreamRequest
    this.#program = program
  }

  /** Undefined until the head was sent to the client. */
  get head(): ResponseHead | undefined {
    return this.#head
  }

  /** The caller may reuse `bytes` when this returns. */
  take(bytes: Buffer): Progress {
    if (this.#toClient !== undefined) this.#toClient(bytes)
    else if (this.#head === undefined) return this.#takeHead(bytes)
    else return this.#takeBody(bytes, this.#head)
    return 'more'
  }

  get isEnded(): boolean {
    return this.#isEnded
  }

  /** This is the last piece. */
  end(piece: string | Buffer = ''): void {
    this.#isEnded = true
    const { response } = this.#upstreamRequest
    atEndOfTurn(() => response.end(piece, 'latin1'))
  }

  #takeHead(bytes: Buffer): Progress {
    const whole = this.#partial === undefined ? bytes : Buffer.concat([this.#partial, bytes])
    const end = whole.indexOf(BLANK_LINE)
    if ((end < 0 ? whole.length : end) > HEAD_BYTES_MAX) return 'nonsense'
    if (end < 0) {
      this.#partial = Buffer.from(whole)
      return mayBeginHead(whole.toString('latin1')) ? 'more' : 'nonsense'
    }
    this.#partial = undefined
    const { request, response, expects } = this.#upstreamRequest
    const head = parseResponseHead(whole.toString('latin1', 0, end), request.method ?? '')
    const rest = whole.subarray(end + BLANK_LINE.length)
    if (head === undefined) return 'nonsense'
    if (head.status === 101) {
      if (expects !== 'upgrade') return 'nonsense'
      this.#head = head
      this.#toClient = tunnel(response, this.#program, upgradeHead(this.#upstreamRequest, head))
      this.#toClient(rest)
      return 'more'
    }
    if (head.status === 503 && this.#upstreamRequest.goesOn?.()) return 'refused'
    if (!tell(this.#upstreamRequest, head)) return 'nonsense'
    if (head.status < 200) return rest.length > 0 ? this.#takeHead(rest) : 'more'
    this.#head = head
    if (head.body === 'chunked') this.#chunks = new ChunkedBody()
    else if (head.body !== 'until-close') this.#left = head.body
    // Sends the head now. `flushHeaders` would encode its bytes above 0x7F once more, as UTF-8.
    if (head.body !== 0 && rest.length === 0) response.write('', 'latin1')
    return this.#takeBody(rest, head)
  }

  #takeBody(bytes: Buffer, { body }: ResponseHead): Progress {
    if (body === 'until-close') {
      this.#pass(bytes)
      return 'more'
    }
    if (this.#chunks !== undefined) {
      const part = this.#chunks.take(bytes)
      if (part === undefined) return 'nonsense'
      for (const data of part.data) this.#pass(data)
      if (!this.#chunks.isDone) return 'more'
      this.end()
      return part.taken === bytes.length ? 'whole' : 'surplus'
    }
    if (bytes.length < this.#left) {
      this.#left -= bytes.length
      this.#pass(bytes)
      return 'more'
    }
    this.end(portable(bytes.subarray(0, this.#left)))
    return bytes.length === this.#left ? 'whole' : 'surplus'
  }

  /** A slow client slows the program down. */
  #pass(bytes: Buffer): void {
    const { response } = this.#upstreamRequest
    if (bytes.length === 0 || response.write(portable(bytes), 'latin1')) return
    if (this.#program.isPaused()) return
    this.#program.pause()
    response.once('drain', () => this.#program.resume())
  }
}

/** A copy that can wait until the client takes it. */
function portable(bytes: Buffer): string | Buffer {
  return bytes.length <= SMALL_BYTES ? bytes.toString('latin1') : Buffer.from(bytes)
}

/** The head of a 101 for the client, with its blank line. */
function upgradeHead({ client, editHeaders }: UpstreamRequest, head: ResponseHead): string {
  const headers = ['Connection', 'Upgrade', 'Upgrade', head.upgrade ?? 'websocket', ...head.headers]
  editHeaders?.(headers, head.status)
  let text = `HTTP/1.1 101 ${head.reason}\r\n`
  for (let at = 0; at < headers.length; at += 2) text += `${headers[at]}: ${headers[at + 1]}\r\n`
  return `${text}X-Request-Id: ${client.requestId}\r\n\r\n`
}

/** False when Node refuses to send it. */
function tell(upstreamRequest: UpstreamRequest, head: ResponseHead): boolean {
  const { request, response, client, expects, editHeaders } = upstreamRequest
  const headers = head.headers as string[]
  editHeaders?.(headers, head.status)
  try {
    if (head.status >= 200) {
      headers.push('X-Request-Id', client.requestId)
      response.writeHead(head.status, head.reason, headers)
    } else if (head.status === 100) {
      if (expects === 'continue') response.writeContinue()
      // HTTP/1.0 has no interim answers.
    } else if (request.httpVersionMinor > 0) response.writeInformation(head.status, headers)
    return true
  } catch {
    // Node may have taken it for an answer without a body already.
    response.shouldKeepAlive = false
    return false
  }
}
