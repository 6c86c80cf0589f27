import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { answerPart, type Parts } from '../parts.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { textIn } from '../values.ts'

/** What clients say and ask about their connections, on whichever node those are. */
export const CLIENT_COMMANDS: Commands = {
  client: {
    arity: -2,
    isLocal: true,
    peerRequest,
    run: (client) => answerPart(client, 'client', PARTS),
  },
  /** Identifies the client whose requests this connection will forward. */
  'aether.client': {
    arity: 2,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const { ageMs, ...identity }: Identity = JSON.parse(textIn(client.arg(1)))
      Object.assign(client, identity, { connectedMs: client.nowMs - ageMs })
      client.reply.ready(OK)
    },
  },
  /** The connections of a blueprint's clients to this process. */
  'aether.clients': {
    arity: 2,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const clients = client.service.clientsOf(textIn(client.arg(1)))
      client.reply.text(JSON.stringify(clients.map(listingOf)))
    },
  },
  /** A blueprint, the id of its client, and how that is answered. */
  'aether.unblock': {
    arity: 4,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const [space = '', id, how = ''] = [1, 2, 3].map((at) => textIn(client.arg(at)))
      client.reply.text(`${unblockHere(client, space, Number(id), how)}`)
    },
  },
}

const PARTS: Parts = {
  id: { arity: 2, usage: 'ID', run: ({ reply, id }) => reply.integer(id) },
  info: {
    arity: 2,
    usage: 'INFO',
    run: (client) => client.reply.text(`${listingOf(client).line}\n`),
  },
  list: { arity: -2, usage: 'LIST [TYPE NORMAL|PUBSUB | ID <id> ...]', run: list },
  getname: {
    arity: 2,
    usage: 'GETNAME',
    run: ({ reply, name }) => (name === '' ? reply.null() : reply.text(name)),
  },
  setname: {
    arity: 3,
    usage: 'SETNAME <name>',
    run: (client) => {
      if (setName(client, textIn(client.arg(2)))) client.reply.ready(OK)
    },
  },
  setinfo: { arity: 4, usage: 'SETINFO LIB-NAME|LIB-VER <value>', run: setInfo },
  reply: { arity: 3, usage: 'REPLY ON|OFF|SKIP', run: setReplyMode },
  unblock: { arity: -3, usage: 'UNBLOCK <id> [TIMEOUT|ERROR]', run: unblock },
  'no-evict': { arity: 3, usage: 'NO-EVICT ON|OFF (has no effect)', run: acceptSwitch },
  'no-touch': { arity: 3, usage: 'NO-TOUCH ON|OFF (has no effect)', run: acceptSwitch },
}

function peerRequest(client: Client): readonly string[] | undefined {
  const part = wordAt(client, 1)
  if (part === 'list') return ['aether.clients', client.space]
  const given = part === 'unblock' && client.count > 2 ? unblocking(client) : undefined
  if (typeof given !== 'object') return undefined
  return ['aether.unblock', client.space, `${given.id}`, given.how]
}

function wordAt(client: Client, place: number): string {
  return textOf(client.arg(place)).toLowerCase()
}

/** What a client is known by on the node to which its requests are passed on. */
type Identity = Pick<
  Client,
  'id' | 'address' | 'localAddress' | 'name' | 'library' | 'libraryVersion'
> & { readonly ageMs: number }

export function identityOf(client: Client): Identity {
  const { id, address, localAddress, name, library, libraryVersion } = client
  const ageMs = client.nowMs - client.connectedMs
  return { id, address, localAddress, name, library, libraryVersion, ageMs }
}

/** A connection as one process knows it. */
type Listing = Pick<Client, 'id' | 'hops' | 'isForwarding' | 'isSubscribed'> & {
  readonly line: string
}

/** With the fields of Redis 7.2 in their order: Lettuce, Jedis and redis-py each need some. */
function listingOf(client: Client): Listing {
  const { id, hops, isForwarding, isSubscribed, nowMs, queue, reply, subcommand } = client
  const flags = [isSubscribed && 'P', queue && 'x', client.unblock && 'b', client.isTouched && 'd']
  const command = client.service.nameOf(client.command) ?? 'NULL'
  const isNamed = !/^\d+$/.test(client.database)
  const fields = {
    id,
    addr: client.address,
    laddr: client.localAddress,
    // As Redis says it of a client without a file descriptor. Node keeps them to itself.
    fd: -1,
    name: client.name,
    age: Math.floor((nowMs - client.connectedMs) / 1_000),
    idle: Math.floor((nowMs - client.activeMs) / 1_000),
    flags: flags.filter(Boolean).join('') || 'N',
    // Clients read a number here. A cache with a name has none.
    db: isNamed ? -1 : client.database,
    sub: client.channels.size,
    psub: client.patterns.size,
    ssub: client.shardChannels.size,
    multi: queue?.length ?? -1,
    qbuf: 0,
    'qbuf-free': 0,
    'argv-mem': 0,
    'multi-mem': client.queuedBytes,
    rbs: reply.bytes.length,
    rbp: reply.bytes.length,
    obl: reply.size,
    oll: 0,
    omem: 0,
    'tot-mem': reply.bytes.length + client.queuedBytes,
    events: 'r',
    cmd: subcommand === '' ? command : `${command}|${subcommand}`,
    user: client.space,
    redir: -1,
    resp: reply.version,
    'lib-name': client.library,
    'lib-ver': client.libraryVersion,
    ...(isNamed && { 'named-db': client.database }),
  }
  const line = Object.entries(fields)
    .map(([field, value]) => `${field}=${value}`)
    .join(' ')
  return { id, hops, isForwarding, isSubscribed, line }
}

function list(client: Client): undefined {
  const isWanted = filterOf(client)
  if (typeof isWanted === 'string') return client.reply.error(isWanted)
  const here = client.service.clientsOf(client.space).map(listingOf)
  const elsewhere = (client.peerAnswers ?? []).flatMap((text): Listing[] => JSON.parse(text))
  // Of the processes through which its requests go, the one that has answered the last knows best.
  const byId = new Map<number, Listing>()
  for (const listing of [...here, ...elsewhere].sort((a, b) => a.id - b.id || a.hops - b.hops)) {
    if (byId.get(listing.id)?.isForwarding !== false) byId.set(listing.id, listing)
  }
  const lines = [...byId.values()].filter(isWanted).map(({ line }) => `${line}\n`)
  client.reply.text(lines.join(''))
}

/** A text says what is wrong with the arguments. */
function filterOf(client: Client): ((listing: Listing) => boolean) | string {
  if (client.count === 2) return () => true
  const option = wordAt(client, 2)
  if (option === 'id' && client.count > 3) {
    const ids = client.args.slice(3, client.count).map((arg) => Number(integerIn(arg)))
    return ids.every((id) => id > 0) ? ({ id }) => ids.includes(id) : 'ERR Invalid client ID'
  }
  if (option !== 'type' || client.count !== 4) return SYNTAX
  const type = wordAt(client, 3)
  if (!/^(normal|pubsub|master|replica|slave)$/.test(type)) {
    return `ERR Unknown client type '${textIn(client.arg(3))}'`
  }
  return ({ isSubscribed }) => type === (isSubscribed ? 'pubsub' : 'normal')
}

/** What would break the lines of CLIENT LIST. */
const UNPRINTABLE = /[^!-~]/
const NO_SPECIAL = 'cannot contain spaces, newlines or special characters.'

/** False, and answered, when it cannot be a name. */
export function setName(client: Client, name: string): boolean {
  const isPossible = !UNPRINTABLE.test(name)
  if (isPossible) client.name = name
  else client.reply.error(`ERR Client names ${NO_SPECIAL}`)
  return isPossible
}

function setInfo(client: Client): undefined {
  const [option, value] = [wordAt(client, 2), textIn(client.arg(3))]
  if (option !== 'lib-name' && option !== 'lib-ver') {
    return client.reply.error(`ERR Unrecognized option '${textIn(client.arg(2))}'`)
  }
  if (UNPRINTABLE.test(value)) return client.reply.error(`ERR ${option} ${NO_SPECIAL}`)
  client[option === 'lib-name' ? 'library' : 'libraryVersion'] = value
  client.reply.ready(OK)
}

function setReplyMode(client: Client): undefined {
  const mode = wordAt(client, 2)
  if (mode !== 'on' && mode !== 'off' && mode !== 'skip') return client.reply.error(SYNTAX)
  if (!client.mayWait) return client.reply.error('ERR CLIENT REPLY is not allowed in a transaction')
  if (mode !== 'skip') client.replyMode = mode
  else if (client.replyMode !== 'off') client.replyMode = 'skip-next'
  client.reply.ready(OK)
}

function acceptSwitch(client: Client): undefined {
  if (/^(on|off)$/.test(wordAt(client, 2))) client.reply.ready(OK)
  else client.reply.error(SYNTAX)
}

/** The arguments of CLIENT UNBLOCK. A text says what is wrong with them. */
function unblocking(client: Client): { readonly id: number; readonly how: string } | string {
  if (client.count > 4) return SYNTAX
  const id = integerIn(client.arg(2))
  if (id === undefined) return NO_INTEGER
  const how = client.count === 4 ? wordAt(client, 3) : 'timeout'
  if (how === 'timeout' || how === 'error') return { id: Number(id), how }
  return 'ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR'
}

function unblock(client: Client): undefined {
  const given = unblocking(client)
  if (typeof given === 'string') return client.reply.error(given)
  const isDone = client.peerAnswers?.includes('true')
  client.reply.isTrue(isDone || unblockHere(client, client.space, given.id, given.how))
}

/** Whether the client with this id was waiting in this process. */
function unblockHere({ service }: Client, space: string, id: number, how: string): boolean {
  const other = service.clientsOf(space).find((it) => it.id === id && it.unblock !== undefined)
  other?.unblock?.(how === 'error' ? 'UNBLOCKED client unblocked via CLIENT UNBLOCK' : undefined)
  return other !== undefined
}
