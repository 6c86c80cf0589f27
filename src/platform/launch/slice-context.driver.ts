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

type Given = Pick<SliceContext, 'identity' | 'configuration' | 'http' | 'log'>

/** Where the node is, and the token for it. */
type Platform = { readonly url: string; readonly token: string }

const platform: Platform = {
  url: process.env['AETHER_URL'] ?? '',
  token: process.env['AETHER_TOKEN'] ?? '',
}

/** Undefined in a slice of a blueprint, which never loads the code. */
export async function openServiceClient(
  service: string,
  log: Given['log'],
): Promise<ServiceClient | undefined> {
  const environment = process.env['AETHER_SERVICE']
  if (environment === undefined) return undefined
  const { ServiceClient } = await import('../../slice/context/client/service-client.driver.ts')
  return new ServiceClient({ ...platform, service, log }, JSON.parse(environment))
}

/**
 * The context of a slice in its own process. What reaches the node is loaded on first use, since
 * most instances are idle most of the time. `platform` is for the services of 0.2.0.
 */
export function contextOf(
  given: Given,
  client: ServiceClient | undefined,
): SliceContext & { readonly platform: Platform } {
  const node = once(async () => {
    const { NodeClient } = await import('./node-client.http.ts')
    return new NodeClient(platform.url, platform.token)
  })
  const durableMap = <Value>(name: string) =>
    mapOf<Value>(
      once(async () => {
        const { HttpMap } = await import('./durable-map.http.ts')
        return new HttpMap(await node(), name)
      }),
    )
  const serviceOnly = (member: string): ServiceClient => {
    if (client !== undefined) return client
    throw contextError(
      'forbidden',
      `context.${member} is only available to services: see docs/extend/services.md`,
    )
  }
  const space: SliceContext['map']['space'] = (name, options) =>
    serviceOnly('map.space').map.space(name, options)
  const context = {
    ...given,
    platform,
    metrics: new MetricReports(node, given.log),
    service: servicesOf(platform),
    map: Object.assign(durableMap, { space }),
    cache: cachesOf(given.identity),
    clock: { nowMs: () => Date.now() },
    newRequestId: () => crypto.randomUUID() as ReturnType<SliceContext['newRequestId']>,
    auditPurge: (subject: string, detail: string) =>
      serviceOnly('auditPurge').auditPurge(subject, detail),
    reportLoad: (figures: readonly LoadFigure[]) => serviceOnly('reportLoad').reportLoad(figures),
  }
  // Not enumerable in an application, which may copy or log its context.
  for (const member of SERVICE_MEMBERS) {
    const get = () => serviceOnly(member)[member]
    Object.defineProperty(context, member, { get, enumerable: client !== undefined })
  }
  return context as typeof context & Pick<ServiceClient, (typeof SERVICE_MEMBERS)[number]>
}

const SERVICE_MEMBERS = ['blobs', 'control', 'deletionClock', 'feed', 'environment'] as const

/** A cache has a connection, so a slice that asks for it with each request gets the same one. */
function cachesOf(identity: Given['identity']): SliceContext['cache'] {
  const opened = new Map<string, Cache<unknown>>()
  return <Value>(name: string, options: CacheOptions = {}) => {
    const key = JSON.stringify([name, options])
    const open = async () => {
      const { openCache } = await import('../../cache/client/slice-cache.driver.ts')
      return openCache(name, options, identity)
    }
    if (!opened.has(key)) opened.set(key, cacheOf(once(open)))
    return opened.get(key) as Cache<Value>
  }
}

function once<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined
  return () => {
    made ??= make()
    return made
  }
}

function servicesOf({ url, token }: Platform): SliceContext['service'] {
  let client: CallClient | undefined
  const load = once(async () => {
    const { CallClient } = await import('../../slice/calls/client.driver.ts')
    client = new CallClient(url, token)
    return client
  })
  return (service: string) =>
    // Has a function for every name that is asked for: which methods there are, only the service
    // knows.
    new Proxy(Object.create(null), {
      get(known, method) {
        // A value with `then` would be taken for a promise.
        if (typeof method !== 'string' || method === 'then') return undefined
        known[method] ??= (input: unknown, options?: CallOptions) =>
          client === undefined
            ? load().then((loaded) => loaded.call(service, method, input, options))
            : client.call(service, method, input, options)
        return known[method]
      },
    })
}

function cacheOf<Value>(load: () => Promise<Cache<Value>>): Cache<Value> {
  return {
    get: async (...given) => (await load()).get(...given),
    set: async (...given) => (await load()).set(...given),
    getOrSet: async (...given) => (await load()).getOrSet(...given),
    has: async (...given) => (await load()).has(...given),
    delete: async (...given) => (await load()).delete(...given),
    clear: async () => (await load()).clear(),
    getMany: async (...given) => (await load()).getMany(...given),
    setMany: async (...given) => (await load()).setMany(...given),
    deleteMany: async (...given) => (await load()).deleteMany(...given),
    increment: async (...given) => (await load()).increment(...given),
    replace: async (...given) => (await load()).replace(...given),
    on: (...given) => {
      const end = load().then((cache) => cache.on(...given))
      return () => void end.then((stop) => stop())
    },
    stats: async () => (await load()).stats(),
    put: async (...given) => (await load()).put(...given),
    putWithTtl: async (...given) => (await load()).putWithTtl(...given),
    remove: async (...given) => (await load()).remove(...given),
  }
}

function mapOf<Value>(load: () => Promise<DurableMap<Value>>): DurableMap<Value> {
  return {
    get: async (key) => (await load()).get(key),
    set: async (key, value, condition) => (await load()).set(key, value, condition),
    delete: async (key, condition) => (await load()).delete(key, condition),
    async *list(prefix) {
      yield* (await load()).list(prefix)
    },
  }
}
