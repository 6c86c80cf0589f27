import { parseJsonObject } from '../../../base/json.ts'
import { parseBytes, parseDuration } from '../../../base/quantity.ts'
import {
  CACHE_NAME,
  type CacheSettings,
  type CacheUse,
  describeSettings,
  isDatabase,
  PLAIN,
} from '../../settings.ts'
import type { Commands } from '../command.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { textIn } from '../values.ts'

/** For slices, which name their caches and say how they should be. */
export const OPEN_COMMANDS: Commands = {
  /**
   * `aether.open prices {"eviction":"lfu","defaultTtl":"5m"} com.acme:shop <digest>`, after which
   * `select prices` chooses it.
   */
  'aether.open': {
    arity: 5,
    run: (client) => {
      const [name, given, slice, digest] = [1, 2, 3, 4].map((at) => textIn(client.arg(at)))
      if (!CACHE_NAME.test(name ?? '')) {
        return client.reply.error('ERR invalid cache name: use a name such as prices or page-parts')
      }
      const wanted = settingsIn(given ?? '')
      if (typeof wanted === 'string') return client.reply.error(`ERR ${wanted}`)
      const cache = `${client.space}/${name}`
      if (wanted.partitioned && isDatabase(cache)) {
        return client.reply.error(
          'ERR numbered databases (0 to 15) cannot be partitioned; use a named cache',
        )
      }
      const use = { slice: slice ?? '', digest: digest ?? '', settings: { ...PLAIN, ...wanted } }
      const refusal =
        contradiction(client, cache, use.digest, wanted) ?? useCache(client, cache, use)
      if (refusal !== undefined) return client.reply.error(`ERR ${refusal}`)
      const { caches, places } = client.service
      caches.applySettings(caches.open(cache))
      // In a cluster the primary of each partition does that by itself.
      if (places === undefined) for (const part of caches.partsOf(cache)) caches.applySettings(part)
      return client.reply.ready(OK)
    },
  },
  /** What a cache was opened with, from another process. */
  'aether.opened': {
    arity: 3,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      client.service.caches.learn(textIn(client.arg(1)), JSON.parse(textIn(client.arg(2))))
      client.reply.ready(OK)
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

/** Why the settings cannot be given: the blueprint sets others. */
function contradiction(
  { service }: Client,
  cache: string,
  digest: string,
  wanted: Partial<CacheSettings>,
): string | undefined {
  const tables = service.caches.registry.declaredForJar(cache, digest)
  const names = Object.keys(wanted) as (keyof CacheSettings)[]
  const allows = (table: Partial<CacheSettings>) =>
    names.every((name) => (table[name] ?? wanted[name]) === wanted[name])
  if (tables.some(allows)) return undefined
  const [own, theirs] = [wanted, ...tables].map(describeSettings)
  return `the client opens the cache '${cache}' with the settings ${own}, but the [caches] section of its blueprint sets ${theirs}`
}

/** Records a use in all processes, or returns why it is rejected. */
function useCache({ service, nowMs }: Client, cache: string, use: CacheUse): string | undefined {
  const { caches, places } = service
  const opened = caches.registry.withUse(cache, use, nowMs)
  if (typeof opened !== 'object') return opened
  caches.learn(cache, opened)
  places?.broadcast('aether.opened', cache, JSON.stringify(opened))
  return undefined
}

/** A text says what is wrong with them. */
function settingsIn(text: string): Partial<CacheSettings> | string {
  const given = parseJsonObject(text)
  if (given === undefined)
    return `settings must be JSON, such as '{"defaultTtl":"5m"}', not ${text}`
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(SETTINGS, name))
  if (unknown !== undefined) {
    return `unknown cache setting '${unknown}'; valid settings: ${Object.keys(SETTINGS).join(', ')}`
  }
  const settings: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(given)) {
    const [target, read, expected] = SETTINGS[name] as Setting
    const taken = read(value)
    if (taken === undefined)
      return `the cache setting '${name}' must be ${expected}, not ${JSON.stringify(value)}`
    settings[target] = taken
  }
  const { replicas = 2, writeQuorum = 1 } = settings as Partial<CacheSettings>
  if (writeQuorum > replicas) {
    return `'writeQuorum' is ${writeQuorum}, but the cache has only ${replicas} replicas`
  }
  return settings
}

type Setting = readonly [name: string, read: (value: unknown) => unknown, expected: string]

const isText = (value: unknown): value is string => typeof value === 'string'
const isCount = (value: unknown, most: number) =>
  Number.isInteger(value) && (value as number) > 0 && (value as number) <= most ? value : undefined

const SETTINGS: Readonly<Record<string, Setting>> = {
  replicas: ['replicas', (value) => isCount(value, 5), 'a number from 1 to 5'],
  writeQuorum: ['writeQuorum', (value) => isCount(value, 5), 'a number from 1 to 5'],
  defaultTtl: [
    'defaultTtlMs',
    (value) => (isText(value) ? parseDuration(value) : isCount(value, 2 ** 45)),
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
    (value) => (isText(value) ? parseBytes(value) : isCount(value, 2 ** 45)),
    "a size such as '64MB', or a number of bytes",
  ],
  partitioned: [
    'partitioned',
    (value) => (typeof value === 'boolean' ? value : undefined),
    'true or false',
  ],
  maxEntries: ['entriesMax', (value) => isCount(value, 2 ** 31), 'a number of entries'],
}
