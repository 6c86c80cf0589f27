import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { BYTES, JSON_LINES } from '../../../api-types/endpoint.ts'
import type { AdminProgress, Download, Exchange } from '../../../slice/index.ts'
import { HEARTBEAT_MS, JSON_LINES_HEADERS, jsonLine, sendJson } from '../../http/json.ts'
import type { ApiRefusal } from '../api-refusal.ts'

/** How often a person needs to see progress. Calls that end sooner get a plain answer. */
const PROGRESS_INTERVAL_MS = 250

/**
 * The response to one call of an admin method. It is a JSON document, unless the client accepts
 * JSON lines and the call lasts: then it is a line for each progress event, and one for the
 * outcome.
 */
export class AdminResponse implements Disposable {
  readonly #exchange: Exchange
  readonly #stopping: AbortSignal
  readonly #cancel = new AbortController()
  readonly #timer: NodeJS.Timeout | undefined
  #unsent: AdminProgress | undefined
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

  /** Aborted when the client disconnects or the node stops before the call has ended. */
  get signal(): AbortSignal {
    return this.#cancel.signal
  }

  readonly progress = (event: AdminProgress): void => {
    this.#unsent = event
  }

  send(status: number, result: object): undefined {
    const { response } = this.#exchange
    if (response.headersSent) response.end(jsonLine({ result }))
    else sendJson(response, status, result)
  }

  /** A failure half-way closes the connection: the client must notice that bytes are missing. */
  async download({ sizeBytes, bytes }: Download): Promise<undefined> {
    const { response } = this.#exchange
    clearInterval(this.#timer)
    response.writeHead(200, { 'Content-Type': BYTES.mediaType, 'Content-Length': sizeBytes })
    const source = Readable.from(bytes, { objectMode: false })
    await pipeline(source, response).catch(() => response.destroy())
  }

  /** Returns the refusal if it can still be sent with its own status. */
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

  #flush(): void {
    const { response } = this.#exchange
    const progress = this.#unsent
    const isQuiet = progress === undefined && performance.now() - this.#lastWriteMs < HEARTBEAT_MS
    if (isQuiet || response.writableNeedDrain) return
    if (!response.headersSent) response.writeHead(200, JSON_LINES_HEADERS)
    response.write(progress === undefined ? '\n' : jsonLine({ progress }))
    this.#unsent = undefined
    this.#lastWriteMs = performance.now()
  }
}

export function isDownload(result: unknown): result is Download {
  return Symbol.asyncIterator in Object(Object(result).bytes)
}
