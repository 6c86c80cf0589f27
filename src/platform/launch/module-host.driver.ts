/**
 * Entry point for a JavaScript slice's process. Imports the module and serves its exports:
 *
 *     export default app    // a `fetch(request)` function, or an object with one, such as Hono
 *     export const slice = defineSlice({ methods, admin, start(context), stop() })
 *
 * Both exports are optional. A module may also listen on PORT and handle requests itself.
 */

import { subscribe } from 'node:diagnostics_channel'
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from 'node:http'
import { flushCompileCache } from 'node:module'
import type { Socket } from 'node:net'
import { pathToFileURL } from 'node:url'
import type { HttpRoutes, Slice } from 'aether/slice'
import type { RouteRegistry } from '#route-registry'
import { releaseMemoryWhenIdle } from '../../base/garbage-collector.process.ts'
import { keepNextTickFast } from '../../base/next-tick.driver.ts'
import { retainModules } from '../../base/retained-modules.disk.ts'
import { errorStack } from '../../base/text.ts'
import type { CallServer } from '../../slice/calls/call-server.http.ts'
import type { MultiplexerServer } from '../../slice/calls/multiplexer-server.http.ts'
import { publicUrlOf } from './public-url.ts'
import { contextOf, openServiceClient } from './slice-context.driver.ts'

/** The module to host. The node passes it as JSON in AETHER_SLICE. */
export type HostedModule = {
  readonly main: string
  readonly identity: { readonly name: string; readonly artifact: string; readonly digest: string }
  readonly configuration: Readonly<Record<string, unknown>>
}

type Fetch = (request: Request) => Response | Promise<Response>

type Exports = {
  readonly default?: Fetch | { readonly fetch?: Fetch }
  readonly fetch?: Fetch
  readonly slice?: Slice
}

const { main, identity, configuration }: HostedModule = JSON.parse(
  process.env['AETHER_SLICE'] ?? '{}',
)
const logAt = (level: string) => (fields: object, message: string) =>
  process.stdout.write(`${JSON.stringify({ level, message, ...fields })}\n`)
const log = { info: logAt('info'), warn: logAt('warn'), error: logAt('error') }

const MULTIPLEXER_PROTOCOL = 'aether-trunk/1'
const offeredSockets = new WeakSet<Socket>()

let listenerPromise: Promise<RequestListener> | undefined
let callServerPromise: Promise<CallServer> | undefined
let multiplexerServerPromise: Promise<MultiplexerServer> | undefined
let registryPromise: Promise<RouteRegistry> | undefined
let hasStarted = false
/** Routes registered by the slice. Undefined until the first registration. */
let routes: RouteRegistry | undefined
const http: HttpRoutes = {
  register: async (...args) => (await registry()).register(...args),
  unregister: async (...args) => (await registry()).unregister(...args),
}

/** The host's own HTTP server. Set just before it starts listening. */
let server: Server | undefined
let listensItself = false
// Detects a module that listens on PORT itself. Node publishes this event before it binds, so the
// host can still free the port.
subscribe('tracing:net.server.listen:asyncStart', (message) => {
  const { server: other, options } = message as { server: unknown; options: { port?: unknown } }
  if (other === server || String(options.port) !== process.env['PORT']) return
  listensItself = true
  if (server === undefined) return
  exitIfHostNeedsPort()
  server.close().closeAllConnections()
})

keepNextTickFast()
// An instance keeps running while Aether is upgraded, which replaces the module files.
retainModules(import.meta.url)
const module: Exports = await import(pathToFileURL(main).href)
const handler = handlerIn(module)
const methods = module.slice?.methods
for (const [name, method] of Object.entries(methods ?? {})) {
  if (typeof method?.invoke === 'function') continue
  process.stderr.write(
    `methods.${name} is not a method: create it with defineMethod from aether/slice\n`,
  )
  process.exit(1)
}
if (handler !== undefined || module.slice !== undefined) await serve()
// Write the compile cache now, since this process may be killed before it exits normally.
flushCompileCache()
releaseMemoryWhenIdle()

process.once('SIGTERM', async () => {
  // Finish in-flight requests, but abort slow ones early enough to leave time for `stop`.
  const serverClosed = server && new Promise((resolve) => server?.close(resolve))
  const upgradeServers = await Promise.all([callServerPromise, multiplexerServerPromise])
  for (const upgradeServer of upgradeServers) upgradeServer?.leave()
  const abortTimer = setTimeout(() => {
    server?.closeAllConnections()
    for (const upgradeServer of upgradeServers) upgradeServer?.destroy()
  }, DRAIN_TIMEOUT_MS)
  await serverClosed
  clearTimeout(abortTimer)
  await module.slice?.stop?.()
  process.exit(0)
})

function handlerIn({ default: app, fetch }: Exports): Fetch | undefined {
  if (typeof app === 'function') return app
  if (typeof app?.fetch === 'function') return (request) => app.fetch?.(request) as Response
  return fetch
}

function exitIfHostNeedsPort(): void {
  if (Object.keys(methods ?? {}).length === 0 && routes === undefined) return
  const reason =
    'the module must not listen on PORT, because Aether serves the slice methods and registered routes on that port'
  process.stderr.write(
    `${reason}: export a fetch function instead, or listen on an additional port declared in \`ports\`\n`,
  )
  process.exit(1)
}

async function serve(): Promise<void> {
  const client = await openServiceClient(identity.name, log)
  await module.slice?.start?.(contextOf({ identity, configuration, log, http }, client))
  if (module.slice?.admin !== undefined) client?.serveAdmin(module.slice.admin)
  const { blueprintMethods } = module.slice ?? {}
  if (blueprintMethods !== undefined) client?.serveMethods(identity.name, blueprintMethods)
  const registered = await registryPromise
  hasStarted = true
  if (listensItself) exitIfHostNeedsPort()
  await registered?.begin().catch(({ message }: Error) => {
    // No stack trace, since this is not a bug in the module.
    process.stderr.write(`its routes were rejected: ${message}\n`)
    process.exit(1)
  })
  if (listensItself) return
  const hostServer = createServer({ shouldUpgradeCallback: isSupportedUpgrade })
  server = hostServer
  hostServer.on('request', offerMultiplexer)
  hostServer.on('request', dispatch)
  hostServer.on('request', (_, response) => {
    response.on('close', () => {
      if (response.errored) logFailure(response.errored)
      if (!hostServer.listening) hostServer.closeIdleConnections()
    })
  })
  hostServer.on('upgrade', ({ headers }, socket: Socket, head) => {
    socket.on('error', () => {})
    const opening =
      headers.upgrade === MULTIPLEXER_PROTOCOL ? multiplexerServer(hostServer) : callServer()
    void opening.then((upgradeServer) => upgradeServer.accept(socket, head))
  })
  await new Promise<void>((resolve) =>
    hostServer.listen(Number(process.env['PORT']), process.env['HOST'], resolve),
  )
}

function isSupportedUpgrade({ headers }: IncomingMessage): boolean {
  if (headers.upgrade === MULTIPLEXER_PROTOCOL) return true
  return headers.upgrade === 'aether-call/1' && methods !== undefined
}

/** Offers the router a multiplexed connection, in the first response of each connection. */
function offerMultiplexer({ socket, headers }: IncomingMessage, response: ServerResponse): void {
  if (offeredSockets.has(socket)) return
  offeredSockets.add(socket)
  if (headers['x-forwarded-port'] === undefined) return
  response.setHeader('Connection', 'Upgrade').setHeader('Upgrade', MULTIPLEXER_PROTOCOL)
}

/**
 * Dispatches a request. A request with the `aether-call` header goes to the call server, unless the
 * module serves only HTTP. Other requests go to the HTTP handler, or get an empty response if there
 * is none. The code for each is loaded on first use, to save memory and startup time.
 */
function dispatch(...[request, response]: Parameters<RequestListener>): void {
  const hasHttp = handler !== undefined || routes !== undefined
  const servesCalls = methods !== undefined || !hasHttp
  if (servesCalls && request.headers['aether-call'] !== undefined) {
    callServer()
      .then((it) => it.handle(request, response))
      .catch(logFailure)
    return
  }
  if (!hasHttp) {
    response.end()
    return
  }
  request.url = publicUrlOf(request.url ?? '/', request.headers)
  listenerPromise ??= import('@hono/node-server').then(({ getRequestListener }) =>
    getRequestListener(respond, { errorHandler: errorResponse }),
  )
  void listenerPromise.then((listen) => listen(request, response))
}

function callServer(): Promise<CallServer> {
  callServerPromise ??= openCallServer()
  return callServerPromise
}

async function openCallServer(): Promise<CallServer> {
  const { Callee } = await import('../../slice/calls/callee.driver.ts')
  const { CallServer } = await import('../../slice/calls/call-server.http.ts')
  const failed = (method: string, cause: unknown) => logFailure(cause, `${method} failed`)
  return new CallServer(new Callee({ name: identity.name, methods: methods ?? {}, failed }))
}

function multiplexerServer(httpServer: Server): Promise<MultiplexerServer> {
  multiplexerServerPromise ??= openMultiplexerServer(httpServer)
  return multiplexerServerPromise
}

async function openMultiplexerServer(httpServer: Server): Promise<MultiplexerServer> {
  const { MultiplexerServer } = await import('../../slice/calls/multiplexer-server.http.ts')
  return new MultiplexerServer(httpServer)
}

function registry(): Promise<RouteRegistry> {
  registryPromise ??= import('./registered-routes.http.ts').then(({ registeredRoutes }) => {
    routes = registeredRoutes(log)
    if (hasStarted) void routes.begin()
    return routes
  })
  return registryPromise
}

/** Runs the matching route or the fetch handler. Not async, so synchronous handlers stay fast. */
function respond(request: Request): Response | Promise<Response> {
  const routed = routes?.matcher.answer(request, logFailure)
  if (routed !== undefined) return routed
  if (handler === undefined && routes !== undefined) return routes.matcher.refuse(request)
  const result = handler?.(request)
  return result instanceof Promise ? result.then(requireResponse) : requireResponse(result)
}

function requireResponse(result: unknown): Response {
  if (result instanceof Response) return result
  throw new TypeError(
    `the fetch handler returned ${result === undefined ? 'nothing' : typeof result}, not a Response`,
  )
}

function errorResponse(cause: unknown): Response {
  const isBadRequest = cause instanceof Error && cause.name === 'RequestError'
  if (isBadRequest) return new Response('Bad Request\n', { status: 400 })
  logFailure(cause)
  return new Response('Internal Server Error\n', { status: 500 })
}

function logFailure(cause: unknown, message = 'a request failed'): void {
  log.error({ error: errorStack(cause) }, message)
}

/** The grace period after SIGTERM, after which the runner kills the instance. */
const STOP_TIMEOUT_MS = Number(process.env['AETHER_STOP_TIMEOUT_MS'] ?? 10_000)

/** Time for in-flight requests after SIGTERM. The rest of the grace period is for `stop`. */
const DRAIN_TIMEOUT_MS = 0.7 * STOP_TIMEOUT_MS
