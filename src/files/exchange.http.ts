import { randomUUID } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Download, Reply, ReplyHeaders } from './operations/call.ts'
import type { RequestHead } from './protocol/request.ts'
import { formatXml } from './protocol/xml.ts'
import type { ErrorCode, Refusal, S3Result } from './refusal.ts'

const REPLY_STATUS: Readonly<Record<Reply['kind'], number>> = {
  ok: 200,
  created: 201,
  'no-content': 204,
  partial: 206,
  'see-other': 303,
  'not-modified': 304,
}

const BODILESS: readonly Reply['kind'][] = ['no-content', 'not-modified']

/** HTTP status by error code. Unlisted codes map to 400. */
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

/** Time for which a client may stall while it sends or receives a body. */
const STALL_MS = 60_000

/**
 * Time for which the rest of a rejected body is drained, so that the client can read the response.
 */
const DISCARD_MS = 10_000

/** One HTTP request and its response. */
export class Exchange {
  readonly id = randomUUID()
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  #awaitsContinue: boolean
  #extraHeaders: ReplyHeaders | undefined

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

  /** Streams the request body. Ends early, without throwing, if the connection is lost. */
  async *body(): AsyncGenerator<Uint8Array> {
    if (this.#awaitsContinue) this.#response.writeContinue()
    this.#awaitsContinue = false
    this.#request.socket.setTimeout(STALL_MS)
    try {
      yield* this.#request.iterator({ destroyOnReturn: false })
    } catch {
      // The body's reader detects that the body is incomplete.
    } finally {
      this.#request.socket?.setTimeout(0)
    }
  }

  /**
   * Sends the reply or the error, and adds `extraHeaders` in both cases. Resolves with the error
   * that was sent or that interrupted the download, if any.
   */
  async send(outcome: S3Result<Reply>, extraHeaders?: ReplyHeaders): Promise<Refusal | undefined> {
    this.#extraHeaders = extraHeaders
    if (!outcome.ok) return this.refuse(outcome.error)
    const { kind, headers, body } = outcome.value
    if (typeof body === 'function') return this.#download(outcome.value, body)
    const needsLength = !BODILESS.includes(kind) && headers?.['content-length'] === undefined
    const lengthHeader = needsLength && { 'content-length': `${body?.length ?? 0}` }
    this.#writeHead(REPLY_STATUS[kind], { ...headers, ...lengthHeader })
    this.#response.end(body)
    return undefined
  }

  /**
   * Sends an error response. If the headers were already sent, closes the connection instead, which
   * is the only remaining way to signal failure.
   */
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

  /**
   * Streams a download. Delays the headers until the first piece is available, so that an
   * unreadable object produces an error response.
   */
  async #download({ kind, headers }: Reply, download: Download): Promise<Refusal | undefined> {
    const response = this.#response
    const writeHeadOnce = () => {
      if (response.headersSent) return
      this.#writeHead(REPLY_STATUS[kind], headers)
      response.setTimeout(STALL_MS)
    }
    const sent = await download({
      ready: () => this.#waitForSocket(),
      send: (piece) => {
        writeHeadOnce()
        return this.#write(piece)
      },
    })
    if (!sent.ok) return this.refuse(sent.error)
    writeHeadOnce()
    response.end()
    return undefined
  }

  /**
   * Waits until earlier pipelined responses have released the socket. Resolves with false if the
   * connection is lost.
   */
  #waitForSocket(): Promise<boolean> {
    return new Promise((resolve) => {
      if (this.#request.socket.destroyed) return resolve(false)
      if (this.#response.socket !== null) return resolve(true)
      this.#response.once('socket', () => resolve(true))
      // An unread request emits `close` only when its connection closes.
      this.#request.once('close', () => resolve(false))
    })
  }

  /**
   * Writes a piece, and resolves when its buffer can be reused. Resolves with false if the
   * connection is lost.
   */
  #write(piece: Uint8Array): Promise<boolean> {
    const { socket } = this.#request
    return new Promise((resolve) => {
      if (socket.destroyed) return resolve(false)
      const onClose = () => resolve(false)
      socket.once('close', onClose)
      this.#response.write(piece, (error) => {
        socket.off('close', onClose)
        resolve(!error)
      })
    })
  }

  #writeHead(status: number, headers: Reply['headers']): void {
    this.#response.writeHead(status, {
      'x-amz-request-id': this.id,
      ...this.#extraHeaders,
      ...headers,
    })
    this.#discardBody()
  }

  /** Discards the unread request body. Closes the connection if that exceeds `DISCARD_MS`. */
  #discardBody(): void {
    const request = this.#request
    if (request.readableEnded) return
    request.resume()
    if (request.complete) return
    const { socket } = request
    const timer = setTimeout(() => {
      if (!request.complete) socket.destroy()
    }, DISCARD_MS).unref()
    request.once('end', () => clearTimeout(timer))
  }
}
