import * as z from 'zod'
import { CACHE_NAME, DEFAULT_REPLICAS, REPLICAS_MAX } from '../../base/cache-rules.ts'
import { parseBytes, parseDuration } from '../../base/quantity.ts'
import { quantity, readSettings } from '../../slice/index.ts'
import type { Fault } from './fault.ts'

/** The cache settings that a blueprint specifies. Unspecified settings are absent. */
export type CacheConfig = {
  readonly replicas?: number
  readonly writeQuorum?: number
  readonly defaultTtlMs?: number
  readonly eviction?: 'lru' | 'lfu' | 'none'
  readonly engine?: 'memory' | 'persistent'
  readonly bytesMax?: number
  readonly entriesMax?: number
  readonly partitioned?: boolean
}

/** Settings by cache name or database number. The key `*` applies to all 16 databases. */
export type CacheConfigs = Readonly<Record<string, CacheConfig>>

/**
 * Parses `[caches]` and its subtables, such as `[caches.1]`. Omits `caches` if the section is
 * empty.
 */
export function readCaches(
  section: Readonly<Record<string, unknown>>,
  requiresCaching: boolean,
): { readonly caches?: CacheConfigs; readonly faults: readonly Fault[] } {
  const entries = Object.entries(section).sort(([a], [b]) => (a < b ? -1 : 1))
  if (entries.length === 0) return { faults: [] }
  const faults: Fault[] = requiresCaching ? [] : [{ path: ['caches'], detail: NOT_REQUIRED }]
  const common = Object.fromEntries(entries.filter(([, value]) => !isTable(value)))
  const databases = readCacheTable(common, ['caches'], {}, faults)
  const named = entries.flatMap(([name, table]) => {
    if (!isTable(table)) return []
    const path = ['caches', name]
    if (!CACHE_NAME.test(name)) faults.push({ path, detail: `"${name}" ${NAME_RULE}` })
    const isDatabase = /^\d/.test(name)
    const config = readCacheTable(table, path, isDatabase ? databases : {}, faults)
    return [[name, config] as const]
  })
  return { caches: { '*': databases, ...Object.fromEntries(named) }, faults }
}

/**
 * Parses one cache table and appends its errors to `faults`. `inherited` supplies omitted settings
 * for the quorum check.
 */
function readCacheTable(
  table: unknown,
  path: readonly string[],
  inherited: CacheConfig,
  faults: Fault[],
): CacheConfig {
  // Nest the table under its path, so that error messages show each key's full name.
  const name = path.join('.')
  const parsed = readSettings(z.object({ [name]: Table }), { [name]: table })
  if (parsed.issues !== undefined) {
    for (const issue of parsed.issues) {
      const [, ...pathInTable] = issue.path ?? []
      faults.push({ path: [...path, ...pathInTable.map(String)], detail: issue.message })
    }
    return {}
  }
  const { defaultTtl, maxBytes, maxEntries, ...otherSettings } = parsed.value[name] ?? {}
  const withUnset = {
    ...otherSettings,
    defaultTtlMs: defaultTtl,
    bytesMax: maxBytes,
    entriesMax: maxEntries,
  }
  const config: CacheConfig = Object.fromEntries(
    Object.entries(withUnset).filter(([, value]) => value !== undefined),
  )
  const [, cacheName = ''] = path
  const isNamedCache = /^[a-z]/.test(cacheName)
  if (config.partitioned && !isNamedCache) {
    faults.push({
      path: [...path, 'partitioned'],
      detail: `${name}: ${DATABASE_NOT_PARTITIONABLE}`,
    })
  }
  const { replicas = DEFAULT_REPLICAS, writeQuorum = 1 } = { ...inherited, ...config }
  if (writeQuorum > replicas) {
    const detail = `${name}: write_quorum is ${writeQuorum}, but there are only ${replicas} replicas`
    faults.push({ path, detail })
  }
  return config
}

function isTable(value: unknown): boolean {
  return typeof value === 'object' && !Array.isArray(value) && !(value instanceof Date)
}

const REPLICAS_RULE = `must be a whole number from 1 to ${REPLICAS_MAX}`
const ReplicaCount = z.int(REPLICAS_RULE).min(1, REPLICAS_RULE).max(REPLICAS_MAX, REPLICAS_RULE)
const ENTRIES_RULE = 'must be a whole number above 0'

const Table = z.strictObject({
  /** The number of nodes that store each entry, up to 5. The default is 2. */
  replicas: ReplicaCount.optional(),
  /** How many replicas must store a write before it is acknowledged. The default is 1. */
  writeQuorum: ReplicaCount.optional(),
  /** The time to live of entries that are written without an expiry. */
  defaultTtl: z.optional(quantity(parseDuration, 'must be a duration such as "10m"', 1)),
  /**
   * The eviction policy: `lru`, `lfu`, or `none`, which makes a full cache reject new data. The
   * default is `none` for a persistent cache, and otherwise `lru`.
   */
  eviction: z.enum(['lru', 'lfu', 'none']).optional(),
  /**
   * The storage engine: `memory`, the default, or `persistent`, which also stores the entries in
   * files.
   */
  engine: z.enum(['memory', 'persistent']).optional(),
  /** The maximum size of each cache. */
  maxBytes: z.optional(quantity(parseBytes, 'must be an amount of memory such as "64MB"')),
  /** Spreads the keys of a slice's cache over all nodes. */
  partitioned: z.boolean('must be true or false').optional(),
  /** The maximum number of entries in each cache. */
  maxEntries: z.int(ENTRIES_RULE).min(1, ENTRIES_RULE).optional(),
})

const NAME_RULE =
  'is not a database number from 0 to 15 or a cache name such as prices or page-parts'
const DATABASE_NOT_PARTITIONABLE =
  'numbered Redis databases cannot be partitioned; use a named cache such as [caches.prices]'
const NOT_REQUIRED = '[caches] needs requires = ["caching"] in [blueprint]'
