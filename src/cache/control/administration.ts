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

/**
 * The cache of that name, where `prices` is enough if only one blueprint has such a cache. A text
 * says why there is none.
 */
export function named(all: readonly CacheReport[], name: string): CacheReport | string {
  const found = all.filter((it) => it.name === name || it.name.endsWith(`/${name}`))
  const [first, ...others] = found
  if (first !== undefined && others.length === 0) return first
  const names = (others.length > 0 ? found : all).map((it) => it.name).join(', ')
  return others.length > 0
    ? `several blueprints have a cache '${name}'; name one of ${names}`
    : `there is no cache '${name}'; ${names === '' ? 'none is in use yet' : `there are ${names}`}`
}
