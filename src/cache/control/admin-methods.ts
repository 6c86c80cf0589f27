import { clearCache, getCache, listCaches } from '../../api-types/caches.ts'
import { err, ok } from '../../base/result.ts'
import { type AdminMethod, defineAdminMethod } from '../../slice/index.ts'
import type { CacheReport } from './administration.ts'

/** A text says why there is no such cache. */
type Found = Promise<CacheReport | string>

export type CacheAdministration = {
  readonly memory: { readonly usedBytes: number; readonly bytesMax: number }
  list(): Promise<readonly CacheReport[]>
  stats(name: string): Found
  clear(name: string): Found
}

/** What `aether cache` calls. `current` is undefined until the service has started. */
export function adminMethods(current: () => CacheAdministration | undefined): AdminMethod[] {
  return [
    defineAdminMethod(listCaches, async () => {
      const administration = current()
      if (administration === undefined) return STARTING
      return ok({ caches: await administration.list(), memory: administration.memory })
    }),

    defineAdminMethod(getCache, async ({ name }) => resultOf(await current()?.stats(name))),

    defineAdminMethod(clearCache, async ({ name }) => {
      const before = resultOf(await current()?.clear(name))
      return before.ok ? ok({ name: before.value.name, cleared: before.value.entries }) : before
    }),
  ]
}

function resultOf(found: CacheReport | string | undefined) {
  if (found === undefined) return STARTING
  return typeof found === 'string' ? err({ kind: 'not-found', detail: found }) : ok(found)
}

const STARTING = err({ kind: 'unavailable', detail: 'the caches are starting' })
