import { randomUUID } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Download, Reply, ReplyHeaders } from './operations/call.ts'
import type { RequestHead } from './protocol/request.ts'
import { formatXml } from './protocol/xml.ts'
import type { ErrorCode, Outcome, Refusal } from './refusal.ts'

const REPLY_STATUS: Readonly<Record<Reply['kind'], number>> = {
  ok: 200,
  created: 201,
  'no-content': 204,
  partial: 206,
  'see-other': 303,
  'not-modified': 304,
}

const BODILESS: readonly Reply['kind'][] = ['no-content', 'not-modified']

/** All others are 400. */
const ERROR_STATUS: Readonly<Partial<Record<ErrorCode, number>>> = {
  AccessDenied: 403,
  AccessForbidden: 403,
  InvalidAccessKeyId: 403,
  QuotaExceeded: 403,
  RequestTimeTooSkewed: 403,
  SignatureDoesNotMatch: 403,
  NoSuchBucket: 404,
  NoSuchCORSConfiguration: 404,
  NoSuchKey: 404,
  NoSuchLifecycleConfiguration: 404,
  NoSuchTagSet: 404,
  NoSuchUpload: 404,
  BucketNotEmpty: 409,
  MissingContentLength: 411,
  PreconditionFailed: 412,
  InvalidRange: 416,
  InternalError: 500,
  NotImplemented: 501,
  ServiceUnavailable: 503,
  SlowDown: 503,
  InsufficientStorage: 507,
}

/** How long a client may send or take nothing in the middle of a body. */
const STALL_MS = 60_000

/** How long the rest of a refused body is discarded, so that its sender gets to read the answer. */
const DISCARD_MS = 10_000

/** One request and its answer. */
export class Exchange {
  readonly id = randomUUID()
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  #awaitsContinue: boolean
  #furtherHeaders: ReplyHeaders | undefined

  constructor(request: IncomingMessage, response: ServerResponse, awaitsContinue: boolean) {
    this.#request = request
    this.#response = response
    this.#awaitsContinue = awaitsContinue
  }

  get head(): RequestHead {
    const { method = '', url: target = '', rawHeaders } = this.#request
    const headers = new Map<string, string>()
    for (let at = 0; at < rawHeaders.length; at += 2) {
      const name = rawHeaders[at]?.toLowerCase() ?? ''
      const value = rawHeaders[at + 1] ?? ''
      headers.set(name, headers.has(name) ? `${headers.get(name)},${value}` : value)
    }
    return { method, target, headers }
  }

  /** Ends early when the connection is lost. */
  async *body(): AsyncGenerator<Uint8Array> {
    if (this.#awaitsContinue) this.#response.writeContinue()
    this.#awaitsContinue = false
    this.#request.socket.setTimeout(STALL_MS)
    try {
      yield* this.#request.iterator({ destroyOnReturn: false })
    } catch {
      // The payload finds that bytes are missing.
    } finally {
      this.#request.socket?.setTimeout(0)
    }
  }

  /**
   * Resolves with the refusal that the client got, or that ended its download. `further` headers go
   * with a refusal too.
   */
  async send(outcome: Outcome<Reply>, further?: ReplyHeaders): Promise<Refusal | undefined> {
    this.#furtherHeaders = further
    if (!outcome.ok) return this.refuse(outcome.error)
    const { kind, headers, body } = outcome.value
    if (typeof body === 'function') return this.#download(outcome.value, body)
    const hasLength = !BODILESS.includes(kind) && headers?.['content-length'] === undefined
    const length = hasLength && { 'content-length': `${body?.length ?? 0}` }
    this.#writeHead(REPLY_STATUS[kind], { ...headers, ...length })
    this.#response.end(body)
    return undefined
  }

  /** After the head of an answer, only the end of the connection can say that it has failed. */
  refuse(refusal: Refusal): Refusal {
    if (this.#response.headersSent) {
      this.#response.destroy()
      return refusal
    }
    const { kind, detail } = refusal
    const body = formatXml('Error', { Code: kind, Message: detail, RequestId: this.id })
    const headers = { 'content-type': 'application/xml', 'content-length': `${body.length}` }
    this.#writeHead(ERROR_STATUS[kind] ?? 400, headers)
    this.#response.end(body)
    return refusal
  }

  /** The head waits for the first piece, so that an object that cannot be read gets an error. */
  async #download({ kind, headers }: Reply, download: Download): Promise<Refusal | undefined> {
    const response = this.#response
    const begin = () => {
      if (response.headersSent) return
      this.#writeHead(REPLY_STATUS[kind], headers)
      response.setTimeout(STALL_MS)
    }
    const sent = await download({
      ready: () => this.#ownsSocket(),
      send: (piece) => {
        begin()
        return this.#write(piece)
      },
    })
    if (!sent.ok) return this.refuse(sent.error)
    begin()
    response.end()
    return undefined
  }

  /** A pipelined answer gets the socket after those before it. False when the connection is lost. */
  #ownsSocket(): Promise<boolean> {
    return new Promise((resolve) => {
      if (this.#request.socket.destroyed) return resolve(false)
      if (this.#response.socket !== null) return resolve(true)
      this.#response.once('socket', () => resolve(true))
      // A request that nobody reads closes only with its connection.
      this.#request.once('close', () => resolve(false))
    })
  }

  /** Resolves when the piece is no longer needed; with false when the connection is lost. */
  #write(piece: Uint8Array): Promise<boolean> {
    const { socket } = this.#request
    return new Promise((resolve) => {
      if (socket.destroyed) return resolve(false)
      const lost = () => resolve(false)
      socket.once('close', lost)
      this.#response.write(piece, (error) => {
        socket.off('close', lost)
        resolve(!error)
      })
    })
  }

  #writeHead(status: number, headers: Reply['headers']): void {
    const request = this.#request
    this.#response.writeHead(status, {
      'x-amz-request-id': this.id,
      ...this.#furtherHeaders,
      ...headers,
    })
    if (request.readableEnded) return
    request.resume()
    if (request.complete) return
    const { socket } = request
    const timer = setTimeout(() => request.complete || socket.destroy(), DISCARD_MS).unref()
    request.once('end', () => clearTimeout(timer))
  }
}
