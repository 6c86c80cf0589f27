import type { Bounds } from './engine.ts'

/** The settings that a cache is opened with. */
export type CacheSettings = Bounds & {
  /**
   * TTL for entries that are written without a TTL. If absent, they stay until they are evicted.
   */
  readonly defaultTtlMs?: number | undefined
  /**
   * Storage engine. `persistent` entries survive a restart of all processes. Defaults to `memory`.
   */
  readonly engine?: 'memory' | 'persistent' | undefined
  /** Number of copies, including the primary. Defaults to 2, and is limited by the cluster size. */
  readonly replicas?: number | undefined
  /** Number of copies that must have a write before it is acknowledged. Defaults to 1. */
  readonly writeQuorum?: number | undefined
  /** Whether the keys are spread over partitions (`partitions.ts`). Never set for a database. */
  readonly partitioned?: boolean | undefined
}

/** A slice's use of a cache, with the settings that it requested. */
export type CacheUse = {
  /** `groupId:artifactId` */
  readonly slice: string
  /** Digest of the slice's jar. Another version of the slice may request different settings. */
  readonly digest: string
  readonly settings: CacheSettings
  /** Whether the slice has asked for `lru`, which `settings` also has by default. */
  readonly choosesLru?: true | undefined
}

/** Default settings for caches that are used without being opened, as Redis clients do. */
export const DEFAULT_SETTINGS: CacheSettings = { eviction: 'lru' }

/** The cache metadata that a replica needs besides the entries. */
export type CacheDescription = {
  readonly settings: CacheSettings
  readonly uses: readonly CacheUse[]
}

/**
 * Converts settings to the options that slices write, such as `{ eviction: 'lru', defaultTtl: '5m',
 * maxBytes: '64MB' }`.
 */
export function optionsOf(settings: Partial<CacheSettings>): object {
  const { defaultTtlMs, bytesMax, entriesMax, ...others } = settings
  return {
    ...others,
    ...(defaultTtlMs !== undefined && { defaultTtl: formatExactly(defaultTtlMs, TIMES) }),
    ...(bytesMax !== undefined && { maxBytes: formatExactly(bytesMax, SIZES) }),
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

/** Formats an amount in the largest unit that divides it. Returns the number if no unit does. */
function formatExactly(amount: number, units: Units): string | number {
  for (const [unit, size] of units) {
    if (amount % size === 0) return `${amount / size}${unit}`
  }
  return amount
}

export function areSameSettings(a: CacheSettings, b: CacheSettings): boolean {
  const names = Object.keys({ ...a, ...b }) as (keyof CacheSettings)[]
  return names.every((name) => a[name] === b[name])
}

/** A blueprint's database numbers. There are 16, as in Redis. */
export const DATABASES = Array.from({ length: 16 }, (_, at) => `${at}`)

/** Reports whether a cache is a numbered Redis database, such as `shop/3`. */
export function isDatabase(cache: string): boolean {
  return /\/\d+$/.test(cache)
}

/** Returns the blueprint part of a cache name: `shop` for `shop/prices`. */
export function spaceOf(cache: string): string {
  return cache.slice(0, cache.indexOf('/'))
}
