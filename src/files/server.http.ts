import * as http from 'node:http'
import type { Log, Metrics } from 'aether/slice'
import { ServiceListener } from 'aether/slice/service'
import { errorStack } from '../base/text.ts'
import { describePlainRefusal, forbiddenResponse } from '../slice/service/index.ts'
import { Exchange } from './exchange.http.ts'
import type { FileService } from './file-service.ts'
import { withForm } from './form.http.ts'
import { formatXml } from './protocol/xml.ts'

const SECTION = 'services.files'

/** Connection limit per listening address. An idle connection uses a few kilobytes. */
const CONNECTIONS_MAX = 4_096

/**
 * Keep-alive timeout. It exceeds the SDKs' idle timeouts, so that clients close connections first.
 */
const KEEP_ALIVE_MS = 75_000

/** Grace period for requests in progress when the service stops. */
const CLOSE_MS = 5_000

/** Maximum number of unknown header names to log, since clients control the names. */
const UNKNOWN_HEADERS_MAX = 100

/** Serves S3 over HTTP, and on the same port over TLS if the node has a certificate. */
export class S3Server {
  readonly listener: ServiceListener
  readonly #service: FileService
  readonly #log: Log
  readonly #countRequest: (labels: { operation: string; result: string }) => void
  /**
   * HTTP server that gets its sockets from `listener`. It has no request timeout, because uploads
   * may take arbitrarily long.
   */
  readonly #http = http.createServer({ requestTimeout: 0, keepAliveTimeout: KEEP_ALIVE_MS })
  readonly #inFlight = new Set<Promise<void>>()
  readonly #unknownHeaders = new Set<string>()

  constructor(service: FileService, log: Log, metrics: Metrics, { allowPlain = false } = {}) {
    this.listener = new ServiceListener({
      section: SECTION,
      connectionsMax: CONNECTIONS_MAX,
      plainRefusal: allowPlain ? undefined : plainRefusal,
      accept: (socket) => this.#http.emit('connection', socket),
    })
    this.#service = service
    this.#log = log
    const help = 'S3 requests, by operation and result (ok or an error code)'
    this.#countRequest = metrics.counter('files_requests_total', help, ['operation', 'result'])
    const listener = ({ awaitsContinue }: { awaitsContinue: boolean }): http.RequestListener => {
      return (request, response) => this.#onRequest(new Exchange(request, response, awaitsContinue))
    }
    this.#http.on('request', listener({ awaitsContinue: false }))
    this.#http.on('checkContinue', listener({ awaitsContinue: true }))
    // S3 ignores unknown `Expect` values, whereas Node would respond with 417.
    this.#http.on('checkExpectation', listener({ awaitsContinue: false }))
    // This event starts Node's timeout check for request headers.
    this.#http.emit('listening')
  }

  close(): Promise<void> {
    this.#http.close()
    return this.listener.close(CLOSE_MS, Promise.all(this.#inFlight))
  }

  #onRequest(exchange: Exchange): void {
    const handling = this.#respond(exchange)
    this.#inFlight.add(handling)
    void handling.then(() => this.#inFlight.delete(handling))
  }

  #logUnknownHeader(header: string, operation: string): void {
    const logged = this.#unknownHeaders
    if (logged.has(header) || logged.size >= UNKNOWN_HEADERS_MAX) return
    logged.add(header)
    this.#log.warn({ header, operation }, 'ignored an unknown request header')
  }

  async #respond(exchange: Exchange): Promise<void> {
    try {
      const { head } = exchange
      const pieces = exchange.body()
      const contentType = head.headers.get('content-type') ?? ''
      const { operation, outcome, corsHeaders, unknownHeaders } = await this.#service.handle(head, {
        pieces,
        withForm: (use) => withForm(contentType, pieces, use),
      })
      for (const header of unknownHeaders ?? []) this.#logUnknownHeader(header, operation)
      const refusal = await exchange.send(outcome, corsHeaders)
      this.#countRequest({ operation, result: refusal?.kind ?? 'ok' })
      if (refusal?.kind !== 'InternalError') return
      this.#log.error({ requestId: exchange.id, operation }, refusal.detail)
    } catch (cause) {
      this.#log.error({ requestId: exchange.id, error: errorStack(cause) }, 'a request failed')
      exchange.refuse({ kind: 'InternalError', detail: 'See aether logs files.' })
      this.#countRequest({ operation: '', result: 'InternalError' })
    }
  }
}

function plainRefusal(): string {
  const error = { Code: 'AccessDenied', Message: describePlainRefusal(SECTION) }
  return forbiddenResponse('application/xml', Buffer.from(formatXml('Error', error)).toString())
}
