import { ownValue } from '../../../base/own-value.ts'
import type { Commands } from '../command.ts'
import { keysIn } from '../command-keys.ts'
import { compileGlob } from '../glob.ts'
import { runSubcommand, type Subcommands } from '../parts.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { decodeUtf8 } from '../values.ts'
import { CONNECTIONS_MAX, policyOf, settingsOf } from './info.ts'

/** Commands that report on the server. */
export const SERVER_COMMANDS: Commands = {
  time: {
    arity: 1,
    isForScripts: true,
    isLocal: true,
    run: ({ reply, nowMs }) => {
      reply.array(2)
      reply.text(`${Math.floor(nowMs / 1_000)}`)
      reply.text(`${Math.floor((nowMs % 1_000) * 1_000)}`)
    },
  },
  config: { arity: -2, isLocal: true, run: config },
  command: { arity: -1, isLocal: true, run: command },
  memory: { arity: -2, keys: [2, 2, 1], run: (client) => runSubcommand(client, 'memory', MEMORY) },
  role: {
    arity: 1,
    isLocal: true,
    run: ({ reply }) => {
      reply.array(3)
      reply.text('master')
      reply.integer(0)
      reply.array(0)
    },
  },
  /**
   * Replies with the number of other replicas in the cache's write quorum. It never has to wait,
   * because a write is only acknowledged once the write quorum has it.
   */
  wait: {
    arity: 3,
    run: ({ reply, service, cache }) => {
      const { writeQuorum = 1 } = cache.settings
      reply.integer(service.places === undefined ? 0 : writeQuorum - 1)
    },
  },
}

const MEMORY: Subcommands = {
  usage: {
    arity: -3,
    usage: 'USAGE <key>',
    run: (client) => {
      const { engine } = client.cache
      const entry = engine.peek(client.arg(2))
      if (entry === 0) client.reply.null()
      else client.reply.integer(engine.sizeOf(entry))
    },
  },
}

/** Handles CONFIG. Clients read settings with GET when they connect, but cannot change them. */
function config(client: Client): undefined {
  const subcommand = decodeLatin1(client.arg(1)).toLowerCase()
  if (subcommand === 'get' || subcommand === 'help') return runSubcommand(client, 'config', CONFIG)
  const hint =
    'Settings are in the [caches] section of the blueprint and the [caching] section of aether.toml.'
  client.reply.error(`ERR unknown subcommand '${subcommand}'. ${hint}`)
}

const CONFIG: Subcommands = {
  get: { arity: -3, usage: 'GET <pattern> [<pattern> ...]', run: getConfig },
}

function getConfig(client: Client): undefined {
  const { reply, service } = client
  const patterns = client.args.slice(2, client.count).map(compileGlob)
  const cacheSettings = settingsOf(client)
  const cacheBytesMax = cacheSettings.bytesMax ?? Number.POSITIVE_INFINITY
  const settings = {
    ...FIXED_SETTINGS,
    appendonly: cacheSettings.engine === 'persistent' ? 'yes' : 'no',
    maxmemory: `${Math.min(service.caches.bytesMax, cacheBytesMax)}`,
    'maxmemory-policy': policyOf(cacheSettings),
  }
  const matching = Object.entries(settings).filter(([name]) =>
    patterns.some((matches) => matches(encoder.encode(name))),
  )
  reply.map(matching.length)
  for (const [name, value] of matching) {
    reply.text(name)
    reply.text(value)
  }
}

const FIXED_SETTINGS = {
  databases: '16',
  maxclients: `${CONNECTIONS_MAX}`,
  // Events for deleted, expired and evicted keys. Spring tries to enable them if they are off.
  'notify-keyspace-events': 'gxeE',
  save: '',
  timeout: '0',
}

function command(client: Client): undefined {
  if (client.count === 1) describeAll(client, commandNames(client))
  else runSubcommand(client, 'command', COMMAND)
}

const COMMAND: Subcommands = {
  count: {
    arity: 2,
    usage: 'COUNT',
    run: (client) => client.reply.integer(commandNames(client).length),
  },
  docs: { arity: -2, usage: 'DOCS (empty)', run: ({ reply }) => reply.map(0) },
  info: {
    arity: -2,
    usage: 'INFO [<command> ...]',
    run: (client) => {
      const names = client.args.slice(2, client.count).map((arg) => decodeUtf8(arg).toLowerCase())
      describeAll(client, names.length === 0 ? commandNames(client) : names)
    },
  },
  getkeys: { arity: -3, usage: 'GETKEYS <command> [<arg> ...]', run: replyKeys },
}

/** Returns the names of the commands that clients may use. */
function commandNames({ service }: Client): readonly string[] {
  return Object.entries(service.commands).flatMap(([name, spec]) => (spec.isPeerOnly ? [] : name))
}

function describeAll(client: Client, names: readonly string[]): undefined {
  client.reply.array(names.length)
  for (const name of names) describe(client, name)
}

/** Handles COMMAND GETKEYS: replies with the keys of the request given as arguments. */
function replyKeys(client: Client): undefined {
  const { reply, service } = client
  const request = client.args.slice(2, client.count)
  const spec = ownValue(service.commands, decodeLatin1(client.arg(2)).toLowerCase())
  if (spec === undefined) return reply.error('ERR Invalid command specified')
  const { arity } = spec
  const hasValidArity = arity > 0 ? request.length === arity : request.length >= -arity
  if (!hasValidArity) {
    return reply.error('ERR Invalid number of arguments specified for command')
  }
  const keys = keysIn(request, spec)
  reply.array(keys.length)
  for (const key of keys) reply.span(key)
}

function describe({ reply, service }: Client, name: string): undefined {
  const spec = ownValue(service.commands, name)
  if (spec === undefined) return reply.nullArray()
  const [first, last, step] = spec.keys ?? [0, 0, 0]
  reply.array(10)
  reply.text(name)
  reply.integer(spec.arity)
  reply.set(1)
  reply.status(spec.isWrite ? 'write' : 'readonly')
  for (const position of [first, last, step]) reply.integer(position)
  // The last four elements are empty: ACL categories, tips, key specifications and subcommands.
  reply.set(0)
  reply.array(0)
  reply.array(0)
  reply.array(0)
}

const encoder = new TextEncoder()
