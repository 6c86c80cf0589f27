import { createServer, type IncomingMessage, type Server, ServerResponse } from 'node:http'
import { createServer as createSecureServer, type Server as SecureServer } from 'node:https'
import type { AddressInfo, ListenOptions, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { LinksOptions } from 'aether/slice/service'
import type { TrafficReport } from '../../slice/route-table/index.ts'
import {
  type Match,
  normalizeHost,
  parseTarget,
  type RequestTarget,
  RouteFinder,
  type RouteTable,
  reachesMetrics,
} from '../../slice/route-table/index.ts'
import { DEFAULT_EDGE, type Edge } from '../control/edge.ts'
import { Http2Gateway } from '../http2/gateway.http.ts'
import { StreamSocket } from '../http2/stream-socket.http.ts'
import { AccessLog } from '../stats/access-log.driver.ts'
import { RequestStats } from '../stats/request-stats.http.ts'
import { ACME_CHALLENGE_PREFIX, challengeMatch } from '../tls/acme-challenges.ts'
import { ChallengeResponses } from '../tls/challenge-responses.http.ts'
import { HostCertificates } from '../tls/host-certificates.tcp.ts'
import type { Log } from '../upstream/balancer.tcp.ts'
import { RouterLinks } from '../upstream/router-links.tcp.ts'
import { type Client, clientOf, TrustedProxies } from './client.tcp.ts'
import { type ClientError, unparsableRequestOf } from './client-error.http.ts'
import { ClientConnections } from './clients.http.ts'
import { Forwarder } from './forwarder.http.ts'
import { INTERNAL_HEADER, parseInternalRequest } from './internal-routes.ts'
import { httpsRedirectOf, needsTrailingSlash, withoutPort } from './redirect.ts'
import { refuse } from './refusal.http.ts'
import { findRequestFault } from './request-fault.ts'
import type { Expectation } from './response.http.ts'
import {
  bodyFramingOf,
  CONNECTIONS_MAX,
  HANDSHAKE_TIMEOUT_MS,
  isLinkUpgrade,
  SERVER_OPTIONS,
} from './server-options.http.ts'

/** Internal host for callers that are not a blueprint. No route has this host. */
const UNKNOWN_CALLER = ':'

/** A request as it is matched against the routes. */
type Scope = {
  readonly client: Client
  readonly target: RequestTarget | undefined
  readonly internalHost: string | undefined
}

/** Reverse proxy that streams requests to slice instances, and their responses back to clients. */
export class HttpRouter {
  readonly links: RouterLinks
  readonly challenges = new ChallengeResponses()
  /** Authenticated connections from other routers. */
  readonly #routerSockets = new WeakSet<Socket>()
  readonly #clients = new ClientConnections()
  readonly #forwarder: Forwarder
  readonly #server = this.#configure(createServer(SERVER_OPTIONS))
  #secureServer: SecureServer | undefined
  readonly #http2: Http2Gateway
  #internalServer: Server | undefined
  /** Connections to the internal listener. */
  readonly #internalSockets = new WeakSet<Socket>()
  readonly #stats = new RequestStats()
  readonly #accessLog = new AccessLog()
  readonly #ports: { http: number; https: number | undefined } = { http: 0, https: undefined }
  #table: RouteTable = { version: '', routes: [], hop: '' }
  #finder = new RouteFinder([])
  #edge: Edge = DEFAULT_EDGE
  #acmeMatch: Match | undefined
  #certificates = new HostCertificates([])
  #proxies = new TrustedProxies()
  /** Requests that are queued until the first routes arrive. */
  #queued: (() => void)[] | undefined

  /** `random` returns numbers from 0 to 1, and is used to choose versions and instances. */
  constructor(log?: Log, random: () => number = Math.random, linksOptions: LinksOptions = {}) {
    this.links = new RouterLinks((socket) => {
      this.#routerSockets.add(socket)
      this.#server.emit('connection', socket)
    }, linksOptions)
    this.#forwarder = new Forwarder(log, random, this.links)
    this.#http2 = new Http2Gateway((connection) => this.#server.emit('connection', connection), log)
  }

  get version(): string {
    return this.#table.version
  }

  get edgeVersion(): string {
    return this.#edge.version
  }

  /** Programs with requests in flight: `<instance>:<port>`, or the URL of another node's router. */
  get busy(): readonly string[] {
    return this.#forwarder.busy
  }

  /** Traffic counters. The caller adds the `run` id. */
  get traffic(): Omit<TrafficReport, 'run'> {
    const { ejected, instanceTraffic } = this.#forwarder
    return { ejected, answered: instanceTraffic, traffic: this.#stats.traffic }
  }

  /** Starts listening, and resolves with the port. Rejects with the system error on failure. */
  async listen(host: string, port: number): Promise<number> {
    this.#ports.http = await listen(this.#server, { host, port })
    return this.#ports.http
  }

  /**
   * Listens on an inherited socket, which another router may share. Clients may already be
   * connecting, so requests are queued until the routes are known.
   */
  async listenOn(fd: number): Promise<number> {
    this.#queued = []
    this.#ports.http = await listen(this.#server, { fd })
    return this.#ports.http
  }

  /**
   * Starts the TLS listener, and resolves with its port. Call it once the certificates are known.
   */
  async listenWithTls(address: ListenOptions & { readonly fd?: number }): Promise<number> {
    const find = (host: string, socket: TLSSocket) => this.#certificates.find(host, socket)
    const server = createSecureServer({
      ...SERVER_OPTIONS,
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      ALPNCallback: ({ protocols }) => this.#http2.chooseProtocol(protocols),
      SNICallback(this: TLSSocket, host, done) {
        // A context that is passed to `done` turns off ALPN for a client that repeats its hello.
        const context = find(host, this)
        if (context !== undefined) this.setKeyCert(context)
        done(null)
      },
    })
    this.#secureServer = this.#configure(server)
    this.#http2.divert(server)
    server.setSecureContext(this.#certificates.first ?? {})
    this.#ports.https = await listen(server, address)
    return this.#ports.https
  }

  /** Starts the loopback listener for internal routes, and resolves with its port. */
  listenInternally(address: ListenOptions & { readonly fd?: number }): Promise<number> {
    const server = this.#configure(createServer(SERVER_OPTIONS))
    server.on('connection', (socket) => this.#internalSockets.add(socket))
    this.#internalServer = server
    return listen(server, address)
  }

  /** Replaces the routes. Requests in flight are not affected. */
  use(table: RouteTable & { readonly edge?: Edge }): void {
    this.#table = table
    this.#finder = new RouteFinder(table.routes, table.hostBlueprints)
    this.#useEdge(table.edge ?? DEFAULT_EDGE)
    const routes = [...table.routes]
    if (this.#acmeMatch !== undefined) routes.push(this.#acmeMatch.route)
    this.#forwarder.use({ ...table, routes }, this.#finder)
    this.#stats.use(routes)
    const queued = this.#queued
    this.#queued = undefined
    for (const serve of queued ?? []) serve()
  }

  /** Stops accepting connections, and resolves when the requests in flight have finished. */
  async close(): Promise<void> {
    this.#server.close()
    this.#secureServer?.close()
    this.#internalServer?.close()
    this.links.stopReports()
    await Promise.all([this.#clients.close(), this.#http2.close()])
    await this.links.close()
    this.#forwarder.close()
    this.#accessLog.close()
  }

  #useEdge(edge: Edge): void {
    if (edge.version === this.#edge.version) return
    this.#edge = edge
    this.#acmeMatch = edge.acmePort === undefined ? undefined : challengeMatch(edge.acmePort)
    this.#stats.log = edge.logsRequests ? this.#accessLog : undefined
    this.#http2.offer(edge.offersHttp2)
    this.#proxies = new TrustedProxies(edge.trustedProxies)
    this.#certificates = new HostCertificates(edge.certificates)
    this.#secureServer?.setSecureContext(this.#certificates.first ?? {})
  }

  #configure<S extends Server | SecureServer>(server: S): S {
    server.maxConnections = CONNECTIONS_MAX
    // With a limit, Node would silently drop excess headers, even those that frame the body.
    // `findRequestFault` rejects such requests instead.
    server.maxHeadersCount = 0
    this.#clients.watch(server)
    server.on('request', (request, response) => this.#enqueue(request, response))
    server.on('checkContinue', (request, response) => this.#enqueue(request, response, 'continue'))
    server.on('checkExpectation', (request, response) => this.#enqueue(request, response))
    server.on('clientError', (error, socket) => this.#refuseUnparsable(error, socket as Socket))
    server.on('upgrade', (request, socket: Socket, bytesAfterHead) => {
      socket.on('error', () => {})
      socket.unshift(bytesAfterHead)
      if (isLinkUpgrade(request)) return this.#acceptLink(socket)
      const response = new ServerResponse(request)
      response.shouldKeepAlive = false
      response.assignSocket(socket)
      response.on('finish', () => socket.destroySoon())
      this.#enqueue(request, response, 'upgrade')
    })
    return server
  }

  #acceptLink(socket: Socket): void {
    if (this.#queued !== undefined) {
      this.#queued.push(() => this.#acceptLink(socket))
      return
    }
    this.#clients.forget(socket)
    this.links.acceptUpgrade(socket)
  }

  #enqueue(request: IncomingMessage, response: ServerResponse, expects?: Expectation): void {
    this.#clients.enqueue(request, response, () => this.#serve(request, response, expects))
  }

  #serve(request: IncomingMessage, response: ServerResponse, expects?: Expectation): void {
    if (this.#queued !== undefined) {
      this.#queued.push(() => {
        // The client may have disconnected.
        if (!response.destroyed) this.#serve(request, response, expects)
      })
      return
    }
    const requestedTarget = parseTarget(request.url ?? '')
    if (requestedTarget?.host !== undefined) request.headers.host = requestedTarget.host
    const acceptedHop = this.#routerSockets.has(request.socket) ? this.#table.hop : ''
    const sender = clientOf(request, acceptedHop, this.#proxies)
    // Store the id on the request, so that the router's own error responses include it too.
    request.headers['x-request-id'] = sender.requestId
    const { client, target, internalHost } = this.#scopeOf(request, sender, requestedTarget)
    const { method = '', headers } = request
    const match = target && this.#findMatch(method, target.path, headers.host, internalHost)
    const body = bodyFramingOf(request)
    const incoming = { request, response, client, body, expects, programs: [], internalHost }
    this.#stats.begin(incoming, match?.route)
    const fault = findRequestFault(
      request.httpVersion,
      request.rawHeaders,
      headers,
      client.isRouter,
    )
    const isPublic = internalHost === undefined
    const httpsUrl = target && isPublic ? this.#httpsUrlOf(client, target) : undefined
    if (target === undefined) {
      refuse(response, 400, 'The target of the request is not a valid path.')
    } else if (fault !== undefined) {
      refuse(response, ...fault)
    } else if (isPublic && this.challenges.has(target.path)) {
      this.challenges.respond(target.path, response)
    } else if (httpsUrl !== undefined) {
      // Unlike 301 and 302, a 308 makes the client repeat the method and the body.
      refuse(response, 308, `Redirecting to ${httpsUrl}.`, { Location: httpsUrl })
    } else if (match === undefined) {
      this.#refuseUnrouted(response, target.path, headers.host, internalHost)
    } else if (reachesMetrics(match, target.path)) {
      refuse(response, 404, 'The router does not publish metrics. Scrape them through the node.')
    } else if (
      expects !== 'upgrade' &&
      needsTrailingSlash(method, target.path, match.prefix, headers.accept)
    ) {
      const page = `${client.prefix}${match.prefix}/${target.query}`
      refuse(response, 302, `Redirecting to ${page}.`, { Location: page })
    } else {
      void this.#forwarder.forward(incoming, target, match)
    }
  }

  /**
   * Determines which routes a request can reach. It is internal if it arrived on the internal
   * listener, or if another router says that it arrived there.
   */
  #scopeOf(request: IncomingMessage, client: Client, target: RequestTarget | undefined): Scope {
    if (target !== undefined && this.#internalSockets.has(request.socket)) {
      const internal = parseInternalRequest(target, this.#table)
      return {
        client: { ...client, prefix: internal.prefix },
        target: internal.target,
        internalHost: internal.host ?? UNKNOWN_CALLER,
      }
    }
    const header = client.isRouter ? request.headers[INTERNAL_HEADER] : undefined
    return { client, target, internalHost: header?.toString() }
  }

  #refuseUnparsable(error: ClientError, socket: Socket): void {
    // The parser emits another error for each further packet of a rejected request.
    if (socket.writableEnded && error.code?.startsWith('HPE_')) return
    const unparsable = unparsableRequestOf(error)
    // Browsers open connections that they never use.
    const isUnused = socket.bytesRead === 0
    if (unparsable === undefined || isUnused) {
      socket.destroy()
      return
    }
    const isNewRequest = this.#clients.refuse(socket, unparsable.response)
    if (isNewRequest) this.#stats.recordUnparsable(unparsable, socket)
  }

  /** Finds the route for a request. ACME challenges take precedence over the host's routes. */
  #findMatch(
    method: string,
    path: string,
    host: string | undefined,
    internalHost: string | undefined,
  ): Match | undefined {
    if (internalHost !== undefined)
      return this.#finder.restrictedTo(internalHost).find(method, path)
    if (this.#acmeMatch !== undefined && path.startsWith(ACME_CHALLENGE_PREFIX))
      return this.#acmeMatch
    return this.#finder.find(method, path, host)
  }

  /** Returns the HTTPS URL to redirect to, if any. Only hosts with a certificate are redirected. */
  #httpsUrlOf({ isRouter, ...client }: Client, target: RequestTarget): string | undefined {
    const { http, https } = this.#ports
    if (https === undefined || isRouter || client.scheme === 'https') return undefined
    if (!this.#edge.redirects) return undefined
    if (!this.#certificates.has(withoutPort(client.publicHost))) return undefined
    return httpsRedirectOf({ ...client, ...target }, { http, https })
  }

  #refuseUnrouted(
    response: ServerResponse,
    path: string,
    host: string | undefined,
    internalHost: string | undefined,
  ): void {
    if (internalHost === UNKNOWN_CALLER) {
      refuse(response, 404, 'The URL of an internal request must begin with AETHER_INTERNAL_URL.')
      return
    }
    const finder =
      internalHost === undefined ? this.#finder : this.#finder.restrictedTo(internalHost)
    const methods = finder.methodsOf(path, host)
    if (methods.length === 0 && this.#isMisdirected(response.req)) {
      refuse(response, 421, 'No route has this host. Request it on a connection of its own.')
      return
    }
    if (methods.length === 0) {
      refuse(response, 404, `No route matches ${internalHost ?? ''}${path}.`)
      return
    }
    const allowed = methods.join(', ')
    refuse(response, 405, `Allowed methods: ${allowed}.`, { Allow: allowed })
  }

  /**
   * Reports whether the host may be another server's. A browser shares an HTTP/2 connection among
   * the hosts of its certificate, and opens a new one after 421 (RFC 9113 §9.1.1).
   */
  #isMisdirected({ socket, headers: { host = '' } }: IncomingMessage): boolean {
    if (!(socket instanceof StreamSocket) || socket.servername === undefined) return false
    return normalizeHost(host) !== normalizeHost(socket.servername) && !this.#finder.namesHost(host)
  }
}

function listen(
  server: Server | SecureServer,
  address: ListenOptions & { readonly fd?: number },
): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen(address, () => {
      server.off('error', reject)
      resolve((server.address() as AddressInfo).port)
    })
  })
}
