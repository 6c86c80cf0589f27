import * as http from 'node:http'
import type { Log, Metrics } from 'aether/slice'
import { ServiceListener } from 'aether/slice/service'
import { errorStack } from '../base/text.ts'
import { Exchange } from './exchange.http.ts'
import type { FileService } from './file-service.ts'
import { withForm } from './form.http.ts'

/** For each address. An idle one takes some kilobytes. */
const CONNECTIONS_MAX = 4_096

/** Longer than the SDKs keep an idle connection, so that they are the ones who close it. */
const KEEP_ALIVE_MS = 75_000

/** For the requests that are under way when the service stops. */
const CLOSE_MS = 5_000

/** Clients choose the names, so the log takes only this many. */
const UNKNOWN_HEADERS_MAX = 100

/** Serves S3 over HTTP, and on the same port over TLS if the node has a certificate. */
export class S3Server {
  readonly listener = new ServiceListener({
    section: 'services.files',
    connectionsMax: CONNECTIONS_MAX,
    accept: (socket) => this.#http.emit('connection', socket),
  })
  readonly #service: FileService
  readonly #log: Log
  readonly #count: (labels: { operation: string; result: string }) => void
  /** Listens nowhere; it is handed its sockets. An upload may take any time. */
  readonly #http = http.createServer({ requestTimeout: 0, keepAliveTimeout: KEEP_ALIVE_MS })
  readonly #answering = new Set<Promise<void>>()
  readonly #unknownHeaders = new Set<string>()

  constructor(service: FileService, log: Log, metrics: Metrics) {
    this.#service = service
    this.#log = log
    const help = 'S3 requests, by operation and result (ok or an error code)'
    this.#count = metrics.counter('files_requests_total', help, ['operation', 'result'])
    this.#http.on('request', (request, response) => this.#take(request, response, false))
    this.#http.on('checkContinue', (request, response) => this.#take(request, response, true))
    // S3 ignores other expectations, where Node would answer 417.
    this.#http.on('checkExpectation', (request, response) => this.#take(request, response, false))
    // Starts Node's check of how long the heads of requests take.
    this.#http.emit('listening')
  }

  close(): Promise<void> {
    this.#http.close()
    return this.listener.close(CLOSE_MS, Promise.all(this.#answering))
  }

  #take(request: http.IncomingMessage, response: http.ServerResponse, awaitsContinue: boolean) {
    const answering = this.#answer(new Exchange(request, response, awaitsContinue))
    this.#answering.add(answering)
    void answering.then(() => this.#answering.delete(answering))
  }

  #logUnknown(header: string, operation: string): void {
    const logged = this.#unknownHeaders
    if (logged.has(header) || logged.size >= UNKNOWN_HEADERS_MAX) return
    logged.add(header)
    this.#log.warn({ header, operation }, 'ignored an unknown request header')
  }

  async #answer(exchange: Exchange): Promise<void> {
    try {
      const { head } = exchange
      const pieces = exchange.body()
      const contentType = head.headers.get('content-type') ?? ''
      const { operation, outcome, corsHeaders, unknownHeaders } = await this.#service.answer(head, {
        pieces,
        withForm: (use) => withForm(contentType, pieces, use),
      })
      for (const header of unknownHeaders ?? []) this.#logUnknown(header, operation)
      const refusal = await exchange.send(outcome, corsHeaders)
      this.#count({ operation, result: refusal?.kind ?? 'ok' })
      if (refusal?.kind !== 'InternalError') return
      this.#log.error({ requestId: exchange.id, operation }, refusal.detail)
    } catch (cause) {
      this.#log.error({ requestId: exchange.id, error: errorStack(cause) }, 'a request failed')
      exchange.refuse({ kind: 'InternalError', detail: 'See aether logs files.' })
      this.#count({ operation: '', result: 'InternalError' })
    }
  }
}
