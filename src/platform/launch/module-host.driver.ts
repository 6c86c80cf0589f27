/**
 * The process of one JavaScript slice: imports its module and serves its exports.
 *
 *     export default app    // the function `fetch(request)`, or anything with it, such as Hono
 *     export const slice = defineSlice({ methods, admin, start(context), stop() })
 *
 * A module may have both, or neither. One that listens on PORT itself gets the requests there.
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

/** The node's description of the module, in AETHER_SLICE. */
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

const MULTIPLEXER = 'aether-trunk/1'
const OFFERED = new WeakSet<Socket>()

let listener: Promise<RequestListener> | undefined
let calls: Promise<CallServer> | undefined
let multiplexers: Promise<MultiplexerServer> | undefined
let registering: Promise<RouteRegistry> | undefined
let hasStarted = false
/** Undefined until the slice registers a route. */
let routes: RouteRegistry | undefined
const http: HttpRoutes = {
  register: async (...given) => (await registry()).register(...given),
  unregister: async (...given) => (await registry()).unregister(...given),
}

/** The host's own server, from when it is about to listen. */
let server: Server | undefined
let listensItself = false
// Node publishes this before it binds, so the port can still be freed for the module.
subscribe('tracing:net.server.listen:asyncStart', (message) => {
  const { server: other, options } = message as { server: unknown; options: { port?: unknown } }
  if (other === server || String(options.port) !== process.env['PORT']) return
  listensItself = true
  if (server === undefined) return
  refuseIfHostIsNeeded()
  server.close().closeAllConnections()
})

keepNextTickFast()
// An instance outlives upgrades of Aether.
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
// For later starts: this process may be killed before it writes the cache.
flushCompileCache()
releaseMemoryWhenIdle()

process.once('SIGTERM', async () => {
  // Answers requests under way; longer ones are cut off while there is still time for `stop`.
  const isAnswered = server && new Promise((resolve) => server?.close(resolve))
  const upgraded = await Promise.all([calls, multiplexers])
  for (const each of upgraded) each?.leave()
  const cut = setTimeout(() => {
    server?.closeAllConnections()
    for (const each of upgraded) each?.cut()
  }, ANSWER_MS)
  await isAnswered
  clearTimeout(cut)
  await module.slice?.stop?.()
  process.exit(0)
})

function handlerIn({ default: main, fetch }: Exports): Fetch | undefined {
  if (typeof main === 'function') return main
  if (typeof main?.fetch === 'function') return (request) => main.fetch?.(request) as Response
  return fetch
}

function refuseIfHostIsNeeded(): void {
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
  const registered = await registering
  hasStarted = true
  if (listensItself) refuseIfHostIsNeeded()
  await registered?.begin().catch(({ message }: Error) => {
    // Without a stack: nothing is wrong with the code.
    process.stderr.write(`its routes were rejected: ${message}\n`)
    process.exit(1)
  })
  if (listensItself) return
  const started = createServer({ shouldUpgradeCallback: asksForFrames })
  server = started
  started.on('request', offerMultiplexer)
  started.on('request', answer)
  started.on('request', (_, response) => {
    response.on('close', () => {
      if (response.errored) logFailure(response.errored)
      if (!started.listening) started.closeIdleConnections()
    })
  })
  started.on('upgrade', ({ headers }, socket: Socket, first) => {
    socket.on('error', () => {})
    if (headers.upgrade === MULTIPLEXER) multiplexers ??= openMultiplexerServer(started)
    void (headers.upgrade === MULTIPLEXER ? multiplexers : callServer())?.then((it) =>
      it.accept(socket, first),
    )
  })
  await new Promise<void>((resolve) =>
    started.listen(Number(process.env['PORT']), process.env['HOST'], resolve),
  )
}

function asksForFrames({ headers }: IncomingMessage): boolean {
  return (
    headers.upgrade === MULTIPLEXER ||
    (methods !== undefined && headers.upgrade === 'aether-call/1')
  )
}

/** With the first response of a connection, offers the router one for all its requests. */
function offerMultiplexer({ socket, headers }: IncomingMessage, response: ServerResponse): void {
  if (OFFERED.has(socket)) return
  OFFERED.add(socket)
  if (headers['x-forwarded-port'] === undefined) return
  response.setHeader('Connection', 'Upgrade').setHeader('Upgrade', MULTIPLEXER)
}

/**
 * A call is a request with its header; others are for the handler. What they need is loaded with
 * the first one: it costs memory and time.
 */
function answer(...[request, response]: Parameters<RequestListener>): void {
  const hasHttp = handler !== undefined || routes !== undefined
  if ((methods !== undefined || !hasHttp) && request.headers['aether-call'] !== undefined) {
    callServer()
      .then((it) => it.answer(request, response))
      .catch(logFailure)
    return
  }
  if (!hasHttp) {
    response.end()
    return
  }
  request.url = publicUrlOf(request.url ?? '/', request.headers)
  listener ??= import('@hono/node-server').then(({ getRequestListener }) =>
    getRequestListener(respond, { errorHandler: describeFailure }),
  )
  void listener.then((listen) => listen(request, response))
}

function callServer(): Promise<CallServer> {
  calls ??= openCallServer()
  return calls
}

async function openCallServer(): Promise<CallServer> {
  const { Callee } = await import('../../slice/calls/callee.driver.ts')
  const { CallServer } = await import('../../slice/calls/call-server.http.ts')
  const failed = (method: string, cause: unknown) => logFailure(cause, `${method} failed`)
  return new CallServer(new Callee({ name: identity.name, methods: methods ?? {}, failed }))
}

async function openMultiplexerServer(of: Server): Promise<MultiplexerServer> {
  const { MultiplexerServer } = await import('../../slice/calls/multiplexer-server.http.ts')
  return new MultiplexerServer(of)
}

function registry(): Promise<RouteRegistry> {
  registering ??= import('./registered-routes.http.ts').then(({ registeredRoutes }) => {
    routes = registeredRoutes(log)
    if (hasStarted) void routes.begin()
    return routes
  })
  return registering
}

/** Returns a synchronous answer directly, which is faster. */
function respond(request: Request): Response | Promise<Response> {
  const answered = routes?.matcher.answer(request, logFailure)
  if (answered !== undefined) return answered
  if (handler === undefined && routes !== undefined) return routes.matcher.refuse(request)
  const given = handler?.(request)
  return given instanceof Promise ? given.then(checked) : checked(given)
}

function checked(given: unknown): Response {
  if (given instanceof Response) return given
  throw new TypeError(
    `the fetch handler returned ${given === undefined ? 'nothing' : typeof given}, not a Response`,
  )
}

function describeFailure(cause: unknown): Response {
  const isRefused = cause instanceof Error && cause.name === 'RequestError'
  if (isRefused) return new Response('Bad Request\n', { status: 400 })
  logFailure(cause)
  return new Response('Internal Server Error\n', { status: 500 })
}

function logFailure(cause: unknown, message = 'a request failed'): void {
  log.error({ error: errorStack(cause) }, message)
}

/** The runner kills an instance at the end of its grace period. The rest of it is for `stop`. */
const ANSWER_MS = 0.7 * Number(process.env['AETHER_STOP_TIMEOUT_MS'] ?? 10_000)
