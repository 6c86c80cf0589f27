import { createServer, type IncomingMessage, type Server, ServerResponse } from 'node:http'
import { createServer as createSecureServer, type Server as SecureServer } from 'node:https'
import type { AddressInfo, ListenOptions, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { LINK_PROTOCOL, type LinksOptions } from 'aether/slice/service'
import type { TrafficReport } from '../../slice/route-table/index.ts'
import {
  type Match,
  parseTarget,
  type RequestTarget,
  RouteFinder,
  type RouteTable,
} from '../../slice/route-table/index.ts'
import { type Edge, PLAIN } from '../control/edge.ts'
import { AccessLog } from '../stats/access-log.driver.ts'
import { RequestStats } from '../stats/request-stats.http.ts'
import { CHALLENGES, challengeMatch } from '../tls/acme-challenges.ts'
import { HostCertificates } from '../tls/host-certificates.tcp.ts'
import type { Log } from '../upstream/balancer.tcp.ts'
import { RouterLinks } from '../upstream/router-links.tcp.ts'
import { type Client, clientOf, TrustedProxies } from './client.tcp.ts'
import { type ClientError, unreadableRequestOf } from './client-error.http.ts'
import { Clients } from './clients.http.ts'
import { Forwarder } from './forwarder.http.ts'
import { lacksSlash, redirectOf, withoutPort } from './redirect.ts'
import { refuse } from './refusal.http.ts'
import { faultOf, HEAD_BYTES_MAX } from './request-fault.ts'
import type { Expectation } from './response.http.ts'

/** A client that has not sent its head by then is slow on purpose. */
const HEADERS_MS = 60_000
/** A client that has not agreed on keys by then holds a connection for nothing. */
const HANDSHAKE_MS = 10_000
/**
 * Each takes some tens of kilobytes with the connection to its program; the router may use 512 MB.
 */
const CONNECTIONS_MAX = 10_000

const OPTIONS = {
  noDelay: true,
  maxHeaderSize: HEAD_BYTES_MAX,
  headersTimeout: HEADERS_MS,
  requestTimeout: 0,
  // Node would refuse it without a reason or a log line; `faultOf` gives both.
  requireHostHeader: false,
  optimizeEmptyRequests: true,
  // Node would set and clear it with each request; `Clients` closes idle connections.
  keepAliveTimeout: 0,
  shouldUpgradeCallback: (request: IncomingMessage) =>
    asksForWebSocket(request) || asksForLink(request),
}

/**
 * Forwards requests to the instances of slices, and their answers back, in pieces as they arrive.
 */
export class HttpRouter {
  readonly links: RouterLinks
  /** The connections of other routers that have proved their key. */
  readonly #ofRouters = new WeakSet<Socket>()
  readonly #clients = new Clients()
  readonly #forwarder: Forwarder
  readonly #server = this.#prepared(createServer(OPTIONS))
  #secureServer: SecureServer | undefined
  readonly #stats = new RequestStats()
  readonly #accessLog = new AccessLog()
  readonly #ports: { http: number; https: number | undefined } = { http: 0, https: undefined }
  #table: RouteTable = { version: '', routes: [], hop: '' }
  #finder = new RouteFinder([])
  #edge: Edge = PLAIN
  #challenge: Match | undefined
  #certificates = new HostCertificates([])
  #proxies = new TrustedProxies()
  /** Requests that came before the routes. */
  #early: (() => void)[] | undefined

  /** `random` gives numbers from 0 to 1, for the choice of versions and instances. */
  constructor(log?: Log, random: () => number = Math.random, reports: LinksOptions = {}) {
    this.links = new RouterLinks((socket) => {
      this.#ofRouters.add(socket)
      this.#server.emit('connection', socket)
    }, reports)
    this.#forwarder = new Forwarder(log, random, this.links)
  }

  get version(): string {
    return this.#table.version
  }

  get edgeVersion(): string {
    return this.#edge.version
  }

  /** Instances with requests under way. */
  get busy(): readonly string[] {
    return this.#forwarder.busy
  }

  /** What has passed; `run` is for the caller to add. */
  get traffic(): Omit<TrafficReport, 'run'> {
    const { ejected, answered } = this.#forwarder
    return { ejected, answered, traffic: this.#stats.traffic }
  }

  /** Resolves with the port; rejects with the system's error when it cannot be listened on. */
  async listen(host: string, port: number): Promise<number> {
    this.#ports.http = await listen(this.#server, { host, port })
    return this.#ports.http
  }

  /**
   * Listens on a socket that was inherited as this file; another router may do so too. Clients may
   * be there already, and wait until the routes are known.
   */
  async listenOn(fd: number): Promise<number> {
    this.#early = []
    this.#ports.http = await listen(this.#server, { fd })
    return this.#ports.http
  }

  /** The same for TLS, when the certificates are known. */
  async listenWithTls(place: ListenOptions & { readonly fd?: number }): Promise<number> {
    const find = (host: string, socket: TLSSocket) => this.#certificates.find(host, socket)
    const server = createSecureServer({
      ...OPTIONS,
      handshakeTimeout: HANDSHAKE_MS,
      SNICallback(this: TLSSocket, host, done) {
        done(null, find(host, this))
      },
    })
    this.#secureServer = this.#prepared(server)
    server.setSecureContext(this.#certificates.first ?? {})
    this.#ports.https = await listen(server, place)
    return this.#ports.https
  }

  /** Replaces the routes; requests under way are not affected. */
  use(table: RouteTable & { readonly edge?: Edge }): void {
    this.#table = table
    this.#finder = new RouteFinder(table.routes)
    this.#useEdge(table.edge ?? PLAIN)
    const routes = [...table.routes, ...(this.#challenge ? [this.#challenge.route] : [])]
    this.#forwarder.use({ ...table, routes }, this.#finder)
    this.#stats.use(routes)
    const early = this.#early
    this.#early = undefined
    for (const serve of early ?? []) serve()
  }

  /** Takes no new connections; resolves when the requests under way have ended. */
  async close(): Promise<void> {
    this.#server.close()
    this.#secureServer?.close()
    this.links.stopReports()
    await this.#clients.close()
    await this.links.close()
    this.#forwarder.close()
    this.#accessLog.close()
  }

  #useEdge(edge: Edge): void {
    if (edge.version === this.#edge.version) return
    this.#edge = edge
    this.#challenge = edge.acmePort === undefined ? undefined : challengeMatch(edge.acmePort)
    this.#stats.log = edge.logsRequests ? this.#accessLog : undefined
    this.#proxies = new TrustedProxies(edge.trustedProxies)
    this.#certificates = new HostCertificates(edge.certificates)
    this.#secureServer?.setSecureContext(this.#certificates.first ?? {})
  }

  #prepared<S extends Server | SecureServer>(server: S): S {
    server.maxConnections = CONNECTIONS_MAX
    // Node would leave out those beyond, whatever they say of the body. `faultOf` refuses them.
    server.maxHeadersCount = 0
    this.#clients.watch(server)
    server.on('request', (request, response) => this.#take(request, response))
    server.on('checkContinue', (request, response) => this.#take(request, response, 'continue'))
    server.on('checkExpectation', (request, response) => this.#take(request, response))
    server.on('clientError', (error, socket) => this.#refuseUnreadable(error, socket as Socket))
    server.on('upgrade', (request, socket: Socket, first) => {
      socket.on('error', () => {})
      socket.unshift(first)
      if (asksForLink(request)) return this.#acceptLink(socket)
      const response = new ServerResponse(request)
      response.shouldKeepAlive = false
      response.assignSocket(socket)
      response.on('finish', () => socket.destroySoon())
      this.#take(request, response, 'upgrade')
    })
    return server
  }

  #acceptLink(socket: Socket): void {
    if (this.#early !== undefined) this.#early.push(() => this.#acceptLink(socket))
    else {
      this.#clients.forget(socket)
      this.links.acceptUpgrade(socket)
    }
  }

  #take(request: IncomingMessage, response: ServerResponse, expects?: Expectation): void {
    this.#clients.take(request, response, () => this.#serve(request, response, expects))
  }

  #serve(request: IncomingMessage, response: ServerResponse, expects?: Expectation): void {
    if (this.#early !== undefined) {
      this.#early.push(() => {
        // The client may have disconnected.
        if (!response.destroyed) this.#serve(request, response, expects)
      })
      return
    }
    const target = parseTarget(request.url ?? '')
    if (target?.host !== undefined) request.headers.host = target.host
    const mayBeRouter = this.links.allowsClear || this.#ofRouters.has(request.socket)
    const client = clientOf(request, mayBeRouter ? this.#table.hop : '', this.#proxies)
    // For refusals too.
    request.headers['x-request-id'] = client.requestId
    const { method = '', headers } = request
    const match = target && this.#find(method, target.path, headers.host)
    const incoming = { request, response, client, body: bodyOf(request), expects, programs: [] }
    this.#stats.begin(incoming, match?.route)
    const fault = faultOf(request.httpVersion, request.rawHeaders, headers, client.isRouter)
    const secure = target && this.#redirect(client, target)
    if (target === undefined)
      refuse(response, 400, 'The target of the request is not a valid path.')
    else if (fault !== undefined) refuse(response, ...fault)
    // Unlike 301 and 302 it has the client repeat the method and the body.
    else if (secure !== undefined)
      refuse(response, 308, `Redirecting to ${secure}.`, { Location: secure })
    else if (match === undefined) this.#refuseUnknown(response, target.path, headers.host)
    else if (
      expects !== 'upgrade' &&
      lacksSlash(method, target.path, match.prefix, headers.accept)
    ) {
      const page = `${client.prefix}${match.prefix}/${target.query}`
      refuse(response, 302, `Redirecting to ${page}.`, { Location: page })
    } else void this.#forwarder.forward(incoming, target, match)
  }

  #refuseUnreadable(error: ClientError, socket: Socket): void {
    // The parser reports each further packet of a request that was refused.
    if (socket.writableEnded && error.code?.startsWith('HPE_')) return
    const unreadable = unreadableRequestOf(error)
    // Browsers open connections that they never use.
    if (unreadable === undefined || socket.bytesRead === 0) socket.destroy()
    else if (this.#clients.refuse(socket, unreadable.response)) {
      this.#stats.refused(unreadable, socket)
    }
  }

  /** Challenges come before the routes of their host. */
  #find(method: string, path: string, host: string | undefined): Match | undefined {
    if (this.#challenge !== undefined && path.startsWith(CHALLENGES)) return this.#challenge
    return this.#finder.find(method, path, host)
  }

  /** Only hosts with a certificate can be reached with TLS. */
  #redirect({ isRouter, ...client }: Client, target: RequestTarget): string | undefined {
    const { http, https } = this.#ports
    if (https === undefined || isRouter || client.scheme === 'https') return undefined
    if (!this.#edge.redirects) return undefined
    if (!this.#certificates.has(withoutPort(client.publicHost))) return undefined
    return redirectOf({ ...client, ...target }, { http, https })
  }

  #refuseUnknown(response: ServerResponse, path: string, host: string | undefined): void {
    const methods = this.#finder.methodsOf(path, host)
    if (methods.length === 0) {
      refuse(response, 404, `No route matches ${path}.`)
      return
    }
    const allowed = methods.join(', ')
    refuse(response, 405, `Allowed methods: ${allowed}.`, { Allow: allowed })
  }
}

function listen(
  server: Server | SecureServer,
  place: ListenOptions & { readonly fd?: number },
): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen(place, () => {
      server.off('error', reject)
      resolve((server.address() as AddressInfo).port)
    })
  })
}

/** Other protocols, such as HTTP/2 without TLS, are offers that a server may ignore. */
function asksForWebSocket(request: IncomingMessage): boolean {
  // Java 11 to 18 send `Content-Length: 0` with the handshake.
  const isOffered = /(?:^|,)\s*websocket\s*(?:,|$)/i.test(request.headers.upgrade ?? '')
  return isOffered && bodyOf(request) === undefined
}

function asksForLink({ method, headers }: IncomingMessage): boolean {
  return method === 'OPTIONS' && headers.upgrade === LINK_PROTOCOL
}

function bodyOf({ headers }: IncomingMessage): 'as-is' | 'chunked' | undefined {
  if (headers['transfer-encoding'] !== undefined) return 'chunked'
  return Number(headers['content-length'] ?? 0) > 0 ? 'as-is' : undefined
}
