import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { BYTES } from '../../../api-types/endpoint.ts'
import { JSON_LINES } from '../../../base/json.ts'
import type { AdminProgress, Download, Exchange } from '../../../slice/index.ts'
import { HEARTBEAT_MS, JSON_LINES_HEADERS, jsonLine, sendJson } from '../../http/json.ts'
import type { ApiRefusal } from '../api-refusal.ts'

/** Interval between progress updates. Calls that finish sooner get a plain JSON response. */
const PROGRESS_INTERVAL_MS = 250

/**
 * Writes the response to one admin method call. This is normally a JSON document. If the client
 * accepts JSON Lines and the call is slow, it is a stream of progress lines and a final result
 * line.
 */
export class AdminResponse implements Disposable {
  readonly #exchange: Exchange
  readonly #stopping: AbortSignal
  readonly #cancel = new AbortController()
  readonly #timer: NodeJS.Timeout | undefined
  #pendingProgress: AdminProgress | undefined
  #lastWriteMs = performance.now()

  constructor(exchange: Exchange, stopping: AbortSignal) {
    this.#exchange = exchange
    this.#stopping = stopping
    exchange.response.on('close', this.#abort)
    stopping.addEventListener('abort', this.#abort)
    if (exchange.response.destroyed || stopping.aborted) this.#abort()
    const wantsLines = exchange.request.headers.accept?.includes(JSON_LINES)
    if (wantsLines) this.#timer = setInterval(() => this.#flush(), PROGRESS_INTERVAL_MS)
  }

  /** Signal that aborts if the client disconnects or the node stops before the call finishes. */
  get signal(): AbortSignal {
    return this.#cancel.signal
  }

  readonly progress = (event: AdminProgress): void => {
    this.#pendingProgress = event
  }

  send(status: number, result: object): undefined {
    const { response } = this.#exchange
    if (response.headersSent) response.end(jsonLine({ result }))
    else sendJson(response, status, result)
  }

  /** Streams a download. A failure closes the connection, so that the client notices truncation. */
  async download({ sizeBytes, bytes }: Download): Promise<undefined> {
    const { response } = this.#exchange
    clearInterval(this.#timer)
    response.writeHead(200, { 'Content-Type': BYTES.mediaType, 'Content-Length': sizeBytes })
    const source = Readable.from(bytes, { objectMode: false })
    await pipeline(source, response).catch(() => response.destroy())
  }

  /**
   * Returns the refusal for the caller to send. If the headers have already been sent, writes it as
   * the last line of the stream instead, and returns undefined.
   */
  refuse(refusal: ApiRefusal): ApiRefusal | undefined {
    const { response, requestId } = this.#exchange
    if (!response.headersSent) return refusal
    response.end(jsonLine({ problem: { type: 'about:blank', ...refusal.problem, requestId } }))
    return undefined
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
    this.#exchange.response.off('close', this.#abort)
    this.#stopping.removeEventListener('abort', this.#abort)
  }

  readonly #abort = (): void => this.#cancel.abort()

  /** Writes the latest progress, or an empty line if nothing was written for `HEARTBEAT_MS`. */
  #flush(): void {
    const { request, response } = this.#exchange
    // Clients and proxies stop sending the body when a response begins.
    if (!request.complete) return
    const progress = this.#pendingProgress
    const hasNothingToSend =
      progress === undefined && performance.now() - this.#lastWriteMs < HEARTBEAT_MS
    if (hasNothingToSend || response.writableNeedDrain) return
    if (!response.headersSent) response.writeHead(200, JSON_LINES_HEADERS)
    response.write(progress === undefined ? '\n' : jsonLine({ progress }))
    this.#pendingProgress = undefined
    this.#lastWriteMs = performance.now()
  }
}

export function isDownload(result: unknown): result is Download {
  // `Object` wraps primitives and turns undefined into `{}`, so that neither step can throw.
  const { bytes } = Object(result)
  return Symbol.asyncIterator in Object(bytes)
}
