import type { Bounds } from './engine.ts'

/** What a cache was opened with. */
export type CacheSettings = Bounds & {
  /** For entries that are written without one; undefined: they stay until they are evicted. */
  readonly defaultTtlMs?: number | undefined
  /** Whether the entries outlive all processes; `memory` if absent. */
  readonly engine?: 'memory' | 'persistent' | undefined
  /**
   * How many processes have its entries, the primary included; 2 if absent, as far as there are so
   * many.
   */
  readonly replicas?: number | undefined
  /** How many must have a write before it is answered; 1 if absent. */
  readonly writeQuorum?: number | undefined
  /** Whether its keys are spread over partitions (`partitions.ts`). Never for a database. */
  readonly partitioned?: boolean | undefined
}

/** A slice that uses a cache. */
export type CacheUse = {
  /** `groupId:artifactId` */
  readonly slice: string
  /** The digest of its jar: another version may want other settings. */
  readonly digest: string
  readonly settings: CacheSettings
}

/** For caches that are used without having been opened, as Redis clients do. */
export const PLAIN: CacheSettings = { eviction: 'lru' }

/** What a replica has to know besides the entries. */
export type CacheDescription = {
  readonly settings: CacheSettings
  readonly uses: readonly CacheUse[]
}

/** The settings as slices write them: `{ eviction: 'lru', defaultTtl: '5m', maxBytes: '64MB' }`. */
export function optionsOf(settings: Partial<CacheSettings>): object {
  const { defaultTtlMs, bytesMax, entriesMax, ...others } = settings
  return {
    ...others,
    ...(defaultTtlMs !== undefined && { defaultTtl: inWhole(defaultTtlMs, TIMES) }),
    ...(bytesMax !== undefined && { maxBytes: inWhole(bytesMax, SIZES) }),
    ...(entriesMax !== undefined && { maxEntries: entriesMax }),
  }
}

export function describeSettings(settings: Partial<CacheSettings>): string {
  return Object.entries(optionsOf(settings))
    .map(([name, value]) => `${name} ${value}`)
    .join(', ')
}

type Units = readonly (readonly [unit: string, size: number])[]

const SIZES: Units = [
  ['GB', 1_024 ** 3],
  ['MB', 1_024 ** 2],
  ['KB', 1_024],
]
const TIMES: Units = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1_000],
]

/** Exactly, in the largest unit of which it is a multiple, if there is one. */
function inWhole(amount: number, units: Units): string | number {
  const [unit, size] = units.find(([, size]) => amount % size === 0) ?? []
  return unit === undefined || size === undefined ? amount : `${amount / size}${unit}`
}

export function areSameSettings(a: CacheSettings, b: CacheSettings): boolean {
  const names = Object.keys({ ...a, ...b }) as (keyof CacheSettings)[]
  return names.every((name) => a[name] === b[name])
}

/** A word, or the number of a database for clients that know nothing else. */
export const CACHE_NAME = /^(?:[a-z][a-z0-9_-]{0,62}|\d|1[0-5])$/

/** The numbers of a blueprint's databases, as many as in Redis. */
export const DATABASES = Array.from({ length: 16 }, (_, at) => `${at}`)

/** Whether a cache such as `shop/3` is one of them. */
export function isDatabase(cache: string): boolean {
  return /\/\d+$/.test(cache)
}

/** The blueprint of a cache such as `shop/prices`. */
export function spaceOf(cache: string): string {
  return cache.slice(0, cache.indexOf('/'))
}
