import {
  backUpCaches,
  clearCache,
  getCache,
  listCaches,
  listPersistentCaches,
  purgeCaches,
} from '../../api-types/caches.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type AdminMethod, type AdminRefusal, defineAdminMethod } from '../../slice/index.ts'
import type { CacheList, CacheLookup } from './administration.ts'

export type CacheAdministration = {
  readonly memory: { readonly usedBytes: number; readonly bytesMax: number }
  list(): Promise<CacheList>
  backUp(): Promise<readonly string[]>
  stats(name: string): Promise<CacheLookup>
  clear(name: string): Promise<CacheLookup>
  purge(blueprint: string): Promise<Result<Record<string, never>, AdminRefusal>>
}

/**
 * Returns the admin methods behind `aether cache`. `current` returns undefined until the service
 * has started.
 */
export function adminMethods(current: () => CacheAdministration | undefined): AdminMethod[] {
  return [
    defineAdminMethod(listCaches, async () => {
      const administration = current()
      if (administration === undefined) return STARTING
      return ok({ ...(await administration.list()), memory: administration.memory })
    }),

    defineAdminMethod(listPersistentCaches, async () => {
      const list = await current()?.list()
      if (list === undefined) return STARTING
      const persistent = list.caches.filter(({ settings }) => settings['engine'] === 'persistent')
      const items = [
        ...persistent.map(({ name }) => `the persistent cache ${name}`),
        ...list.silent.map((node) => `any persistent caches on ${node}, which did not respond`),
      ]
      return ok({ items })
    }),

    defineAdminMethod(backUpCaches, async () => {
      const items = await current()?.backUp()
      return items === undefined ? STARTING : ok({ items })
    }),

    defineAdminMethod(getCache, async ({ name }) => (await current()?.stats(name)) ?? STARTING),

    defineAdminMethod(clearCache, async ({ name }) => {
      const report = (await current()?.clear(name)) ?? STARTING
      if (!report.ok) return report
      return ok({ name: report.value.name, cleared: report.value.entries })
    }),

    defineAdminMethod(
      purgeCaches,
      async ({ blueprint }) => (await current()?.purge(blueprint)) ?? STARTING,
    ),
  ]
}

const STARTING = err({ kind: 'unavailable', detail: 'the caches are starting' })
