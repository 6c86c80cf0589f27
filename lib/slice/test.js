/**
 * An in-memory platform for unit tests. The suites in `test/support/conformance` check it against
 * real nodes.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { CallError } from './index.js'
import { replaceTransport } from './messaging-transport.js'
import { RouteMatcher } from './route-matcher.js'
import { keyOf, RouteRegistry, routeName } from './route-registry.js'
import { MemoryCache } from './test-cache.js'
import { refusal } from './test-error.js'
import { MemoryMap } from './test-map.js'
import { MemoryMessaging } from './test-messaging.js'

/** @import { Cache, CacheOptions, Call, CallOptions } from './index-types.js' */
/** @import { DurableMap, Method, Slice, SliceContext } from './index-types.js' */
/** @import { RequestId } from './ports.js' */
/** @import { Route } from './route-types.js' */
/** @import { StandIn, StartedSlices } from './test-types.js' */

/**
 * Starts slices in this process, without a node, for unit tests:
 * `await startSlices({ 'place-order': slice })`. The slices call each other by these names, as on a
 * node. A plain object of functions can be used as a stub for a slice.
 * @template {Record<string, Slice | StandIn>} const S
 * @param {S} slices
 * @param {{ readonly configuration?: { readonly [Name in keyof S]?: object } }} [options]
 * @returns {Promise<StartedSlices<S>>}
 */
export async function startSlices(slices, { configuration = {} } = {}) {
  const platform = new Platform(slices)
  const messaging = new MemoryMessaging()
  const restoreTransport = replaceTransport(messaging)
  /** @type {Slice[]} */
  const started = []
  for (const [name, slice] of /** @type {[string, Slice][]} */ (Object.entries(slices))) {
    const http = platform.http(name)
    /** @type {Omit<SliceContext, 'blobs' | 'control' | 'feed' | 'environment'>} */
    const context = {
      identity: { name, artifact: `test:${name}:0`, digest: '' },
      configuration: /** @type {SliceContext['configuration']} */ (configuration[name] ?? {}),
      log: NO_OP_LOG,
      metrics: NO_OP_METRICS,
      service: (other) => platform.service(other),
      map: Object.assign(platform.map.bind(platform), { space: () => needsNode('map.space') }),
      cache: (cache, options) => platform.cache(cache, options),
      http: {
        register: (...routes) => http.register(...routes),
        unregister: (...routes) => http.unregister(...routes),
      },
      clock: { nowMs: () => Date.now() },
      newRequestId: () => /** @type {RequestId} */ (crypto.randomUUID()),
      reportLoad() {},
    }
    for (const member of ['blobs', 'control', 'feed', 'environment']) {
      Object.defineProperty(context, member, { get: () => needsNode(member) })
    }
    await slice.start?.(/** @type {SliceContext} */ (context))
    await http.begin()
    started.unshift(slice)
  }
  return {
    service: (name) => platform.service(name),
    map: (name) => platform.map(name),
    cache: (name) => platform.cache(name),
    request: (input, init) => platform.request(input, init),
    idle: () => messaging.idle(),
    async stop() {
      for (const slice of started) await slice.stop?.()
      await messaging.stop()
      restoreTransport()
    },
  }
}

/**
 * @param {string} member
 * @returns {never}
 */
function needsNode(member) {
  throw refusal(`context.${member} is only available to services; test them on a node`)
}

/** The default timeout of a call. */
const TIMEOUT_MS = 10_000

/** The longest delay that a timer supports. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1

const NO_OP_LOG = { info() {}, warn() {}, error() {} }
const NO_OP_METRICS = { counter: () => () => {}, gauge: () => () => {} }

class Platform {
  #slices
  /** @type {Map<string, DurableMap<unknown>>} */
  #maps = new Map()
  /** @type {Map<string, MemoryCache>} */
  #caches = new Map()
  /**
   * The routes of each slice.
   * @type {Map<string, readonly Route[]>}
   */
  #routes = new Map()
  /** @type {AsyncLocalStorage<{ call: Call | undefined }>} */
  #calls = new AsyncLocalStorage()

  /** @param {Record<string, Slice | StandIn>} slices */
  constructor(slices) {
    this.#slices = slices
  }

  /** @param {string} name */
  service(name) {
    return new Proxy(Object.create(null), {
      get: (_, method) => {
        // With a `then` method, the client would be mistaken for a promise.
        if (typeof method !== 'string' || method === 'then') return undefined
        return (/** @type {unknown} */ input, /** @type {CallOptions} */ options) =>
          this.#call(name, method, input, options)
      },
    })
  }

  /**
   * @template [Value=unknown]
   * @param {string} name
   */
  map(name) {
    if (!this.#maps.has(name)) this.#maps.set(name, new MemoryMap())
    return /** @type {DurableMap<Value>} */ (this.#maps.get(name))
  }

  /**
   * @template Value
   * @param {string} name
   * @param {CacheOptions} [options]
   */
  cache(name, { defaultTtl } = {}) {
    if (!this.#caches.has(name)) this.#caches.set(name, new MemoryCache())
    const cache = /** @type {MemoryCache} */ (this.#caches.get(name))
    cache.defaultTtl ??= defaultTtl
    return /** @type {Cache<Value>} */ (cache)
  }

  /** @param {string} name */
  http(name) {
    return new RouteRegistry(async (routes) => {
      for (const [owner, ownedRoutes] of this.#routes) {
        if (owner === name) continue
        const takenKeys = new Set(ownedRoutes.map((route) => keyOf(route)))
        const conflict = routes.find((route) => takenKeys.has(keyOf(route)))
        if (conflict === undefined) continue
        throw refusal(`${routeName(conflict)} is already registered by '${owner}'`)
      }
      this.#routes.set(name, routes)
    })
  }

  /**
   * @param {string | URL | Request} input
   * @param {RequestInit} [init]
   */
  async request(input, init) {
    const isRequest = input instanceof Request
    const request = isRequest ? input : new Request(new URL(input, 'http://localhost'), init)
    const matcher = new RouteMatcher([...this.#routes.values()].flat())
    /** @type {(cause: unknown, message: string) => void} */
    // biome-ignore lint/suspicious/noConsole: on a node it is in the log.
    const logFailure = (cause, message) => console.error(`${message}:`, cause)
    return matcher.answer(request, logFailure) ?? matcher.refuse(request)
  }

  /**
   * @param {string} name
   * @param {string} methodName
   * @param {unknown} input
   * @param {CallOptions} [options]
   */
  async #call(name, methodName, input, { timeoutMs = TIMEOUT_MS } = {}) {
    const method = `${name}.${methodName}`
    const run = this.#findMethod(name, methodName)
    const outer = this.#calls.getStore()?.call
    const waitMs = Math.min(timeoutMs, outer?.remainingMs ?? TIMEOUT_MS_MAX)
    // Share the outer call's signal if its deadline applies, so the outer caller times out first.
    const sharesSignal = outer?.signal.aborted === false && waitMs < timeoutMs
    const wholeWaitMs = Math.max(0, Math.round(waitMs))
    const signal = sharesSignal ? outer.signal : AbortSignal.timeout(wholeWaitMs)
    const endMs = performance.now() + waitMs
    const call = {
      signal,
      get remainingMs() {
        return Math.max(0, endMs - performance.now())
      },
    }
    const timeout = new Promise((_, reject) => {
      const text = `${method}: the call timed out`
      signal.addEventListener('abort', () => reject(new CallError('timeout', text, { method })))
    })
    const inputCopy = copyThroughJson(input)
    /** @type {{ call: Call | undefined }} */
    const current = { call }
    const result = this.#calls
      .run(current, async () => run(inputCopy, call))
      // Work that continues after the response has no deadline.
      .finally(() => {
        current.call = undefined
      })
    return Promise.race([
      result.then(copyThroughJson, (cause) => {
        // Only the method's own `CallError` goes to the caller, not the error of a nested call.
        const isOwnError = cause instanceof CallError && cause.method === undefined
        const kind = isOwnError ? cause.kind : 'failed'
        const text = isOwnError
          ? cause.message
          : 'the method failed; see the cause property of this error'
        throw new CallError(kind, `${method}: ${text}`, { method, cause })
      }),
      timeout,
    ])
  }

  /**
   * @param {string} name
   * @param {string} method
   * @returns {(input: unknown, call: Call) => unknown}
   */
  #findMethod(name, method) {
    const slice = Object.hasOwn(this.#slices, name) ? this.#slices[name] : undefined
    if (slice === undefined) {
      const names = Object.keys(this.#slices).join(', ')
      const text = `${name}.${method}: there is no slice or service '${name}'; available: ${names}`
      throw new CallError('unknown', text, { method: `${name}.${method}` })
    }
    const methods = /** @type {Record<string, unknown>} */ (slice.methods ?? slice)
    if (Object.hasOwn(methods, method)) {
      const found = /** @type {Method<unknown> | ((input: unknown) => unknown)} */ (methods[method])
      return typeof found === 'function' ? found : (input, call) => found.invoke(input, call)
    }
    const names = Object.keys(methods).join(', ') || 'none'
    const text = `${name}.${method}: there is no such method; '${name}' has ${names}`
    throw new CallError('unknown', text, { method: `${name}.${method}` })
  }
}

/**
 * @param {unknown} value
 * @returns {unknown}
 */
function copyThroughJson(value) {
  const json = JSON.stringify(value)
  return json === undefined ? undefined : JSON.parse(json)
}
