import * as z from 'zod'
import { parseBytes, parseDuration } from '../../base/quantity.ts'
import { quantity, readSettings } from '../../slice/index.ts'
import type { Fault } from './fault.ts'

/** The settings of a cache that a blueprint gives; the others are absent. */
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

/** By the name of a cache or the number of a database, and under `*` for all 16 databases. */
export type CacheConfigs = Readonly<Record<string, CacheConfig>>

/** Reads `[caches]` with its tables, such as `[caches.1]`. Without any there are no `caches`. */
export function readCaches(
  section: Readonly<Record<string, unknown>>,
  isRequired: boolean,
): { readonly caches?: CacheConfigs; readonly faults: readonly Fault[] } {
  const given = Object.entries(section).sort(([a], [b]) => (a < b ? -1 : 1))
  if (given.length === 0) return { faults: [] }
  const faults: Fault[] = isRequired ? [] : [{ path: ['caches'], detail: NOT_REQUIRED }]
  const common = Object.fromEntries(given.filter(([, value]) => !isTable(value)))
  const databases = configIn(common, ['caches'], {}, faults)
  const named = given.flatMap(([name, table]) => {
    if (!isTable(table)) return []
    const path = ['caches', name]
    if (!NAME.test(name)) faults.push({ path, detail: `"${name}" ${NAME_RULE}` })
    return [[name, configIn(table, path, /^\d/.test(name) ? databases : {}, faults)] as const]
  })
  return { caches: { '*': databases, ...Object.fromEntries(named) }, faults }
}

/** Adds to `faults` what is wrong with the table. What it leaves out is as in `inherited`. */
function configIn(
  table: unknown,
  path: readonly string[],
  inherited: CacheConfig,
  faults: Fault[],
): CacheConfig {
  // Within the tables around it, so that messages have the whole name of a key.
  const name = path.join('.')
  const read = readSettings(z.object({ [name]: Table }), { [name]: table })
  if (read.issues !== undefined) {
    for (const { path: inner = [], message } of read.issues) {
      faults.push({ path: [...path, ...inner.slice(1).map(String)], detail: message })
    }
    return {}
  }
  const { defaultTtl, maxBytes, maxEntries, ...same } = read.value[name] ?? {}
  const all = { ...same, defaultTtlMs: defaultTtl, bytesMax: maxBytes, entriesMax: maxEntries }
  const config: CacheConfig = Object.fromEntries(
    Object.entries(all).filter(([, value]) => value !== undefined),
  )
  if (config.partitioned && !/^[a-z]/.test(path[1] ?? '')) {
    faults.push({ path: [...path, 'partitioned'], detail: `${name}: ${DATABASES_ARE_WHOLE}` })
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

const DEFAULT_REPLICAS = 2
/** As many as the table of the caches has in a row. */
const COPIES_RULE = 'must be a whole number from 1 to 5'
const Copies = z.int(COPIES_RULE).min(1, COPIES_RULE).max(5, COPIES_RULE)
const ENTRIES_RULE = 'must be a whole number above 0'

const Table = z.strictObject({
  /** The number of nodes that store each entry, up to 5. The default is 2. */
  replicas: Copies.optional(),
  /** How many replicas must store a write before it is acknowledged. The default is 1. */
  writeQuorum: Copies.optional(),
  /** The expiry of entries that are written without one. */
  defaultTtl: z.optional(quantity(parseDuration, 'must be a duration such as "10m"', 1)),
  /** `lru`, the default; `lfu`; or `none`, which makes a full cache reject new data. */
  eviction: z.enum(['lru', 'lfu', 'none']).optional(),
  /** `memory`, the default, or `persistent`, which keeps the entries in files too. */
  engine: z.enum(['memory', 'persistent']).optional(),
  /** The maximum size of each cache. */
  maxBytes: z.optional(quantity(parseBytes, 'must be an amount of memory such as "64MB"')),
  /** Spreads the keys of a slice's cache over all nodes. */
  partitioned: z.boolean('must be true or false').optional(),
  /** The maximum number of entries in each cache. */
  maxEntries: z.int(ENTRIES_RULE).min(1, ENTRIES_RULE).optional(),
})

const NAME = /^(?:[a-z][a-z0-9_-]{0,62}|\d|1[0-5])$/
const NAME_RULE =
  'is not a database number from 0 to 15 or a cache name such as prices or page-parts'
const DATABASES_ARE_WHOLE =
  'numbered Redis databases cannot be partitioned; use a named cache such as [caches.prices]'
const NOT_REQUIRED = '[caches] needs requires = ["caching"] in [blueprint]'
