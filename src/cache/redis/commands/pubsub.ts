import type { Commands } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { runSubcommand, type Subcommands } from '../parts.ts'
import { type ChannelKind, databaseOf } from '../server/channels.ts'
import type { Client } from '../server/client.ts'
import { copyOf, decodeUtf8 } from '../values.ts'

/**
 * Pub/sub commands. Messages reach only current subscribers, and SPUBLISH reaches only subscribers
 * that used SSUBSCRIBE.
 */
export const CHANNEL_COMMANDS: Commands = {
  subscribe: { arity: -2, isForAll: true, run: (client) => subscribe(client, 'subscribe') },
  psubscribe: { arity: -2, isForAll: true, run: (client) => subscribe(client, 'psubscribe') },
  ssubscribe: { arity: -2, isForAll: true, run: (client) => subscribe(client, 'ssubscribe') },
  unsubscribe: { arity: -1, isForAll: true, run: (client) => unsubscribe(client, 'unsubscribe') },
  punsubscribe: { arity: -1, isForAll: true, run: (client) => unsubscribe(client, 'punsubscribe') },
  sunsubscribe: { arity: -1, isForAll: true, run: (client) => unsubscribe(client, 'sunsubscribe') },
  publish: {
    arity: 3,
    isForAll: true,
    isForScripts: true,
    run: (client) => publish(client, 'publish'),
  },
  spublish: {
    arity: 3,
    isForAll: true,
    isForScripts: true,
    run: (client) => publish(client, 'spublish'),
  },
  pubsub: { arity: -2, isForAll: true, run: (client) => runSubcommand(client, 'pubsub', PUBSUB) },
}

/**
 * Publishes a message. A script or transaction may run on another node than the subscribers. The
 * message is then forwarded, and the reply is 0 because the number of receivers is unknown.
 */
function publish(client: Client, command: 'publish' | 'spublish'): undefined {
  const { service, space, reply } = client
  const { places, channels } = service
  const channel = decodeUtf8(client.arg(1))
  const channelCache = `${space}/${databaseOf(channel)}`
  if (places !== undefined && places.placeOf(channelCache) !== 'here') {
    places.publish(channelCache, command, channel, copyOf(client.arg(2)))
    return reply.integer(0)
  }
  const isSharded = command === 'spublish'
  reply.integer(channels.send(space, channel, client.arg(2), isSharded))
}

/** Returns the client's set of subscriptions that a subscribe or unsubscribe command changes. */
function subscriptionsFor(client: Client, command: string): Set<string> {
  if (command === 'psubscribe' || command === 'punsubscribe') return client.patterns
  if (command === 'ssubscribe' || command === 'sunsubscribe') return client.shardChannels
  return client.channels
}

function subscribe(client: Client, command: string): undefined {
  const subscriptions = subscriptionsFor(client, command)
  for (let at = 1; at < client.count; at++) {
    subscriptions.add(decodeUtf8(client.arg(at)))
    client.service.channels.update(client)
    replyConfirmation(client, command, decodeUtf8(client.arg(at)))
  }
}

function unsubscribe(client: Client, command: string): undefined {
  const subscriptions = subscriptionsFor(client, command)
  const requested: string[] = []
  for (let at = 1; at < client.count; at++) requested.push(decodeUtf8(client.arg(at)))
  const names = requested.length > 0 ? requested : [...subscriptions]
  if (names.length === 0) replyConfirmation(client, command, undefined)
  for (const name of names) {
    subscriptions.delete(name)
    replyConfirmation(client, command, name)
  }
  client.service.channels.update(client)
}

function replyConfirmation(client: Client, command: string, name: string | undefined): undefined {
  const { channels, patterns, shardChannels } = client
  client.reply.push(3)
  client.reply.text(command)
  if (name === undefined) client.reply.null()
  else client.reply.text(name)
  const isSharded = subscriptionsFor(client, command) === shardChannels
  client.reply.integer(isSharded ? shardChannels.size : channels.size + patterns.size)
}

const PUBSUB: Subcommands = {
  channels: {
    arity: -2,
    usage: 'CHANNELS [<pattern>]',
    run: (client) => listNames(client, 'channels'),
  },
  numsub: {
    arity: -2,
    usage: 'NUMSUB [<channel> ...]',
    run: (client) => listCounts(client, 'channels'),
  },
  numpat: {
    arity: 2,
    usage: 'NUMPAT',
    run: ({ reply, service, space }) => reply.integer(service.channels.patternCount(space)),
  },
  shardchannels: {
    arity: -2,
    usage: 'SHARDCHANNELS [<pattern>]',
    run: (client) => listNames(client, 'shardChannels'),
  },
  shardnumsub: {
    arity: -2,
    usage: 'SHARDNUMSUB [<channel> ...]',
    run: (client) => listCounts(client, 'shardChannels'),
  },
}

function listNames(client: Client, kind: ChannelKind): undefined {
  if (client.count > 3) return client.reply.error(SYNTAX)
  const pattern = client.count === 3 ? client.arg(2) : undefined
  const names = client.service.channels.names(client.space, pattern, kind)
  client.reply.array(names.length)
  for (const name of names) client.reply.text(name)
}

/** Replies with each channel's subscriber count, as a flat array even in RESP3. */
function listCounts(client: Client, kind: ChannelKind): undefined {
  const { reply, service, space } = client
  reply.array(2 * (client.count - 2))
  for (let at = 2; at < client.count; at++) {
    reply.span(client.arg(at))
    reply.integer(service.channels.countOf(space, decodeUtf8(client.arg(at)), kind))
  }
}
