import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Log } from 'aether/slice'
import { err, ok } from '../../base/result.ts'
import type { BrokerResult } from '../broker.ts'
import type { Brokers } from '../brokers.ts'
import type { KafkaProtocol } from '../gateway.tcp.ts'
import type { Logins } from '../logins.ts'
import { NOTE_HEADER, type Peers, type Reply } from '../peers.http.ts'
import { refuse } from '../refusal.ts'
import type { Router } from '../router.driver.ts'
import type { ApiResult } from './operation.ts'
import { replyOf, TRY_AGAIN } from './reply.http.ts'

/** Request body limit: the largest batch, with room for JSON escapes or base64. */
const BODY_BYTES_MAX = 8 * 1_024 ** 2

/**
 * Limit on the total body size of all requests in progress. Parsed bodies take several times as
 * much memory.
 */
const TOTAL_BODY_BYTES_MAX = 48 * 1_024 ** 2

/**
 * Idle timeout for connections. It is longer than the clients' idle timeouts, so that the server
 * never closes a connection that a client is about to reuse.
 */
const KEEP_ALIVE_MS = 1_260_000

export type ApiParts = {
  readonly router: Router
  readonly brokers: Brokers
  readonly logins: Logins
  readonly peers: Peers
  readonly kafka: KafkaProtocol
  readonly log: Log
}

/**
 * The HTTP server for clients and peer processes. It does not listen itself, but is handed accepted
 * sockets.
 */
export class ApiServer {
  readonly #parts: ApiParts
  readonly #server: Server
  #totalBodyBytes = 0

  constructor(parts: ApiParts) {
    this.#parts = parts
    this.#server = createServer({ keepAliveTimeout: KEEP_ALIVE_MS }, (request, response) => {
      this.#serve(request, response).catch((cause) => {
        if (!request.errored) parts.log.error({ cause: `${cause?.stack}` }, 'a request failed')
        response.destroy()
      })
    })
    this.#server.on('upgrade', (request, socket) => void this.#upgrade(request, socket))
    // Node.js starts its request timeout checks on this event.
    this.#server.emit('listening')
  }

  accept(socket: Duplex): void {
    this.#server.emit('connection', socket)
  }

  acceptPeer(socket: Duplex): void {
    this.#parts.peers.accepted.add(socket)
    this.accept(socket)
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { router, peers } = this.#parts
    const peerBlueprint = peers.blueprintOf(request)
    const blueprint =
      peerBlueprint === undefined ? await this.#authorize(request) : ok(peerBlueprint)
    if (!blueprint.ok) return send(response, replyOf(blueprint))
    if (request.destroyed) return
    const disconnected = new AbortController()
    let bodyBytes = 0
    response.once('close', () => {
      this.#totalBodyBytes -= bodyBytes
      bodyBytes = 0
      if (!response.writableEnded) disconnected.abort()
    })
    const body = await readBody(request, (sizeBytes) => {
      if (bodyBytes + sizeBytes > BODY_BYTES_MAX) return TOO_LARGE
      if (this.#totalBodyBytes + sizeBytes > TOTAL_BODY_BYTES_MAX) return OVERLOADED
      bodyBytes += sizeBytes
      this.#totalBodyBytes += sizeBytes
      return ok(undefined)
    })
    if (!body.ok) return send(response, replyOf(body))
    const call = { blueprint: blueprint.value, path: request.url ?? '', body: body.value }
    const pendingReply = peerBlueprint
      ? router.callHere(call, disconnected.signal)
      : router.call(call, disconnected.signal)
    send(response, await pendingReply)
  }

  /** Authenticates a client request, and returns the blueprint that it may use. */
  async #authorize({ method, url = '', headers }: IncomingMessage): Promise<ApiResult<string>> {
    const [, scheme = '', credentials = ''] =
      /^(\w+) +(\S+)$/.exec(headers.authorization ?? '') ?? []
    const isBasic = scheme.toLowerCase() === 'basic'
    if (!isBasic && scheme.toLowerCase() !== 'bearer') return NO_TOKEN
    // A bearer token is treated as a password with an empty username.
    const pair = isBasic ? Buffer.from(credentials, 'base64').toString() : `:${credentials}`
    const colon = pair.indexOf(':')
    if (colon < 0) return NO_TOKEN
    const login = await this.#parts.logins.login(pair.slice(0, colon), pair.slice(colon + 1))
    if (!login.ok) {
      return login.error.kind === 'forbidden'
        ? err({ ...login.error, kind: 'unauthorized' })
        : login
    }
    if (method !== 'POST' || !url.startsWith('/v1/')) return NO_OPERATION
    return ok(login.value.blueprint)
  }

  /** Accepts a Kafka connection that a peer process forwards. */
  async #upgrade(request: IncomingMessage, socket: Duplex): Promise<void> {
    const { peers, brokers, kafka } = this.#parts
    socket.on('error', () => {})
    const blueprint = peers.blueprintOf(request)
    const broker = blueprint === undefined ? undefined : await brokers.get(blueprint)
    if (!broker?.ok || broker.value.isClosed || socket.destroyed) {
      socket.end('HTTP/1.1 421 Misdirected Request\r\nconnection: close\r\n\r\n')
      return
    }
    socket.write(
      'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: kafka\r\n\r\n',
    )
    const note = decodeURIComponent(`${request.headers[NOTE_HEADER]}`)
    kafka.acceptForwarded(socket.pause(), broker.value, note)
  }
}

/**
 * Reads a request body while `admit` accepts its chunks. After a rejection, the rest is discarded
 * so that the client can still read the response.
 */
function readBody(request: IncomingMessage, admit: (sizeBytes: number) => BrokerResult<void>) {
  return new Promise<BrokerResult<Uint8Array>>((resolve, reject) => {
    const chunks: Buffer[] = []
    const onData = (chunk: Buffer) => {
      const admitted = admit(chunk.length)
      chunks.push(chunk)
      if (admitted.ok) return
      chunks.length = 0
      request.off('data', onData).resume()
      resolve(admitted)
    }
    request.on('data', onData).on('error', reject)
    request.on('end', () => resolve(ok(Buffer.concat(chunks))))
  })
}

function send(response: ServerResponse, { status, body }: Reply): void {
  response.setHeader('content-type', 'application/json')
  if (status === 401) response.setHeader('www-authenticate', 'Bearer')
  if (status === TRY_AGAIN) response.setHeader('retry-after', '1')
  response.statusCode = status
  response.end(body)
}

const NO_TOKEN: ApiResult<never> = err({
  kind: 'unauthorized',
  detail:
    'Send "Authorization: Bearer $MESSAGING_TOKEN", or use Basic authentication with a blueprint name as the username and a token as the password.',
})
const NO_OPERATION: ApiResult<never> = err({
  kind: 'unknown-operation',
  detail: 'Every operation is a POST to a path below /v1, such as /v1/queues/jobs/send.',
})
const TOO_LARGE = refuse(
  'too-large',
  'A request must not exceed 8 MB: send fewer messages per request.',
)
const OVERLOADED = refuse('overloaded', 'Too many requests are in progress: try again.')
