import { CACHE_NAME, REPLICAS_MAX, unreachableQuorum } from '../../../base/cache-rules.ts'
import { parseJsonObject } from '../../../base/json.ts'
import { parseBytes, parseDuration } from '../../../base/quantity.ts'
import {
  type CacheSettings,
  type CacheUse,
  DEFAULT_SETTINGS,
  describeSettings,
  isDatabase,
} from '../../settings.ts'
import type { Commands } from '../command.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { decodeUtf8 } from '../values.ts'

/** Commands with which slices open named caches, set their options and read their statistics. */
export const OPEN_COMMANDS: Commands = {
  /**
   * Opens a cache: `aether.open prices {"eviction":"lfu","defaultTtl":"5m"} com.acme:shop
   * <digest>`. Afterwards `select prices` selects it.
   */
  'aether.open': {
    arity: 5,
    run: (client) => {
      const name = decodeUtf8(client.arg(1))
      if (!CACHE_NAME.test(name)) {
        return client.reply.error('ERR invalid cache name: use a name such as prices or page-parts')
      }
      const requested = parseSettings(decodeUtf8(client.arg(2)))
      if (typeof requested === 'string') return client.reply.error(`ERR ${requested}`)
      const cache = `${client.space}/${name}`
      if (requested.partitioned && isDatabase(cache)) {
        return client.reply.error(
          'ERR numbered databases (0 to 15) cannot be partitioned; use a named cache',
        )
      }
      const use: CacheUse = {
        slice: decodeUtf8(client.arg(3)),
        digest: decodeUtf8(client.arg(4)),
        settings: { ...DEFAULT_SETTINGS, ...requested },
        choosesLru: requested.eviction === 'lru' || undefined,
      }
      const conflict = conflictWithBlueprint(client, cache, use.digest, requested)
      if (conflict !== undefined) return client.reply.error(`ERR ${conflict}`)
      const error = recordUse(client, cache, use)
      if (error !== undefined) return client.reply.error(`ERR ${error}`)
      const { caches, places } = client.service
      caches.applySettings(caches.open(cache))
      // In a cluster, each partition's primary applies the settings itself.
      if (places === undefined) {
        for (const partition of caches.partsOf(cache)) caches.applySettings(partition)
      }
      return client.reply.raw(OK)
    },
  },
  /** Receives the settings with which a cache was opened on another process. */
  'aether.opened': {
    arity: 3,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      client.service.caches.learn(decodeUtf8(client.arg(1)), JSON.parse(decodeUtf8(client.arg(2))))
      client.reply.raw(OK)
    },
  },
  'aether.stats': {
    arity: 1,
    run: ({ reply, cache: { engine } }) => {
      const { count, sizeBytes, counts } = engine
      reply.text(JSON.stringify({ entries: count, sizeBytes, ...counts }))
    },
  },
}

/**
 * Returns an error if the requested settings conflict with the blueprint's `[caches]` section. If
 * the jar `digest` is in two revisions of the blueprint, agreeing with either is enough.
 */
function conflictWithBlueprint(
  { service }: Client,
  cache: string,
  digest: string,
  requested: Partial<CacheSettings>,
): string | undefined {
  const tables = service.caches.registry.declaredForJar(cache, digest)
  const names = Object.keys(requested) as (keyof CacheSettings)[]
  const allows = (table: Partial<CacheSettings>) =>
    names.every((name) => table[name] === undefined || table[name] === requested[name])
  if (tables.some(allows)) return undefined
  const [clientSettings, blueprintSettings] = [requested, ...tables].map(describeSettings)
  return `the client opens the cache '${cache}' with the settings ${clientSettings}, but the [caches] section of its blueprint sets ${blueprintSettings}`
}

/**
 * Records in all processes that a slice uses the cache. Returns an error if the use is rejected.
 */
function recordUse({ service, nowMs }: Client, cache: string, use: CacheUse): string | undefined {
  const { caches, places } = service
  const opened = caches.registry.withUse(cache, use, nowMs)
  if (typeof opened === 'string') return opened
  // The use is already recorded.
  if (opened === undefined) return undefined
  // Only a new use is refused, so that running instances can still read after nodes were removed.
  const problem = places && unreachableQuorum(use.settings.writeQuorum ?? 1, places.nodeCount)
  if (problem !== undefined) return problem
  caches.learn(cache, opened)
  places?.broadcast('aether.opened', cache, JSON.stringify(opened))
  return undefined
}

/** Parses and validates cache settings given as JSON. Returns the settings or an error. */
function parseSettings(text: string): Partial<CacheSettings> | string {
  const json = parseJsonObject(text)
  if (json === undefined) {
    return `settings must be JSON, such as '{"defaultTtl":"5m"}', not ${text}`
  }
  const unknownName = Object.keys(json).find((name) => !Object.hasOwn(SETTINGS, name))
  if (unknownName !== undefined) {
    return `unknown cache setting '${unknownName}'; valid settings: ${Object.keys(SETTINGS).join(', ')}`
  }
  const settings: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(json)) {
    const [field, parse, expected] = SETTINGS[name] as Setting
    const parsed = parse(value)
    if (parsed === undefined) {
      return `the cache setting '${name}' must be ${expected}, not ${JSON.stringify(value)}`
    }
    settings[field] = parsed
  }
  const { replicas = 2, writeQuorum = 1 } = settings as Partial<CacheSettings>
  if (writeQuorum > replicas) {
    return `'writeQuorum' is ${writeQuorum}, but the cache has only ${replicas} replicas`
  }
  return settings
}

/** A setting's field in `CacheSettings`, its parser, and a description of its valid values. */
type Setting = readonly [field: string, parse: (value: unknown) => unknown, expected: string]

const isText = (value: unknown): value is string => typeof value === 'string'
/** Returns `value` if it is an integer from 1 to `max`, and otherwise undefined. */
function parseCount(value: unknown, max: number): number | undefined {
  if (typeof value !== 'number' || !Number.isInteger(value)) return undefined
  return value > 0 && value <= max ? value : undefined
}

/**
 * Largest duration in milliseconds or size in bytes that may be given as a number: over a thousand
 * years, or 32 TB.
 */
const AMOUNT_MAX = 2 ** 45
const ENTRIES_MAX = 2 ** 31

const SETTINGS: Readonly<Record<string, Setting>> = {
  replicas: [
    'replicas',
    (value) => parseCount(value, REPLICAS_MAX),
    `a number from 1 to ${REPLICAS_MAX}`,
  ],
  writeQuorum: [
    'writeQuorum',
    (value) => parseCount(value, REPLICAS_MAX),
    `a number from 1 to ${REPLICAS_MAX}`,
  ],
  defaultTtl: [
    'defaultTtlMs',
    (value) => (isText(value) ? parseDuration(value) : parseCount(value, AMOUNT_MAX)),
    "a duration such as '5m', or a number of milliseconds",
  ],
  eviction: [
    'eviction',
    (value) => (value === 'lru' || value === 'lfu' || value === 'none' ? value : undefined),
    "'lru', 'lfu' or 'none'",
  ],
  engine: [
    'engine',
    (value) => (value === 'memory' || value === 'persistent' ? value : undefined),
    "'memory' or 'persistent'",
  ],
  maxBytes: [
    'bytesMax',
    (value) => (isText(value) ? parseBytes(value) : parseCount(value, AMOUNT_MAX)),
    "a size such as '64MB', or a number of bytes",
  ],
  partitioned: [
    'partitioned',
    (value) => (typeof value === 'boolean' ? value : undefined),
    'true or false',
  ],
  maxEntries: ['entriesMax', (value) => parseCount(value, ENTRIES_MAX), 'a number of entries'],
}
