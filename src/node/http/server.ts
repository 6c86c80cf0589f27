import {
  createServer as createPlainServer,
  type IncomingMessage,
  type Server,
  ServerResponse,
} from 'node:http'
import { createServer as createTlsServer, type ServerOptions } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { Logger } from 'pino'
import { FRAME_PROTOCOL } from '../../slice/calls/index.ts'
import { CHALLENGE, challengeOf } from '../../slice/challenge.http.ts'
import { CONTEXT_PROTOCOL } from '../../slice/context/index.ts'
import type { HttpHandler, Principal, Problem } from '../../slice/index.ts'
import type { AccessState, Authenticator } from '../access/authenticator.ts'
import type { Guard } from '../access/guard.ts'
import { originOf } from '../access/guard.ts'
import { mayReadStartPage } from '../access/rights.ts'
import type { NodeMetrics } from '../metrics/metrics.ts'
import type { Certificates } from './certificates.ts'
import { connectionLimit } from './connection-limit.ts'
import { Connections, SILENT_MS } from './connections.ts'
import { closeWhenUnauthorized, verifyCredentials } from './credentials.ts'
import { type ExchangeSettings, HttpExchange } from './exchange.ts'
import { retainHiddenClasses } from './hidden-classes.ts'
import { Mounts, SliceMounts } from './mounts.ts'
import { routedTarget } from './path-prefix.ts'
import { splitTarget, violationOf } from './request-head.ts'
import { logRequest, type RequestLog } from './request-log.ts'

/** A client that has not sent its head by then is slow on purpose. */
const HEADERS_MS = 60_000
/** A path is at most 1,024 bytes; the rest is headers, credentials included. */
const HEADER_BYTES_MAX = 16 * 1_024
/** How long requests in flight may continue after the server was asked to stop. */
const DRAIN_MS = 30_000
/**
 * How long a stopping server waits for the work on requests whose connections are closed: some
 * writes to the disk.
 */
const SETTLE_MS = 5_000

const WARNING_PAUSE_MS = 60_000

export type HttpParts = ExchangeSettings & {
  readonly guard: Guard
  readonly authenticator: Authenticator
  readonly metrics: NodeMetrics
  readonly logger: Logger
  readonly requestLog?: RequestLog | undefined
  readonly tls: Certificates | undefined
  /** How long a connection is kept between two requests; two minutes at least. */
  readonly idleMs: number
  /**
   * The prefix that a proxy leaves in each path; empty, or with a slash in front and none behind.
   */
  readonly pathPrefix: string
  /** The path of `public_url`, which a proxy may or may not remove. */
  readonly publicPath?: string
  /** Serves what no slice has mounted: health, metrics, unknown paths. */
  readonly fallback: (request: IncomingMessage, response: ServerResponse, sender: Principal) => void
}

/**
 * The node's HTTP server. Every request passes the guard and the authenticator; then the raw
 * request goes to the handler mounted at its first path segment, before anything has decoded or
 * normalised the target.
 */
export class HttpServer {
  readonly #parts: HttpParts
  readonly #server: Server
  readonly #mounts = new Mounts()
  readonly #connections: Connections
  #console: HttpHandler | undefined
  #port = 0
  #draining = false
  /** Requests whose handlers have not ended, though their clients may be gone. */
  #inFlight = 0
  #onIdle = () => {}
  #nextWarningMs = 0

  constructor(parts: HttpParts) {
    this.#parts = parts
    this.#connections = new Connections(parts.idleMs)
    const options = {
      noDelay: true,
      // Node would set and clear this timeout for each request; `Connections` does it for less.
      keepAliveTimeout: 0,
      headersTimeout: HEADERS_MS,
      requestTimeout: 0,
      maxHeaderSize: HEADER_BYTES_MAX,
      shouldUpgradeCallback: asksForFrames,
    }
    this.#server = parts.tls ? tlsServer(options, parts.tls) : createPlainServer(options)
    this.#server.maxConnections = connectionLimit()
    this.#server.timeout = SILENT_MS
    this.#server.on('timeout', (socket) => this.#connections.silent(socket))
    this.#server.on('request', (request, response) => this.#enqueue(request, response, false))
    this.#server.on('checkContinue', (request, response) => this.#enqueue(request, response, true))
    this.#server.on('upgrade', (request, socket: Socket, first) => {
      socket.on('error', () => {})
      socket.unshift(first)
      const response = new ServerResponse(request)
      response.shouldKeepAlive = false
      response.assignSocket(socket)
      response.on('finish', () => socket.destroySoon())
      this.#enqueue(request, response, false)
    })
    this.#server.on(parts.tls ? 'secureConnection' : 'connection', (socket) =>
      this.#connections.opened(socket),
    )
    // Called by `close` too.
    this.#server.closeIdleConnections = () => this.#connections.closeIdle()
    // When a connection had to be refused, idle ones are closed to make room for the next.
    this.#server.on('drop', () => this.#server.closeIdleConnections())
  }

  /** 0 until it listens. */
  get port(): number {
    return this.#port
  }

  get tls(): Certificates | undefined {
    return this.#parts.tls
  }

  /** Whether it is stopping or about to stop. */
  get isDraining(): boolean {
    return this.#draining
  }

  /**
   * Mounts a handler for as long as the node serves. `prefix` is a first segment with its slashes:
   * `/name/`.
   */
  mount(prefix: string, handler: HttpHandler): void {
    this.#mounts.set(prefix, { owner: 'the node', handler, isOpen: true })
  }

  /** Has `handler` serve the web console, and the paths that lead browsers there. */
  showConsole(handler: HttpHandler): void {
    this.#console = handler
  }

  /** The mounts of a slice that is being started. */
  mountsOf(slice: string): SliceMounts {
    return new SliceMounts(this.#mounts, slice)
  }

  /**
   * Resolves with the port when connections are accepted; rejects with the system's error
   * otherwise.
   */
  listen(host: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen(port, host, () => {
        this.#server.off('error', reject)
        // A connection that could not be accepted is lost, which does not affect the others.
        this.#server.on('error', (cause) =>
          this.#parts.logger.warn({ err: cause }, 'a connection could not be accepted'),
        )
        this.#port = (this.#server.address() as AddressInfo).port
        resolve(this.#port)
      })
    })
  }

  /**
   * Call it before a stop: every request is still answered, and each answer closes its connection,
   * so that the next request goes elsewhere.
   */
  drain(): void {
    this.#draining = true
  }

  /**
   * Takes no new connections, lets requests in flight end, and resolves when the last connection is
   * closed and its handler has ended.
   */
  async close(): Promise<void> {
    this.drain()
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()))
    const limit = setTimeout(() => this.#connections.closeAll(), DRAIN_MS)
    await closed
    clearTimeout(limit)
    await this.#untilIdle()
    this.#parts.tls?.close()
  }

  /**
   * A handler whose client has disconnected still has to clean up, and needs the rest of the node
   * for that.
   */
  async #untilIdle(): Promise<void> {
    if (this.#inFlight === 0) return
    await new Promise<void>((resolve) => {
      const limit = setTimeout(resolve, SETTLE_MS)
      this.#onIdle = () => {
        clearTimeout(limit)
        resolve()
      }
    })
  }

  /** Replaces tokens and rights. Requests with a revoked token end within a second. */
  useAccess(state: AccessState): void {
    const { authenticator } = this.#parts
    authenticator.use(state)
    this.#connections.end(({ headers: { authorization } }) => {
      return authorization !== undefined && authenticator.isRevoked(authorization)
    })
  }

  #enqueue(request: IncomingMessage, response: ServerResponse, awaitsContinue: boolean): void {
    this.#connections.inTurn(request, response, () =>
      this.#receive(request, response, awaitsContinue),
    )
  }

  #receive(request: IncomingMessage, response: ServerResponse, awaitsContinue: boolean): void {
    const exchange = new HttpExchange(request, response, awaitsContinue, this.#parts)
    this.#connections.began(exchange)
    response.on('close', () => this.#onResponseClosed(exchange))
    if (this.#draining) response.shouldKeepAlive = false
    const { headers, method } = request
    // `*` means the server as a whole (RFC 9110 §9.3.7).
    if (method === 'OPTIONS' && request.url === '*') request.url = '/'
    // Here and for all that follow.
    request.url = routedTarget(request.url ?? '', this.#parts.pathPrefix, this.#parts.publicPath)
    const { path, authority } = splitTarget(request.url)
    const violation = violationOf(request)
    if (violation !== undefined) {
      exchange.refuse(GUARD_PROBLEMS['bad-request'](violation))
      return
    }
    const isProbe = PROBE.test(path) || (method === 'OPTIONS' && path === '/')
    // Load balancers send no Host, or their own name. The answer is no secret, and the request
    // changes nothing. A target in absolute form is not theirs, and may lead elsewhere:
    // `http://x?/health/live`.
    const isOpen = isProbe && authority === undefined && PROBE_METHODS.has(method)
    const host = authority ?? headers.host
    const refusal = isOpen ? undefined : this.#parts.guard.check(method, host, originOf(headers))
    if (refusal) {
      exchange.refuse(GUARD_PROBLEMS[refusal.kind](refusal.detail))
      return
    }
    const principal = this.#principalOf(request, isProbe)
    if (principal === undefined) {
      this.#run(async () => {
        const isVerified = await verifyCredentials(this.#parts.authenticator, exchange)
        if (isVerified) this.#dispatch(exchange, path, isProbe)
      }, exchange)
      return
    }
    exchange.principal = principal
    this.#dispatch(exchange, path, isProbe)
  }

  #dispatch(exchange: HttpExchange, path: string, isProbe: boolean): void {
    const { request, response, principal } = exchange
    if (asksForFrames(request)) closeWhenUnauthorized(this.#parts.authenticator, exchange)
    const handler =
      this.#mounts.find(path) ?? (isForConsole(request, path) ? this.#console : undefined)
    if (handler !== undefined) {
      this.#run(handler, exchange)
      return
    }
    if (!isProbe && !principal.may('read') && !mayReadStartPage(principal, path)) {
      if (principal.isAnonymous || principal.instanceOf) exchange.refuse(TOKEN_NEEDED, CHALLENGE)
      else exchange.refuse(challengeOf(principal).problem)
      return
    }
    // It is unknown whether an unrequested body follows, so the next request on this connection
    // could not be recognised.
    if (exchange.bodyHeldBack) response.shouldKeepAlive = false
    this.#parts.fallback(request, response, principal)
  }

  /** Undefined when its credentials have to be verified first. Probes never wait for tokens. */
  #principalOf({ headers, socket }: IncomingMessage, isProbe: boolean): Principal | undefined {
    const { authenticator } = this.#parts
    const credentials = isProbe && !authenticator.isReady ? undefined : headers.authorization
    if (credentials !== undefined) return authenticator.authenticate(credentials, socket)
    // The answer to a probe is the same for all, so the owner of its connection is not looked up.
    if (isProbe) return authenticator.anonymous(headers)
    return authenticator.authenticateAnonymous(headers, socket)
  }

  #run(handler: HttpHandler, exchange: HttpExchange): void {
    try {
      const working = handler(exchange)
      if (working === undefined) return
      this.#inFlight++
      working.then(this.#handlerEnded, (cause: unknown) => {
        this.#fail(exchange, cause)
        this.#handlerEnded()
      })
    } catch (cause) {
      this.#fail(exchange, cause)
    }
  }

  readonly #handlerEnded = (): void => {
    this.#inFlight--
    if (this.#inFlight === 0) this.#onIdle()
  }

  #fail(exchange: HttpExchange, cause: unknown): void {
    this.#parts.logger.error({ requestId: exchange.requestId, err: cause }, 'a request failed')
    if (exchange.response.headersSent) exchange.response.destroy()
    else exchange.refuse(INTERNAL_ERROR)
  }

  /** Logged once in a while, since every upload is refused until there is space again. */
  #warnOfFullDisk(): void {
    const nowMs = performance.now()
    if (nowMs < this.#nextWarningMs) return
    this.#nextWarningMs = nowMs + WARNING_PAUSE_MS
    this.#parts.logger.warn('the disk is full: uploads are rejected until space is freed')
  }

  #onResponseClosed(exchange: HttpExchange): void {
    const { request, response, durationMs } = exchange
    const status = response.writableFinished ? response.statusCode : 0
    const method = request.method ?? ''
    this.#connections.ended(exchange)
    retainHiddenClasses(exchange)
    const { metrics, requestLog } = this.#parts
    metrics.request(method, status, durationMs)
    // The 503 with which a starting node answers its load balancer is no error of a build.
    if (!request.url?.startsWith('/health/')) metrics.history.record(status, durationMs, Date.now())
    if (!this.#server.listening) this.#server.closeIdleConnections()
    if (isForFullDisk(exchange)) this.#warnOfFullDisk()
    if (requestLog !== undefined) logRequest(requestLog, exchange, status, durationMs)
  }
}

/** The status does not tell, since a quota has 507 too. The repository's problems have no `kind`. */
function isForFullDisk({ problem }: HttpExchange): boolean {
  return (
    problem !== undefined && (problem.kind === 'no-space' || problem.title.startsWith('Disk full'))
  )
}

/** Other protocols are offers that a server may ignore, such as HTTP/2 without TLS. */
function asksForFrames({ headers }: IncomingMessage): boolean {
  return headers.upgrade === FRAME_PROTOCOL || headers.upgrade === CONTEXT_PROTOCOL
}

/** Other clients get the start page as text. */
function isForConsole({ method, headers }: IncomingMessage, path: string): boolean {
  if (/^\/console(?:[/?]|$)/.test(path)) return true
  if (method !== 'GET' && method !== 'HEAD') return false
  const wantsPage = headers.accept?.includes('text/html') === true
  return /^\/(?:search|sign-in)(?:\?|$)/.test(path) || (wantsPage && /^\/(?:\?|$)/.test(path))
}

function tlsServer(options: ServerOptions, certificates: Certificates): Server {
  const pair = () => ({ cert: certificates.current[0]?.chain, key: certificates.current[0]?.key })
  const server = createTlsServer({ ...options, ...pair() })
  certificates.onRenewed(() => server.setSecureContext(pair()))
  return server
}

const GUARD_PROBLEMS = {
  'unknown-host': (detail: string) => ({
    status: 421,
    title: 'Host name not allowed by the hosts setting',
    detail,
  }),
  'foreign-origin': (detail: string) => ({ status: 403, title: 'Foreign origin', detail }),
  'bad-request': (detail: string) => ({ status: 400, title: 'Bad request', detail }),
} as const

const TOKEN_NEEDED: Problem = {
  status: 401,
  title: 'Token needed',
  detail:
    'Send a token as `Bearer <token>` or as the Basic authentication password. ' +
    'Only /health/ is available without a token.',
}

/** HAProxy's default method is OPTIONS, for `/` or a configured path. */
const PROBE_METHODS: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS'])

/**
 * Load balancers and orchestrators check `/health/` without a token. No dots and no escapes, since
 * some would resolve `/health/../metrics`.
 */
const PROBE = /^\/health\/[\w/-]*(?:\?|$)/

const INTERNAL_ERROR: Problem = {
  status: 500,
  title: 'Internal error',
  detail: 'The server could not process the request. Search its log for this request ID.',
}
