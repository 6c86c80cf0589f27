import { DAY_MS } from '../../../base/duration.ts'
import type { Counts } from '../../engine.ts'
import { type CacheSettings, DATABASES } from '../../settings.ts'
import type { Commands } from '../command.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import type { ServerState } from '../server/server-state.ts'
import { decodeUtf8 } from '../values.ts'

/** INFO, which describes a blueprint's databases and clients on all nodes as one server. */
export const INFO_COMMANDS: Commands = {
  info: {
    arity: -1,
    isForScripts: true,
    isLocal: true,
    // Health checks request only `server`, and should not wait for another node.
    peerRequest: (client) => {
      const sections = requestedSections(client)
      const isServerOnly = sections.length === 1 && sections[0] === 'Server'
      return isServerOnly ? undefined : ['aether.status', client.space]
    },
    run: info,
  },
  'aether.status': {
    arity: 2,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      client.reply.text(JSON.stringify(collectStatus(client.service, decodeUtf8(client.arg(1)))))
    },
  },
}

/** Maximum number of connections per process, the same as in Redis. */
export const CONNECTIONS_MAX = 10_000

/** One process's share of the INFO data. */
type Status = {
  readonly connected: number
  readonly blocked: number
  readonly channels: number
  readonly patterns: number
  readonly connections: number
  readonly commands: number
  readonly memory: { readonly used: number; readonly peak: number; readonly max: number }
  /** The databases for which this process is the primary. */
  readonly databases: readonly Database[]
}

type Database = Counts & {
  readonly number: number
  readonly keys: number
  readonly expires: number
  readonly averageTtlMs: number
}

function collectStatus(service: ServerState<Client>, space: string): Status {
  const { caches, channels, counts, places } = service
  const clients = service.clientsOf(space)
  const databases = DATABASES.flatMap((number) => {
    const cache = caches.find(`${space}/${number}`)
    if (cache === undefined) return []
    const location = places?.placeOf(cache.name) ?? 'here'
    if (location !== 'here') return []
    const { count: expires, averageMs } = cache.engine.expiries
    const averageTtlMs = Math.max(0, Math.round(averageMs - caches.nowMs))
    const keys = cache.engine.count
    return { ...cache.engine.counts, number: Number(number), keys, expires, averageTtlMs }
  })
  return {
    connected: clients.filter(({ hops }) => hops === 0).length,
    blocked: clients.filter(({ unblock }) => unblock !== undefined).length,
    channels: channels.names(space, undefined, 'channels').length,
    patterns: channels.patternCount(space),
    ...counts,
    memory: { used: caches.sizeBytes, peak: caches.peakBytes, max: caches.bytesMax },
    databases,
  }
}

/** The statuses of all processes, beginning with this process. */
type Statuses = readonly [Status, ...Status[]]

type Fields = Readonly<Record<string, string | number | undefined>>

const SECTIONS: Readonly<Record<string, (client: Client, statuses: Statuses) => Fields>> = {
  Server: ({ service, nowMs }) => ({
    redis_version: service.redisVersion,
    redis_mode: 'standalone',
    // Redisson uses the OS name to decode binary numbers in messages that scripts publish.
    os: 'Linux',
    arch_bits: 64,
    process_id: service.process?.id,
    run_id: service.runId,
    tcp_port: service.process?.port,
    server_time_usec: `${nowMs}000`,
    uptime_in_seconds: Math.floor((nowMs - service.startMs) / 1_000),
    uptime_in_days: Math.floor((nowMs - service.startMs) / DAY_MS),
  }),
  Clients: (_, statuses) => ({
    connected_clients: sumOf(statuses, 'connected'),
    maxclients: CONNECTIONS_MAX,
    blocked_clients: sumOf(statuses, 'blocked'),
  }),
  Memory: (client, statuses) => {
    // Report the memory of a process that holds the blueprint's databases, or else of this process.
    const { memory } = statuses.find(({ databases }) => databases.length > 0) ?? statuses[0]
    const cacheBytesMax = settingsOf(client).bytesMax ?? memory.max
    return {
      ...sizeFields('used_memory', memory.used),
      ...sizeFields('used_memory_rss', client.service.process?.usage().rssBytes),
      ...sizeFields('used_memory_peak', memory.peak),
      ...sizeFields('maxmemory', Math.min(memory.max, cacheBytesMax)),
      maxmemory_policy: policyOf(settingsOf(client)),
    }
  },
  Persistence: (client) => ({
    loading: 0,
    rdb_bgsave_in_progress: 0,
    aof_enabled: settingsOf(client).engine === 'persistent' ? 1 : 0,
  }),
  Stats: (_, statuses) => {
    const databases = statuses.flatMap((status) => status.databases)
    return {
      total_connections_received: sumOf(statuses, 'connections'),
      total_commands_processed: sumOf(statuses, 'commands'),
      expired_keys: sumOf(databases, 'expirations'),
      evicted_keys: sumOf(databases, 'evictions'),
      keyspace_hits: sumOf(databases, 'hits'),
      keyspace_misses: sumOf(databases, 'misses'),
      pubsub_channels: sumOf(statuses, 'channels'),
      pubsub_patterns: sumOf(statuses, 'patterns'),
    }
  },
  // Replicas are not listed, because clients cannot connect to them or read from them.
  Replication: () => ({ role: 'master', connected_slaves: 0 }),
  CPU: ({ service }) => {
    const usage = service.process?.usage()
    return {
      used_cpu_sys: usage && (usage.systemMs / 1_000).toFixed(6),
      used_cpu_user: usage && (usage.userMs / 1_000).toFixed(6),
    }
  },
  Cluster: () => ({ cluster_enabled: 0 }),
  Keyspace: (_, statuses) => {
    const used = statuses.flatMap(({ databases }) => databases.filter(({ keys }) => keys > 0))
    const lines = used
      .sort((a, b) => a.number - b.number)
      .map((db) => [
        `db${db.number}`,
        `keys=${db.keys},expires=${db.expires},avg_ttl=${db.averageTtlMs}`,
      ])
    return Object.fromEntries(lines)
  },
}

/** Returns the names of the requested sections. */
function requestedSections({ args, count }: Client): readonly string[] {
  const requested = args.slice(1, count).map((arg) => decodeLatin1(arg).toLowerCase())
  const isAll = count === 1 || requested.some((name) => /^(all|everything|default)$/.test(name))
  return Object.keys(SECTIONS).filter((name) => isAll || requested.includes(name.toLowerCase()))
}

function info(client: Client): undefined {
  const others = (client.peerAnswers ?? []).map((text): Status => JSON.parse(text))
  const statuses: Statuses = [collectStatus(client.service, client.space), ...others]
  const texts = requestedSections(client).map((name) => {
    const fields = Object.entries(SECTIONS[name]?.(client, statuses) ?? {})
    const lines = fields.flatMap(([field, value]) =>
      value === undefined ? [] : `${field}:${value}`,
    )
    return [`# ${name}`, ...lines, ''].join('\r\n')
  })
  client.reply.text(texts.join('\r\n'))
}

function sumOf<Key extends string>(records: readonly Record<Key, number>[], key: Key): number {
  return records.reduce((sum, record) => sum + record[key], 0)
}

/** Returns two fields for a size: in bytes, and in Redis's human-readable form, such as `1.50M`. */
function sizeFields(name: string, bytes: number | undefined): Fields {
  if (bytes === undefined) return {}
  return { [name]: bytes, [`${name}_human`]: formatSize(bytes) }
}

function formatSize(bytes: number): string {
  if (bytes < 1_024) return `${bytes}B`
  if (bytes < 1_024 ** 2) return `${(bytes / 1_024).toFixed(2)}K`
  if (bytes < 1_024 ** 3) return `${(bytes / 1_024 ** 2).toFixed(2)}M`
  return `${(bytes / 1_024 ** 3).toFixed(2)}G`
}

/** Returns the settings of the selected database, even if another node is its primary. */
export function settingsOf({ service, space, database }: Client): CacheSettings {
  return service.caches.registry.settingsOf(`${space}/${database}`)
}

/** Returns the Redis name of the eviction policy. Job queues check it. */
export function policyOf({ eviction }: CacheSettings): string {
  return eviction === 'none' ? 'noeviction' : `allkeys-${eviction}`
}
