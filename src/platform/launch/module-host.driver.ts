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
import { retainModules } from '../../base/retained-modules.disk.ts'
import { errorStack } from '../../base/text.ts'
import type { CallServer } from '../../slice/calls/call-server.http.ts'
import { FRAME_PROTOCOL, MULTIPLEXER_PROTOCOL } from '../../slice/calls/index.ts'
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

const hosted: HostedModule = JSON.parse(process.env['AETHER_SLICE'] ?? '{}')
const logAt = (level: string) => (fields: object, message: string) =>
  process.stdout.write(`${JSON.stringify({ level, message, ...fields })}\n`)
const log = { info: logAt('info'), warn: logAt('warn'), error: logAt('error') }

/** The grace period after SIGTERM, after which the runner kills the instance. */
const STOP_TIMEOUT_MS = Number(process.env['AETHER_STOP_TIMEOUT_MS'] ?? 10_000)

/** Time for in-flight requests after SIGTERM. The rest of the grace period is for `stop`. */
const DRAIN_TIMEOUT_MS = 0.7 * STOP_TIMEOUT_MS

async function main(): Promise<void> {
  // An instance keeps running while Aether is upgraded, which replaces the module files.
  retainModules(import.meta.url)
  const host = new ModuleHost()
  await host.start()
  // Write the compile cache now, since this process may be killed before it exits normally.
  flushCompileCache()
  releaseMemoryWhenIdle()
  process.once('SIGTERM', async () => {
    await host.stop()
    process.exit(0)
  })
}

class ModuleHost {
  #slice: Slice | undefined
  #methods: Slice['methods'] | undefined
  #handler: Fetch | undefined
  /** Routes registered by the slice. Undefined until the first registration. */
  #routes: RouteRegistry | undefined
  /** The host's own HTTP server. Set just before it starts listening. */
  #server: Server | undefined
  #hasStarted = false
  #listensItself = false
  readonly #offeredSockets = new WeakSet<Socket>()

  // These parts are loaded on first use, to save memory and startup time.
  #listener: Promise<RequestListener> | undefined
  #callServer: Promise<CallServer> | undefined
  #multiplexerServer: Promise<MultiplexerServer> | undefined
  #registry: Promise<RouteRegistry> | undefined

  /** Imports the module, and serves its exports if it has any. */
  async start(): Promise<void> {
    this.#watchPort()
    const module: Exports = await import(pathToFileURL(hosted.main).href)
    this.#slice = module.slice
    this.#methods = module.slice?.methods
    this.#handler = handlerIn(module)
    exitUnlessMethods(this.#methods)
    if (this.#handler === undefined && this.#slice === undefined) return
    await this.#startSlice()
    if (!this.#listensItself) await this.#listen()
  }

  /** Finishes in-flight requests, but aborts slow ones early enough for the slice's `stop`. */
  async stop(): Promise<void> {
    const serverClosed = this.#server && new Promise((resolve) => this.#server?.close(resolve))
    const upgradeServers = await Promise.all([this.#callServer, this.#multiplexerServer])
    for (const upgradeServer of upgradeServers) upgradeServer?.leave()
    const abortTimer = setTimeout(() => {
      this.#server?.closeAllConnections()
      for (const upgradeServer of upgradeServers) upgradeServer?.destroy()
    }, DRAIN_TIMEOUT_MS)
    await serverClosed
    clearTimeout(abortTimer)
    await this.#slice?.stop?.()
  }

  /**
   * Detects a module that listens on PORT itself. Node publishes this event before it binds, so the
   * host can still free the port.
   */
  #watchPort(): void {
    subscribe('tracing:net.server.listen:asyncStart', (message) => {
      const { server, options } = message as { server: unknown; options: { port?: unknown } }
      if (server === this.#server || String(options.port) !== process.env['PORT']) return
      this.#listensItself = true
      if (this.#server === undefined) return
      this.#exitIfHostNeedsPort()
      this.#server.close().closeAllConnections()
    })
  }

  #exitIfHostNeedsPort(): void {
    if (Object.keys(this.#methods ?? {}).length === 0 && this.#routes === undefined) return
    const reason =
      'the module must not listen on PORT, because Aether serves the slice methods and registered routes on that port'
    process.stderr.write(
      `${reason}: export a fetch function instead, or listen on an additional port declared in \`ports\`\n`,
    )
    process.exit(1)
  }

  async #startSlice(): Promise<void> {
    const { identity, configuration } = hosted
    const http: HttpRoutes = {
      register: async (...args) => (await this.#openRegistry()).register(...args),
      unregister: async (...args) => (await this.#openRegistry()).unregister(...args),
    }
    const client = await openServiceClient(identity.name, log)
    await this.#slice?.start?.(contextOf({ identity, configuration, log, http }, client))
    if (this.#slice?.admin !== undefined) client?.serveAdmin(this.#slice.admin)
    const { blueprintMethods } = this.#slice ?? {}
    if (blueprintMethods !== undefined) client?.serveMethods(identity.name, blueprintMethods)
    const registered = await this.#registry
    this.#hasStarted = true
    if (this.#listensItself) this.#exitIfHostNeedsPort()
    await registered?.begin().catch(({ message }: Error) => {
      // No stack trace, since this is not a bug in the module.
      process.stderr.write(`its routes were rejected: ${message}\n`)
      process.exit(1)
    })
  }

  async #listen(): Promise<void> {
    const server = createServer({
      shouldUpgradeCallback: (request) => this.#isSupportedUpgrade(request),
    })
    this.#server = server
    server.on('request', (request, response) => {
      this.#offerMultiplexer(request, response)
      this.#dispatch(request, response)
      response.on('close', () => {
        if (response.errored) logFailure(response.errored)
        if (!server.listening) server.closeIdleConnections()
      })
    })
    server.on('upgrade', ({ headers }, socket: Socket, head) => {
      socket.on('error', () => {})
      const opening =
        headers.upgrade === MULTIPLEXER_PROTOCOL
          ? this.#openMultiplexerServer(server)
          : this.#openCallServer()
      void opening.then((upgradeServer) => upgradeServer.accept(socket, head))
    })
    await new Promise<void>((resolve) =>
      server.listen(Number(process.env['PORT']), process.env['HOST'], resolve),
    )
  }

  #isSupportedUpgrade({ headers }: IncomingMessage): boolean {
    if (headers.upgrade === MULTIPLEXER_PROTOCOL) return true
    return headers.upgrade === FRAME_PROTOCOL && this.#methods !== undefined
  }

  /** Offers the router a multiplexed connection, in the first response of each connection. */
  #offerMultiplexer({ socket, headers }: IncomingMessage, response: ServerResponse): void {
    if (this.#offeredSockets.has(socket)) return
    this.#offeredSockets.add(socket)
    if (headers['x-forwarded-port'] === undefined) return
    response.setHeader('Connection', 'Upgrade').setHeader('Upgrade', MULTIPLEXER_PROTOCOL)
  }

  /**
   * Dispatches a request. A request with the `aether-call` header goes to the call server, unless
   * the module serves only HTTP. Other requests go to the HTTP handler, or get an empty response if
   * there is none.
   */
  #dispatch(request: IncomingMessage, response: ServerResponse): void {
    const hasHttp = this.#handler !== undefined || this.#routes !== undefined
    const servesCalls = this.#methods !== undefined || !hasHttp
    if (servesCalls && request.headers['aether-call'] !== undefined) {
      this.#openCallServer()
        .then((it) => it.handle(request, response))
        .catch(logFailure)
      return
    }
    if (!hasHttp) {
      response.end()
      return
    }
    request.url = publicUrlOf(request.url ?? '/', request.headers)
    this.#listener ??= import('@hono/node-server').then(({ getRequestListener }) =>
      getRequestListener((it) => this.#respond(it), { errorHandler: errorResponse }),
    )
    void this.#listener.then((listen) => listen(request, response))
  }

  /** Runs the matching route or the fetch handler. Not async, so synchronous handlers stay fast. */
  #respond(request: Request): Response | Promise<Response> {
    const routes = this.#routes
    // A local variable, so that the module's function does not get the host as `this`.
    const handler = this.#handler
    const routed = routes?.matcher.answer(request, logFailure)
    if (routed !== undefined) return routed
    if (handler === undefined && routes !== undefined) return routes.matcher.refuse(request)
    const result = handler?.(request)
    return result instanceof Promise ? result.then(requireResponse) : requireResponse(result)
  }

  #openCallServer(): Promise<CallServer> {
    this.#callServer ??= loadCallServer(this.#methods ?? {})
    return this.#callServer
  }

  #openMultiplexerServer(server: Server): Promise<MultiplexerServer> {
    this.#multiplexerServer ??= import('../../slice/calls/multiplexer-server.http.ts').then(
      ({ MultiplexerServer }) => new MultiplexerServer(server),
    )
    return this.#multiplexerServer
  }

  #openRegistry(): Promise<RouteRegistry> {
    this.#registry ??= import('./registered-routes.http.ts').then(({ registeredRoutes }) => {
      this.#routes = registeredRoutes(log)
      if (this.#hasStarted) void this.#routes.begin()
      return this.#routes
    })
    return this.#registry
  }
}

function handlerIn({ default: app, fetch }: Exports): Fetch | undefined {
  if (typeof app === 'function') return app
  if (typeof app?.fetch === 'function') return (request) => app.fetch?.(request) as Response
  return fetch
}

function exitUnlessMethods(methods: Slice['methods'] | undefined): void {
  for (const [name, method] of Object.entries(methods ?? {})) {
    if (typeof method?.invoke === 'function') continue
    process.stderr.write(
      `methods.${name} is not a method: create it with defineMethod from aether/slice\n`,
    )
    process.exit(1)
  }
}

async function loadCallServer(methods: NonNullable<Slice['methods']>): Promise<CallServer> {
  const { Callee } = await import('../../slice/calls/callee.driver.ts')
  const { CallServer } = await import('../../slice/calls/call-server.http.ts')
  const failed = (method: string, cause: unknown) => logFailure(cause, `${method} failed`)
  return new CallServer(new Callee({ name: hosted.identity.name, methods, failed }))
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

await main()
