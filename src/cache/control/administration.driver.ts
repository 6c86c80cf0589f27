import type { Caches } from '../caches.ts'
import type { Group } from '../replication/group.driver.ts'
import { type CacheReport, named, reportOf, wholeCaches } from './administration.ts'

/** The caches of all nodes for administrators. */
export class Administration {
  readonly #caches: Caches
  readonly #group: () => Group | undefined

  constructor(caches: Caches, group: () => Group | undefined) {
    this.#caches = caches
    this.#group = group
  }

  /** What the caches of this node take, copies of others included, and may take. */
  get memory(): { readonly usedBytes: number; readonly bytesMax: number } {
    return { usedBytes: this.#caches.sizeBytes, bytesMax: this.#caches.bytesMax }
  }

  /** Ascending by name. Those of a node that does not answer are missing. */
  async list(): Promise<readonly CacheReport[]> {
    const group = this.#group()
    const own = group?.led() ?? this.#caches.list()
    const others = (await group?.askAll('aether.reports')) ?? []
    const all = [...own.map(reportOf), ...others.flatMap((text) => JSON.parse(text))]
    return wholeCaches(all)
  }

  /** A text says why there is none. */
  async stats(name: string): Promise<CacheReport | string> {
    return named(await this.list(), name)
  }

  /** Resolves with the cache as it was before. */
  async clear(name: string): Promise<CacheReport | string> {
    const found = await this.stats(name)
    if (typeof found === 'string') return found
    const group = this.#group()
    const parts = this.#caches.partsOf(found.name)
    for (const part of parts) if ((group?.placeOf(part.name) ?? 'here') === 'here') part.clear()
    await group?.askAll('aether.empty', found.name)
    return found
  }
}
