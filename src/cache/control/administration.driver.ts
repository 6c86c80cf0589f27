import { err, ok, type Result } from '../../base/result.ts'
import type { AdminRefusal } from '../../slice/index.ts'
import type { Caches } from '../caches.ts'
import type { CacheBackups } from '../persistent/cache-backups.disk.ts'
import type { Group } from '../replication/group.driver.ts'
import {
  type CacheList,
  type CacheLookup,
  findCache,
  mergePartitions,
  reportOf,
  unresponsiveError,
} from './administration.ts'

/** Administrative operations on the caches of all nodes. */
export class Administration {
  readonly #caches: Caches
  readonly #group: () => Group | undefined
  readonly #backups: CacheBackups | undefined

  constructor(caches: Caches, group: () => Group | undefined, backups?: CacheBackups) {
    this.#backups = backups
    this.#caches = caches
    this.#group = group
  }

  /** Memory use and memory limit of this node's caches, including replicas. */
  get memory(): { readonly usedBytes: number; readonly bytesMax: number } {
    return { usedBytes: this.#caches.sizeBytes, bytesMax: this.#caches.bytesMax }
  }

  async list(): Promise<CacheList> {
    const group = this.#group()
    const { texts = [], silent = [] } = (await group?.askAll('aether.reports')) ?? {}
    const localCaches = group?.led() ?? this.#caches.list()
    const localReports = localCaches.map(reportOf)
    const peerReports = texts.flatMap((text) => JSON.parse(text))
    const reports = [...localReports, ...peerReports]
    // Without contact to a majority, this node counts as unresponsive too.
    const isIsolated = group !== undefined && !group.mayAnswer
    const isolatedSelf = isIsolated ? [group.self] : []
    return { caches: mergePartitions(reports), silent: [...isolatedSelf, ...silent].sort() }
  }

  async stats(name: string): Promise<CacheLookup> {
    return findCache(await this.list(), name)
  }

  async backUp(): Promise<readonly string[]> {
    return (await this.#backups?.backUp(this.#group())) ?? []
  }

  /** Deletes the caches of a deleted blueprint in all processes. */
  async purge(blueprint: string): Promise<Result<Record<string, never>, AdminRefusal>> {
    // `isOrphaned` takes a cache name, but uses only its blueprint part.
    if (!this.#caches.registry.isOrphaned(`${blueprint}/`)) {
      const detail = `${blueprint} still requires caching`
      return err({ kind: 'conflict', detail, next: 'aether cache clear <cache>' })
    }
    await this.#backups?.purge(blueprint)
    this.#caches.purge(blueprint)
    const { silent = [] } = (await this.#group()?.askAll('aether.purge', blueprint)) ?? {}
    if (silent.length === 0) return ok({})
    return err(
      unresponsiveError(silent, `some cache entries of ${blueprint} may not have been deleted`),
    )
  }

  /** Empties a cache on all nodes, and returns its report from before it was emptied. */
  async clear(name: string): Promise<CacheLookup> {
    const found = await this.stats(name)
    if (!found.ok) return found
    const group = this.#group()
    const parts = this.#caches.partsOf(found.value.name)
    for (const part of parts) {
      const place = group?.placeOf(part.name) ?? 'here'
      if (place === 'here') part.clear()
    }
    const { silent = [] } = (await group?.askAll('aether.empty', found.value.name)) ?? {}
    if (silent.length === 0) return found
    return err(unresponsiveError(silent, `'${name}' may still have entries`))
  }
}
