import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'

/** The summary of a cache that `aether cache` shows. */
export const CacheSummary = z.object({
  name: z.string(),
  entries: z.int(),
  sizeBytes: z.int(),
  hits: z.int(),
  misses: z.int(),
  evictions: z.int(),
  expirations: z.int(),
  /** How full a cache without eviction is. At 1, it refuses writes. */
  fillRatio: z.number(),
  /** The cache's settings, in the format that slices use. */
  settings: z.record(z.string(), z.unknown()),
})

/** Input that names a cache: `shop/prices`, or `prices` if only one blueprint has that cache. */
const CacheNameInput = z.strictObject({ name: z.string() })

export const listCaches = adminSpec({
  name: 'list',
  description: 'List all caches and their memory usage on this node',
  right: 'administer',
  readOnly: true,
  input: z.object({}),
  output: z.object({
    caches: z.array(CacheSummary),
    /** Nodes that did not respond, so their caches are missing. */
    silent: z.optional(z.array(z.string())),
    memory: z.object({ usedBytes: z.int(), bytesMax: z.int() }),
  }),
  aliases: [{ method: 'GET', path: '/caches' }],
})

export const listPersistentCaches = adminSpec({
  name: 'persistent',
  description: 'List the persistent caches',
  right: 'administer',
  readOnly: true,
  input: z.object({}),
  output: z.object({ items: z.array(z.string()) }),
})

export const backUpCaches = adminSpec({
  name: 'back-up',
  description:
    'Copy the persistent caches that this node leads for a backup, and list the failures',
  right: 'administer',
  audit: { action: 'backup', subject: 'persistent caches' },
  input: z.object({}),
  output: z.object({ items: z.array(z.string()) }),
})

export const getCache = adminSpec({
  name: 'stats',
  description: 'Show usage statistics for a cache',
  right: 'administer',
  readOnly: true,
  input: CacheNameInput,
  output: CacheSummary,
  aliases: [{ method: 'GET', path: '/caches/{name+}' }],
})

export const clearCache = adminSpec({
  name: 'clear',
  description: 'Remove all entries of a cache',
  right: 'administer',
  audit: { action: 'clear', subject: 'cache {name}' },
  input: CacheNameInput,
  output: z.object({ name: z.string(), cleared: z.int() }),
  aliases: [{ method: 'DELETE', path: '/caches/{name+}' }],
})

export const purgeCaches = adminSpec({
  name: 'purge',
  description: 'Delete all cache entries and cache options that a deleted blueprint left behind',
  right: 'administer',
  audit: { action: 'purge', subject: 'caches of {blueprint}' },
  input: z.strictObject({ blueprint: z.string() }),
  output: z.object({}),
})
