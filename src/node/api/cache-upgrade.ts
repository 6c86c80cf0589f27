/** Finds the persistent caches that evict by default up to caching 0.11.0, and no longer after it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { coerce, lt } from 'semver'
import { listCaches } from '../../api-types/caches.ts'
import type { BlueprintRecord, PlatformRefusal } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'

const FIRST_WITHOUT_EVICTION = '0.12.0'

/** A hung service must not block its own upgrade. */
const LIST_TIMEOUT_MS = 15_000

type Blueprints = ReadonlyMap<string, { readonly record: BlueprintRecord | undefined }>

/** Returns why a change of `caching` to `version` needs the administrator's consent, if it does. */
export async function checkCacheUpgrade(
  version: string,
  { state: { records }, callService }: Platform,
): Promise<PlatformRefusal | undefined> {
  const { current, next = current } = records.services.get('caching')?.record ?? {}
  const evicts = (it: string) => lt(coerce(it) ?? '0.0.0', FIRST_WITHOUT_EVICTION)
  if (next === undefined || !evicts(next.version) || evicts(version)) return undefined
  // Only the service knows the options that slices set in their code.
  const listed = await Promise.race([
    callService('caching', listCaches.name, {}),
    sleep(LIST_TIMEOUT_MS, undefined, { ref: false }),
  ])
  const caches = (listed?.ok && listCaches.output.safeParse(listed.value).data?.caches) || []
  const opened = caches.flatMap(({ name, settings }) =>
    settings['engine'] === 'persistent' && settings['eviction'] === 'lru' ? name : [],
  )
  const change = describeEvictionChange(records.blueprints, opened)
  return change && { kind: 'conflict', ...change }
}

/** `opened` names further persistent caches that evict. Returns undefined if no cache changes. */
export function describeEvictionChange(blueprints: Blueprints, opened: readonly string[] = []) {
  const declared = [...blueprints].flatMap(([blueprint, { record }]) =>
    Object.entries(record?.desired.caches ?? {}).flatMap(([name, { engine }]) =>
      engine === 'persistent' ? `${blueprint}/${name}` : [],
    ),
  )
  const names = [...new Set([...declared, ...opened])].filter((cache) => {
    const [blueprint = '', name = ''] = cache.split('/')
    const tables = blueprints.get(blueprint)?.record?.desired.caches
    const databases = /^\d+$/.test(name) ? tables?.['*'] : undefined
    return (tables?.[name]?.eviction ?? databases?.eviction) === undefined
  })
  if (names.length === 0) return undefined
  return {
    detail: `caching ${FIRST_WITHOUT_EVICTION} evicts nothing from a persistent cache by default, so these would refuse writes when they are full: ${names.sort().join(', ')}`,
    next: 'To keep evicting, set eviction = "lru" in their [caches] tables. Otherwise: aether infra upgrade --stop-eviction',
  }
}
