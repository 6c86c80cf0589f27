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
  /** As slices write them. */
  readonly settings: Readonly<Record<string, unknown>>
}

/** Ascending by name. What the nodes in `silent` lead is missing. */
export type CacheList = {
  readonly caches: readonly CacheReport[]
  readonly silent: readonly string[]
}

export type Found = Result<CacheReport, AdminRefusal>

export function reportOf({ name, engine, settings }: NamedCache): CacheReport {
  return {
    name,
    entries: engine.count,
    sizeBytes: engine.sizeBytes,
    ...engine.counts,
    settings: { ...optionsOf(settings) },
  }
}

/** One report for each cache, with its partitions added up. Ascending by name. */
export function wholeCaches(reports: readonly CacheReport[]): readonly CacheReport[] {
  const groups = Map.groupBy(reports, ({ name }) => wholeCacheOf(name))
  const all = [...groups].map(([name, parts]) => {
    return { name, ...totalOf(parts), settings: parts[0]?.settings ?? {} }
  })
  return all.sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** The cache of that name, where `prices` is enough if only one blueprint has such a cache. */
export function named({ caches, silent }: CacheList, name: string): Found {
  const found = caches.filter((it) => it.name === name || it.name.endsWith(`/${name}`))
  const [first, ...others] = found
  // A silent node may lead the cache, some of its partitions, or another of that name.
  const isCertain = first?.name === name && !first.settings['partitioned']
  if (silent.length > 0 && !isCertain)
    return err(unanswered(silent, `'${name}' may be stored there`))
  if (first !== undefined && others.length === 0) return ok(first)
  const names = (others.length > 0 ? found : caches).map((it) => it.name).join(', ')
  const detail =
    others.length > 0
      ? `several blueprints have a cache '${name}'; specify one of ${names}`
      : `there is no cache '${name}'; ${names === '' ? 'no cache is in use' : `available: ${names}`}`
  return err({ kind: 'not-found', detail })
}

export function unanswered(silent: readonly string[], consequence: string): AdminRefusal {
  const detail = `the caches on ${silent.join(', ')} did not respond, and ${consequence}`
  return { kind: 'unavailable', detail, next: 'aether cluster status' }
}
