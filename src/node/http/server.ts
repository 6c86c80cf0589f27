import { type IncomingMessage, type Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Server as TlsServer } from 'node:tls'
import type { Logger } from 'pino'
import { noteUpload } from '../../base/garbage-collector.process.ts'
import { CHALLENGE, challengeOf } from '../../slice/challenge.http.ts'
import type { HttpHandler, Principal } from '../../slice/index.ts'
import type { AccessState, Authenticator } from '../access/authenticator.ts'
import type { Guard } from '../access/guard.ts'
import { originOf } from '../access/guard.ts'
import { mayReadStartPage } from '../access/rights.ts'
import type { NodeMetrics } from '../metrics/metrics.ts'
import type { Certificates } from './certificates.ts'
import { connectionLimit } from './connection-limit.ts'
import { Connections, INACTIVITY_TIMEOUT_MS } from './connections.ts'
import { closeWhenUnauthorized, verifyCredentials } from './credentials.ts'
import { type ExchangeSettings, HttpExchange } from './exchange.ts'
import { retainHiddenClasses } from './hidden-classes.ts'
import { isServedIsolated, type LeaseGate, needsNoLease, notCurrent } from './lease-gate.ts'
import { bind, countAgainst, createListener } from './listener.ts'
import { Mounts, SliceMounts } from './mounts.ts'
import { routedTarget } from './path-prefix.ts'
import { discardBody, RETRY_SOON } from './refusal.ts'
import {
  isForConsole,
  isFrameUpgrade,
  isProbeRequest,
  isUpload,
  mayStayOpen,
  PROBE_METHODS,
} from './request-class.ts'
import { findViolation, splitTarget } from './request-head.ts'
import { logRequest, type RequestLog } from './request-log.ts'
import { GUARD_PROBLEMS, INTERNAL_ERROR, TOKEN_NEEDED } from './server-problems.ts'

/** Time that in-flight requests get to finish during shutdown. */
export const DRAIN_MS = 30_000
/**
 * Time that handlers get during shutdown to finish a few disk writes after their connections have
 * closed.
 */
const SETTLE_MS = 5_000

const WARNING_INTERVAL_MS = 60_000

export type HttpParts = ExchangeSettings & {
  readonly guard: Guard
  readonly authenticator: Authenticator
  /** Absent on a standalone server. */
  readonly leaseGate?: LeaseGate | undefined
  readonly metrics: NodeMetrics
  readonly logger: Logger
  readonly requestLog?: RequestLog | undefined
  readonly tls: Certificates | undefined
  /** Keep-alive timeout between requests, at least two minutes. */
  readonly idleMs: number
  /**
   * Prefix that a proxy leaves in each path. Either empty, or with a leading and no trailing slash.
   */
  readonly pathPrefix: string
  /** The path of `public_url`, which a proxy may or may not remove. */
  readonly publicPath?: string
  /** Handler for paths that no slice has mounted: health, metrics and unknown paths. */
  readonly fallback: (request: IncomingMessage, response: ServerResponse, sender: Principal) => void
}

/**
 * The node's HTTP server. A request passes the guard, unless it is a health probe, then the lease
 * gate and the authenticator. It goes to the handler mounted at its first path segment. The target
 * has the path prefix removed, but its escapes and dot segments are left as they are.
 */
export class HttpServer {
  readonly #parts: HttpParts
  /** The listener of the node's own port. */
  readonly #server: Server
  readonly #listeners: Server[] = []
  readonly #mounts = new Mounts()
  readonly #connections: Connections
  #console: HttpHandler | undefined
  #port = 0
  #isDraining = false
  #isLeaving = false
  /** Number of running handlers, including those whose clients have disconnected. */
  #inFlight = 0
  #onIdle = () => {}
  #nextWarningMs = 0

  constructor(parts: HttpParts) {
    this.#parts = parts
    this.#connections = new Connections(parts.idleMs)
    this.#server = createListener(parts.tls)
    this.#attach(this.#server, parts.guard)
  }

  #attach(server: Server, guard: Guard): void {
    const enqueue = (request: IncomingMessage, response: ServerResponse, awaitsContinue = false) =>
      this.#connections.enqueue(request, response, () =>
        this.#receive(new HttpExchange(request, response, awaitsContinue, this.#parts), guard),
      )
    this.#listeners.push(server)
    server.maxConnections = connectionLimit()
    server.timeout = INACTIVITY_TIMEOUT_MS
    server.on('timeout', (socket) => this.#connections.onTimeout(socket))
    server.on('request', enqueue)
    server.on('checkContinue', (request, response) => enqueue(request, response, true))
    server.on('upgrade', (request, socket: Socket, head) => {
      socket.on('error', () => {})
      socket.unshift(head)
      const response = new ServerResponse(request)
      response.shouldKeepAlive = false
      response.assignSocket(socket)
      response.on('finish', () => socket.destroySoon())
      enqueue(request, response)
    })
    server.on(server instanceof TlsServer ? 'secureConnection' : 'connection', (socket) =>
      this.#connections.add(socket),
    )
    // Override Node's implementation, which `close` also calls.
    server.closeIdleConnections = () => this.#connections.closeIdle()
    // A connection was dropped at the limit, so close idle connections to make room.
    server.on('drop', () => this.#connections.closeIdle())
  }

  /** The bound port, or 0 before the server listens. */
  get port(): number {
    return this.#port
  }

  get tls(): Certificates | undefined {
    return this.#parts.tls
  }

  /**
   * Mounts a handler for the lifetime of the node. `prefix` is a first path segment with its
   * slashes: `/name/`.
   */
  mount(prefix: string, handler: HttpHandler): void {
    this.#mounts.set(prefix, { owner: 'the node', handler, isOpen: true })
  }

  /** Sets the handler for the web console and for the paths that redirect browsers to it. */
  setConsole(handler: HttpHandler): void {
    this.#console = handler
  }

  /** Creates the mounts for a slice that is starting. */
  mountsOf(slice: string): SliceMounts {
    return new SliceMounts(this.#mounts, slice)
  }

  /** Starts listening, and resolves with the bound port. Rejects with a system error. */
  async listen(host: string, port: number): Promise<number> {
    this.#port = await bind(this.#server, { host, port }, this.#parts.logger)
    return this.#port
  }

  /** Serves the same handlers on a further listener, within the same limit of connections. */
  addListener(server: Server, guard: Guard): void {
    this.#attach(server, guard)
    countAgainst(server, this.#server)
    countAgainst(this.#server, server)
  }

  /**
   * Prepares for shutdown. Requests are still served, but each response closes its connection, so
   * that the client's next request goes to another node.
   */
  drain(): void {
    this.#isDraining = true
  }

  /** Acts like `drain` while the node is leaving its cluster, which can be cancelled. */
  setLeaving(isLeaving: boolean): void {
    this.#isLeaving = isLeaving
  }

  /** Age of the oldest request that is expected to finish, or 0 if there is none. */
  get oldestRequestMs(): number {
    return this.#connections
      .exchanges()
      .filter(({ request }) => !mayStayOpen(request))
      .reduce((oldestMs, { durationMs }) => Math.max(oldestMs, durationMs), 0)
  }

  /**
   * Stops accepting connections, and gives in-flight requests `DRAIN_MS` to finish. Resolves when
   * all connections are closed, and their handlers have finished or `SETTLE_MS` has passed.
   */
  async close(): Promise<void> {
    this.drain()
    const closing = this.#listeners.map((server) => new Promise((resolve) => server.close(resolve)))
    const timer = setTimeout(() => this.#connections.closeAll(), DRAIN_MS)
    await Promise.all(closing)
    clearTimeout(timer)
    await this.#waitUntilIdle()
    this.#parts.tls?.close()
  }

  /**
   * Waits up to `SETTLE_MS` for running handlers. A handler whose client has disconnected still
   * needs the rest of the node to clean up.
   */
  async #waitUntilIdle(): Promise<void> {
    if (this.#inFlight === 0) return
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, SETTLE_MS)
      this.#onIdle = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  /**
   * Replaces the tokens and permissions. Requests with a revoked token are aborted after a grace
   * period of one second.
   */
  useAccess(state: AccessState): void {
    const { authenticator } = this.#parts
    authenticator.setState(state)
    this.#connections.closeMatching(({ headers: { authorization } }) => {
      return authorization !== undefined && authenticator.isRevoked(authorization)
    })
  }

  #receive(exchange: HttpExchange, guard: Guard): void {
    const { request, response } = exchange
    this.#connections.onRequestStart(exchange)
    response.on('close', () => this.#onResponseClosed(exchange))
    if (this.#isDraining || this.#isLeaving) response.shouldKeepAlive = false
    const { headers, method } = request
    // `*` means the server as a whole (RFC 9110 §9.3.7).
    if (method === 'OPTIONS' && request.url === '*') request.url = '/'
    // Rewrite the URL in place, so that all handlers see the routed target.
    request.url = routedTarget(request.url ?? '', this.#parts.pathPrefix, this.#parts.publicPath)
    const { path, authority } = splitTarget(request.url)
    if (isUpload(method, path)) noteUpload()
    const violation = findViolation(request)
    if (violation !== undefined) {
      exchange.refuse(GUARD_PROBLEMS['bad-request'](violation))
      return
    }
    const isProbe = isProbeRequest(method, path)
    // Probes skip the guard, because load balancers send no Host or their own name. That is safe:
    // the response is public and the request changes nothing. Absolute-form targets do not qualify,
    // because load balancers do not send them and they may route elsewhere:
    // `http://x?/health/live`.
    const skipsGuard = isProbe && authority === undefined && PROBE_METHODS.has(method)
    const host = authority ?? headers.host
    const refusal = skipsGuard ? undefined : guard.check(method, host, originOf(headers))
    if (refusal) {
      exchange.refuse(GUARD_PROBLEMS[refusal.kind](refusal.detail))
      return
    }
    const { leaseGate, authenticator } = this.#parts
    const isCurrent = leaseGate === undefined || leaseGate.lease.isHeld
    // Before the tokens are loaded, the node has nothing in memory.
    if (isCurrent || isProbe || !authenticator.isReady) this.#authenticate(exchange, path, isProbe)
    else this.#run(() => this.#awaitLease(leaseGate, exchange, path), exchange)
  }

  async #awaitLease(gate: LeaseGate, exchange: HttpExchange, path: string): Promise<void> {
    const { request, response } = exchange
    const isServed =
      needsNoLease(path, this.#principalOf(request, false)) ||
      (await gate.lease.renewed()) ||
      isServedIsolated(gate, request.method, path)
    if (!isServed) await discardBody(exchange)
    if (response.destroyed) return
    if (isServed) this.#authenticate(exchange, path, false)
    else exchange.refuse(notCurrent(path), RETRY_SOON)
  }

  #authenticate(exchange: HttpExchange, path: string, isProbe: boolean): void {
    const principal = this.#principalOf(exchange.request, isProbe)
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
    if (isFrameUpgrade(request)) closeWhenUnauthorized(this.#parts.authenticator, exchange)
    const handler =
      this.#mounts.find(path) ?? (isForConsole(request, path) ? this.#console : undefined)
    if (handler !== undefined) {
      this.#run(handler, exchange)
      return
    }
    const isAllowed = isProbe || principal.may('read') || mayReadStartPage(principal, path)
    if (!isAllowed) {
      if (principal.isAnonymous || principal.instanceOf) exchange.refuse(TOKEN_NEEDED, CHALLENGE)
      else exchange.refuse(challengeOf(principal).problem)
      return
    }
    // The client may or may not send the body without `100 Continue`, so the start of the next
    // request on this connection would be ambiguous.
    if (exchange.bodyHeldBack) response.shouldKeepAlive = false
    this.#parts.fallback(request, response, principal)
  }

  /**
   * Returns the sender, or undefined if the credentials need asynchronous verification. Probes
   * never wait for tokens to load.
   */
  #principalOf({ headers, socket }: IncomingMessage, isProbe: boolean): Principal | undefined {
    const { authenticator } = this.#parts
    const credentials = isProbe && !authenticator.isReady ? undefined : headers.authorization
    if (credentials !== undefined) return authenticator.authenticate(credentials, socket)
    // A probe's response is the same for everyone, so skip looking up the connection's owner.
    if (isProbe) return authenticator.anonymous(headers)
    return authenticator.authenticateAnonymous(headers, socket)
  }

  #run(handler: HttpHandler, exchange: HttpExchange): void {
    try {
      const pending = handler(exchange)
      if (pending === undefined) return
      this.#inFlight++
      pending.then(this.#onHandlerEnded, (cause: unknown) => {
        this.#fail(exchange, cause)
        this.#onHandlerEnded()
      })
    } catch (cause) {
      this.#fail(exchange, cause)
    }
  }

  readonly #onHandlerEnded = (): void => {
    this.#inFlight--
    if (this.#inFlight === 0) this.#onIdle()
  }

  #fail(exchange: HttpExchange, cause: unknown): void {
    this.#parts.logger.error({ requestId: exchange.requestId, err: cause }, 'a request failed')
    if (exchange.response.headersSent) exchange.response.destroy()
    else exchange.refuse(INTERNAL_ERROR)
  }

  /** Logs a rate-limited warning, since every upload is rejected until space is freed. */
  #warnOfFullDisk(): void {
    const nowMs = performance.now()
    if (nowMs < this.#nextWarningMs) return
    this.#nextWarningMs = nowMs + WARNING_INTERVAL_MS
    this.#parts.logger.warn('the disk is full: uploads are rejected until space is freed')
  }

  #onResponseClosed(exchange: HttpExchange): void {
    const { request, response, durationMs } = exchange
    const status = response.writableFinished ? response.statusCode : 0
    const method = request.method ?? ''
    this.#connections.onRequestEnd(exchange)
    retainHiddenClasses(exchange)
    const { metrics, requestLog } = this.#parts
    metrics.request(method, status, durationMs)
    // Exclude probes: a starting node responds to them with 503, which is not a build error.
    if (!request.url?.startsWith('/health/')) metrics.history.record(status, durationMs, Date.now())
    if (!this.#server.listening) this.#server.closeIdleConnections()
    if (isDiskFullResponse(exchange)) this.#warnOfFullDisk()
    if (requestLog !== undefined) logRequest(requestLog, exchange, status, durationMs)
  }
}

/**
 * Reports whether the request was rejected because the disk is full. Status 507 is ambiguous, since
 * quotas use it too.
 */
function isDiskFullResponse({ problem }: HttpExchange): boolean {
  return problem?.status === 507 && problem.kind === 'no-space'
}
