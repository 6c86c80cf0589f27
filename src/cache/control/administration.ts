import { err, ok, type Result } from '../../base/result.ts'
import type { AdminRefusal } from '../../slice/index.ts'
import type { NamedCache } from '../named-cache.ts'
import { wholeCacheOf } from '../partitions.ts'
import { optionsOf } from '../settings.ts'
import { totalOf } from '../stats.ts'

/** A cache as `aether cache` shows it. */
export type CacheReport = {
  readonly name: string
  readonly entries: number
  readonly sizeBytes: number
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expirations: number
  /** See `Engine.fillRatio`. */
  readonly fillRatio: number
  /** Settings in the format of a slice's cache options. */
  readonly settings: Readonly<Record<string, unknown>>
}

/**
 * Cache reports, sorted by name. `silent` lists the nodes that did not respond; the caches that
 * they lead are missing.
 */
export type CacheList = {
  readonly caches: readonly CacheReport[]
  readonly silent: readonly string[]
}

export type CacheLookup = Result<CacheReport, AdminRefusal>

export function reportOf({ name, engine, settings }: NamedCache): CacheReport {
  return {
    name,
    entries: engine.count,
    sizeBytes: engine.sizeBytes,
    ...engine.counts,
    fillRatio: engine.fillRatio,
    settings: { ...optionsOf(settings) },
  }
}

/** Merges the reports of partitions into one report per cache, sorted by name. */
export function mergePartitions(reports: readonly CacheReport[]): readonly CacheReport[] {
  const groups = Map.groupBy(reports, ({ name }) => wholeCacheOf(name))
  const all = [...groups].map(([name, parts]) => {
    const fillRatio = Math.max(...parts.map((part) => part.fillRatio))
    return { name, ...totalOf(parts), fillRatio, settings: parts[0]?.settings ?? {} }
  })
  return all.sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Finds a cache by name. A short name such as `prices` is enough if it is unambiguous. */
export function findCache({ caches, silent }: CacheList, name: string): CacheLookup {
  const matches = caches.filter((cache) => cache.name === name || cache.name.endsWith(`/${name}`))
  const [first, ...others] = matches
  // An unresponsive node may lead the cache, some of its partitions, or a cache of the same name.
  const isCertain = first?.name === name && !first.settings['partitioned']
  if (silent.length > 0 && !isCertain) {
    return err(unresponsiveError(silent, `'${name}' may be stored there`))
  }
  if (first !== undefined && others.length === 0) return ok(first)
  if (others.length > 0) {
    const candidates = matches.map((cache) => cache.name).join(', ')
    const detail = `several blueprints have a cache '${name}'; specify one of ${candidates}`
    return err({ kind: 'not-found', detail })
  }
  const names = caches.map((cache) => cache.name).join(', ')
  const hint = names === '' ? 'no cache is in use' : `available: ${names}`
  return err({ kind: 'not-found', detail: `there is no cache '${name}'; ${hint}` })
}

export function unresponsiveError(silent: readonly string[], consequence: string): AdminRefusal {
  const detail = `the caches on ${silent.join(', ')} did not respond, and ${consequence}`
  return { kind: 'unavailable', detail, next: 'aether cluster status' }
}
