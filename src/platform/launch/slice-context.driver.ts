import type {
  Cache,
  CacheOptions,
  CallOptions,
  DurableMap,
  LoadFigure,
  SliceContext,
} from 'aether/slice'
import type { CallClient } from '../../slice/calls/client.driver.ts'
import type { ServiceClient } from '../../slice/context/client/service-client.driver.ts'
import { contextError } from '../../slice/context-error.ts'
import { MetricReports } from './metric-reports.http.ts'
import type { NodeClient } from './node-client.http.ts'

type CoreContext = Pick<SliceContext, 'identity' | 'configuration' | 'http' | 'log'>

/** The node's URL, and this instance's token. */
type Platform = { readonly url: string; readonly token: string }

const platform: Platform = {
  url: process.env['AETHER_URL'] ?? '',
  token: process.env['AETHER_TOKEN'] ?? '',
}

/**
 * Opens a service's client for its node. Returns undefined in an application, which therefore never
 * loads the client's code.
 */
export async function openServiceClient(
  service: string,
  log: CoreContext['log'],
): Promise<ServiceClient | undefined> {
  const environment = process.env['AETHER_SERVICE']
  if (environment === undefined) return undefined
  const { ServiceClient } = await import('../../slice/context/client/service-client.driver.ts')
  return new ServiceClient({ ...platform, service, log }, JSON.parse(environment))
}

/**
 * Builds the context of a slice that runs in its own process. Clients are loaded on first use,
 * since most instances are idle most of the time.
 */
export function contextOf(base: CoreContext, client: ServiceClient | undefined): SliceContext {
  const loadNodeClient = once(async () => {
    const { NodeClient } = await import('./node-client.http.ts')
    return new NodeClient(platform.url, platform.token)
  })
  const requireServiceClient = (member: string): ServiceClient => {
    if (client !== undefined) return client
    throw contextError(
      'forbidden',
      `context.${member} is only available to services: see docs/extend/services.md`,
    )
  }
  const space: SliceContext['map']['space'] = (name, options) =>
    requireServiceClient('map.space').map.space(name, options)
  const context = {
    ...base,
    metrics: new MetricReports(loadNodeClient, base.log),
    service: createServiceLookup(platform),
    map: Object.assign(createMapLookup(loadNodeClient), { space }),
    cache: createCacheLookup(base.identity),
    clock: { nowMs: () => Date.now() },
    newRequestId: () => crypto.randomUUID() as ReturnType<SliceContext['newRequestId']>,
    auditPurge: (subject: string, detail: string) =>
      requireServiceClient('auditPurge').auditPurge(subject, detail),
    reportLoad: (figures: readonly LoadFigure[]) =>
      requireServiceClient('reportLoad').reportLoad(figures),
  }
  // In an application these getters throw, so hide them from code that copies or logs the context.
  for (const member of SERVICE_MEMBERS) {
    const get = () => requireServiceClient(member)[member]
    Object.defineProperty(context, member, { get, enumerable: client !== undefined })
  }
  return context as typeof context & Pick<ServiceClient, (typeof SERVICE_MEMBERS)[number]>
}

const SERVICE_MEMBERS = ['blobs', 'control', 'deletionClock', 'feed', 'environment'] as const

/** Returns `context.map`. All handles of a map share one client, which keeps their calls in order. */
function createMapLookup(loadNodeClient: () => Promise<NodeClient>) {
  const load = once(() => Promise.all([import('./durable-map.http.ts'), loadNodeClient()]))
  const opened = new Map<string, DurableMap<unknown>>()
  return <Value>(name: string) =>
    lazyMap(async () => {
      const [{ HttpMap }, node] = await load()
      if (!opened.has(name)) opened.set(name, new HttpMap(node, name))
      return opened.get(name) as DurableMap<Value>
    })
}

/**
 * Returns `context.cache`. Caches are memoized, since each holds a connection and a slice may look
 * one up on every request.
 */
function createCacheLookup(identity: CoreContext['identity']): SliceContext['cache'] {
  const opened = new Map<string, Cache<unknown>>()
  const load = once(() => import('../../cache/client/slice-cache.driver.ts'))
  return <Value>(name: string, options: CacheOptions = {}) => {
    const key = JSON.stringify([name, options])
    let cache: Cache<unknown> | undefined
    // Every call waits for the same promise, so that none overtakes the first use of a handle.
    const open = async () => {
      const { openCache } = await load()
      cache ??= openCache(name, options, identity)
      return cache
    }
    if (!opened.has(key)) opened.set(key, lazyCache(open))
    return opened.get(key) as Cache<Value>
  }
}

function once<T>(make: () => Promise<T>): () => Promise<T> {
  let promise: Promise<T> | undefined
  return () => {
    promise ??= make()
    return promise
  }
}

function createServiceLookup({ url, token }: Platform): SliceContext['service'] {
  let client: CallClient | undefined
  const load = once(async () => {
    const { CallClient } = await import('../../slice/calls/client.driver.ts')
    client = new CallClient(url, token)
    return client
  })
  return (service: string) =>
    // Only the service knows its methods, so the proxy provides a function for any name.
    new Proxy(Object.create(null), {
      get(methods, method) {
        // An object with a `then` method would be mistaken for a promise.
        if (typeof method !== 'string' || method === 'then') return undefined
        methods[method] ??= (input: unknown, options?: CallOptions) =>
          client === undefined
            ? load().then((loaded) => loaded.call(service, method, input, options))
            : client.call(service, method, input, options)
        return methods[method]
      },
    })
}

function lazyCache<Value>(load: () => Promise<Cache<Value>>): Cache<Value> {
  return {
    get: async (...args) => (await load()).get(...args),
    set: async (...args) => (await load()).set(...args),
    getOrSet: async (...args) => (await load()).getOrSet(...args),
    has: async (...args) => (await load()).has(...args),
    delete: async (...args) => (await load()).delete(...args),
    clear: async () => (await load()).clear(),
    getMany: async (...args) => (await load()).getMany(...args),
    setMany: async (...args) => (await load()).setMany(...args),
    deleteMany: async (...args) => (await load()).deleteMany(...args),
    increment: async (...args) => (await load()).increment(...args),
    replace: async (...args) => (await load()).replace(...args),
    on: (...args) => {
      const subscription = load().then((cache) => cache.on(...args))
      return () => void subscription.then((stop) => stop())
    },
    stats: async () => (await load()).stats(),
    put: async (...args) => (await load()).put(...args),
    putWithTtl: async (...args) => (await load()).putWithTtl(...args),
    remove: async (...args) => (await load()).remove(...args),
  }
}

function lazyMap<Value>(load: () => Promise<DurableMap<Value>>): DurableMap<Value> {
  return {
    get: async (key) => (await load()).get(key),
    set: async (key, value, condition) => (await load()).set(key, value, condition),
    delete: async (key, condition) => (await load()).delete(key, condition),
    async *list(prefix) {
      yield* (await load()).list(prefix)
    },
  }
}
