/** Finds the persistent caches that evict by default up to caching 0.11.0, and no longer after it. */
import type { Result } from '../base/result.ts'
import { listCaches } from './caches.ts'

const FIRST_WITHOUT_EVICTION = '0.12.0'
const EVICTING_VERSION = /^0\.(\d|1[01])\./

type CacheTable = { readonly engine?: string | undefined; readonly eviction?: string | undefined }
type Desired = { readonly caches?: Readonly<Record<string, CacheTable>> | undefined }
type Blueprints = ReadonlyMap<string, { readonly record: { readonly desired: Desired } }>

/** Returns why a service's change of version needs the administrator's consent, if it does. */
export async function checkCacheUpgrade(
  { service, from, to }: { readonly service: string; readonly from: string; readonly to: string },
  blueprints: Blueprints,
  call: (method: string) => Promise<Result<unknown, unknown> | undefined>,
) {
  if (service !== 'caching' || !EVICTING_VERSION.test(from) || EVICTING_VERSION.test(to)) {
    return undefined
  }
  // Only the service knows the options that slices set in their code.
  const listed = await call(listCaches.name)
  const caches = (listed?.ok && listCaches.output.safeParse(listed.value).data?.caches) || []
  const opened = caches.flatMap(({ name, settings }) =>
    settings['engine'] === 'persistent' && settings['eviction'] === 'lru' ? name : [],
  )
  return describeEvictionChange(blueprints, opened)
}

/** `opened` names further persistent caches that evict. Returns undefined if no cache changes. */
export function describeEvictionChange(blueprints: Blueprints, opened: readonly string[] = []) {
  const declared = [...blueprints].flatMap(([blueprint, { record }]) =>
    Object.entries(record.desired.caches ?? {}).flatMap(([name, { engine }]) =>
      engine === 'persistent' ? `${blueprint}/${name}` : [],
    ),
  )
  const names = [...new Set([...declared, ...opened])].filter((cache) => {
    const [blueprint = '', name = ''] = cache.split('/')
    const tables = blueprints.get(blueprint)?.record.desired.caches
    const databases = /^\d+$/.test(name) ? tables?.['*'] : undefined
    return (tables?.[name]?.eviction ?? databases?.eviction) === undefined
  })
  if (names.length === 0) return undefined
  return {
    detail: `caching ${FIRST_WITHOUT_EVICTION} evicts nothing from a persistent cache by default, so these would refuse writes when they are full: ${names.sort().join(', ')}`,
    next: 'To keep evicting, set eviction = "lru" in their [caches] tables. Otherwise: aether infra upgrade --stop-eviction',
  }
}
