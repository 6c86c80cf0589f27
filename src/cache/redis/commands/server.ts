import { ownValue } from '../../../base/own-value.ts'
import type { Commands } from '../command.ts'
import { keysIn } from '../command-keys.ts'
import { globOf } from '../glob.ts'
import { answerPart, type Parts } from '../parts.ts'
import { textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { textIn } from '../values.ts'
import { CONNECTIONS_MAX, policyOf, settingsOf } from './info.ts'

/** What clients and people ask about the server. */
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
  memory: { arity: -2, keys: [2, 2, 1], run: (client) => answerPart(client, 'memory', MEMORY) },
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
   * How many replicas have all that this client has written: a write is answered when as many have
   * it as its cache asks for.
   */
  wait: {
    arity: 3,
    run: ({ reply, service, cache }) => {
      const { writeQuorum = 1 } = cache.settings
      reply.integer(service.places === undefined ? 0 : writeQuorum - 1)
    },
  },
}

const MEMORY: Parts = {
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

/** Settings that clients read when they connect. They are read-only. */
function config(client: Client): undefined {
  const part = textOf(client.arg(1)).toLowerCase()
  if (part === 'get' || part === 'help') return answerPart(client, 'config', CONFIG)
  const where =
    'Settings are in the [caches] section of the blueprint and the [caching] section of aether.toml.'
  client.reply.error(`ERR unknown subcommand '${part}'. ${where}`)
}

const CONFIG: Parts = { get: { arity: -3, usage: 'GET <pattern> [<pattern> ...]', run: getConfig } }

function getConfig(client: Client): undefined {
  const { reply, service } = client
  const patterns = Array.from({ length: client.count - 2 }, (_, at) => globOf(client.arg(at + 2)))
  const own = settingsOf(client)
  const settings = {
    ...SETTINGS,
    appendonly: own.engine === 'persistent' ? 'yes' : 'no',
    maxmemory: `${Math.min(service.caches.bytesMax, own.bytesMax ?? Number.POSITIVE_INFINITY)}`,
    'maxmemory-policy': policyOf(own),
  }
  const found = Object.entries(settings).filter(([name]) =>
    patterns.some((matches) => matches(encoder.encode(name))),
  )
  reply.map(found.length)
  for (const [name, value] of found) {
    reply.text(name)
    reply.text(value)
  }
}

const SETTINGS = {
  databases: '16',
  maxclients: `${CONNECTIONS_MAX}`,
  // Events of keys that were deleted, have expired or were evicted. Spring asks for them, unless
  // they are on.
  'notify-keyspace-events': 'gxeE',
  save: '',
  timeout: '0',
}

function command(client: Client): undefined {
  if (client.count === 1) describeAll(client, namesOf(client))
  else answerPart(client, 'command', COMMAND)
}

const COMMAND: Parts = {
  count: {
    arity: 2,
    usage: 'COUNT',
    run: (client) => client.reply.integer(namesOf(client).length),
  },
  docs: { arity: -2, usage: 'DOCS (empty)', run: ({ reply }) => reply.map(0) },
  info: {
    arity: -2,
    usage: 'INFO [<command> ...]',
    run: (client) => {
      const given = client.args.slice(2, client.count).map((arg) => textIn(arg).toLowerCase())
      describeAll(client, given.length === 0 ? namesOf(client) : given)
    },
  },
  getkeys: { arity: -3, usage: 'GETKEYS <command> [<arg> ...]', run: replyKeys },
}

/** The names of the commands that clients may use. */
function namesOf({ service }: Client): readonly string[] {
  return Object.entries(service.commands).flatMap(([name, it]) => (it.isPeerOnly ? [] : name))
}

function describeAll(client: Client, names: readonly string[]): undefined {
  client.reply.array(names.length)
  for (const name of names) describe(client, name)
}

/** Replies with the keys of the request that follows as arguments. */
function replyKeys(client: Client): undefined {
  const { reply, service } = client
  const request = client.args.slice(2, client.count)
  const found = ownValue(service.commands, textOf(client.arg(2)).toLowerCase())
  if (found === undefined) return reply.error('ERR Invalid command specified')
  const { arity } = found
  if (arity > 0 ? request.length !== arity : request.length < -arity) {
    return reply.error('ERR Invalid number of arguments specified for command')
  }
  const keys = keysIn(request, found)
  reply.array(keys.length)
  for (const key of keys) reply.span(key)
}

function describe({ reply, service }: Client, name: string): undefined {
  const found = ownValue(service.commands, name)
  if (found === undefined) return reply.nullArray()
  const [first, last, step] = found.keys ?? [0, 0, 0]
  reply.array(10)
  reply.text(name)
  reply.integer(found.arity)
  reply.set(1)
  reply.status(found.isWrite ? 'write' : 'readonly')
  for (const place of [first, last, step]) reply.integer(place)
  // Categories of ACL, tips, where else keys are, and parts.
  reply.set(0)
  for (let left = 3; left > 0; left--) reply.array(0)
}

const encoder = new TextEncoder()
