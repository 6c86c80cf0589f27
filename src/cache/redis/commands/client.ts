import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { runSubcommand, type Subcommands } from '../parts.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { decodeUtf8 } from '../values.ts'

/** CLIENT, and the peer commands that let it cover the connections on all nodes. */
export const CLIENT_COMMANDS: Commands = {
  client: {
    arity: -2,
    isLocal: true,
    peerRequest,
    run: (client) => runSubcommand(client, 'client', SUBCOMMANDS),
  },
  /** Identifies the client whose requests this connection will forward. */
  'aether.client': {
    arity: 2,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const { ageMs, ...identity }: Identity = JSON.parse(decodeUtf8(client.arg(1)))
      Object.assign(client, identity, { connectedMs: client.nowMs - ageMs })
      client.reply.raw(OK)
    },
  },
  /** Lists a blueprint's client connections to this process. */
  'aether.clients': {
    arity: 2,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const clients = client.service.clientsOf(decodeUtf8(client.arg(1)))
      client.reply.text(JSON.stringify(clients.map(listingOf)))
    },
  },
  /**
   * Unblocks a client. The arguments are the blueprint, the client id, and `timeout` or `error`.
   */
  'aether.unblock': {
    arity: 4,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      const space = decodeUtf8(client.arg(1))
      const id = Number(decodeUtf8(client.arg(2)))
      const reason = decodeUtf8(client.arg(3))
      const wasBlocked = unblockLocally(client, space, id, reason)
      client.reply.text(`${wasBlocked}`)
    },
  },
}

const SUBCOMMANDS: Subcommands = {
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
      if (setName(client, decodeUtf8(client.arg(2)))) client.reply.raw(OK)
    },
  },
  setinfo: { arity: 4, usage: 'SETINFO LIB-NAME|LIB-VER <value>', run: setInfo },
  reply: { arity: 3, usage: 'REPLY ON|OFF|SKIP', run: setReplyMode },
  unblock: { arity: -3, usage: 'UNBLOCK <id> [TIMEOUT|ERROR]', run: unblock },
  'no-evict': { arity: 3, usage: 'NO-EVICT ON|OFF (has no effect)', run: acceptOnOrOff },
  'no-touch': { arity: 3, usage: 'NO-TOUCH ON|OFF (has no effect)', run: acceptOnOrOff },
}

function peerRequest(client: Client): readonly string[] | undefined {
  const subcommand = lowercaseArg(client, 1)
  if (subcommand === 'list') return ['aether.clients', client.space]
  if (subcommand !== 'unblock' || client.count <= 2) return undefined
  const target = parseUnblock(client)
  if (typeof target === 'string') return undefined
  return ['aether.unblock', client.space, `${target.id}`, target.reason]
}

function lowercaseArg(client: Client, index: number): string {
  return decodeLatin1(client.arg(index)).toLowerCase()
}

/** The client details that are sent to the node to which its requests are forwarded. */
type Identity = Pick<
  Client,
  'id' | 'address' | 'localAddress' | 'name' | 'library' | 'libraryVersion'
> & { readonly ageMs: number }

export function identityOf(client: Client): Identity {
  const { id, address, localAddress, name, library, libraryVersion } = client
  const ageMs = client.nowMs - client.connectedMs
  return { id, address, localAddress, name, library, libraryVersion, ageMs }
}

/** One process's view of a connection, with its line for CLIENT LIST. */
type Listing = Pick<Client, 'id' | 'hops' | 'isForwarding' | 'isSubscribed'> & {
  readonly line: string
}

/**
 * Describes a client with the fields of Redis 7.2, in the same order. Lettuce, Jedis and redis-py
 * each depend on some of them.
 */
function listingOf(client: Client): Listing {
  const { id, hops, isForwarding, isSubscribed, nowMs, queue, reply, subcommand } = client
  const command = client.service.nameOf(client.command) ?? 'NULL'
  const isNamed = !/^\d+$/.test(client.database)
  const fields = {
    id,
    addr: client.address,
    laddr: client.localAddress,
    // Node.js does not expose file descriptors. Redis reports -1 for a client without one.
    fd: -1,
    name: client.name,
    age: Math.floor((nowMs - client.connectedMs) / 1_000),
    idle: Math.floor((nowMs - client.activeMs) / 1_000),
    flags: flagsOf(client),
    // Clients expect a number here, which a named cache does not have.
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

/** Returns the `flags` field of CLIENT LIST, in which `N` means that no flag is set. */
function flagsOf(client: Client): string {
  let flags = ''
  if (client.isSubscribed) flags += 'P'
  if (client.queue !== undefined) flags += 'x'
  if (client.unblock !== undefined) flags += 'b'
  if (client.isTouched) flags += 'd'
  return flags === '' ? 'N' : flags
}

function list(client: Client): undefined {
  const isWanted = parseFilter(client)
  if (typeof isWanted === 'string') return client.reply.error(isWanted)
  const local = client.service.clientsOf(client.space).map(listingOf)
  const remote = (client.peerAnswers ?? []).flatMap((text): Listing[] => JSON.parse(text))
  // A forwarded client is listed by several processes. Use the listing of the process that served
  // its last request.
  const byId = new Map<number, Listing>()
  const sorted = [...local, ...remote].sort((a, b) => a.id - b.id || a.hops - b.hops)
  for (const listing of sorted) {
    const previousHop = byId.get(listing.id)
    if (previousHop === undefined || previousHop.isForwarding) byId.set(listing.id, listing)
  }
  const lines = [...byId.values()].filter(isWanted).map(({ line }) => `${line}\n`)
  client.reply.text(lines.join(''))
}

/** Parses the filter of CLIENT LIST. Returns a predicate or an error. */
function parseFilter(client: Client): ((listing: Listing) => boolean) | string {
  if (client.count === 2) return () => true
  const option = lowercaseArg(client, 2)
  if (option === 'id' && client.count > 3) {
    const ids = client.args.slice(3, client.count).map((arg) => Number(parseInteger(arg)))
    const areValid = ids.every((id) => id > 0)
    if (!areValid) return 'ERR Invalid client ID'
    return ({ id }) => ids.includes(id)
  }
  if (option !== 'type' || client.count !== 4) return SYNTAX
  const type = lowercaseArg(client, 3)
  if (!/^(normal|pubsub|master|replica|slave)$/.test(type)) {
    return `ERR Unknown client type '${decodeUtf8(client.arg(3))}'`
  }
  return ({ isSubscribed }) => type === (isSubscribed ? 'pubsub' : 'normal')
}

/** Characters that would break the line format of CLIENT LIST. */
const UNPRINTABLE = /[^!-~]/
const INVALID_CHARACTERS = 'cannot contain spaces, newlines or special characters.'

/** Sets the client's name. Replies with an error and returns false if the name is invalid. */
export function setName(client: Client, name: string): boolean {
  if (UNPRINTABLE.test(name)) {
    client.reply.error(`ERR Client names ${INVALID_CHARACTERS}`)
    return false
  }
  client.name = name
  return true
}

function setInfo(client: Client): undefined {
  const [option, value] = [lowercaseArg(client, 2), decodeUtf8(client.arg(3))]
  if (option !== 'lib-name' && option !== 'lib-ver') {
    return client.reply.error(`ERR Unrecognized option '${decodeUtf8(client.arg(2))}'`)
  }
  if (UNPRINTABLE.test(value)) return client.reply.error(`ERR ${option} ${INVALID_CHARACTERS}`)
  if (option === 'lib-name') client.library = value
  else client.libraryVersion = value
  client.reply.raw(OK)
}

function setReplyMode(client: Client): undefined {
  const mode = lowercaseArg(client, 2)
  if (mode !== 'on' && mode !== 'off' && mode !== 'skip') return client.reply.error(SYNTAX)
  if (!client.mayWait) return client.reply.error('ERR CLIENT REPLY is not allowed in a transaction')
  if (mode !== 'skip') client.replyMode = mode
  else if (client.replyMode !== 'off') client.replyMode = 'skip-next'
  client.reply.raw(OK)
}

function acceptOnOrOff(client: Client): undefined {
  if (/^(on|off)$/.test(lowercaseArg(client, 2))) client.reply.raw(OK)
  else client.reply.error(SYNTAX)
}

/** Parses the arguments of CLIENT UNBLOCK. Returns them or an error. */
function parseUnblock(client: Client): { readonly id: number; readonly reason: string } | string {
  if (client.count > 4) return SYNTAX
  const id = parseInteger(client.arg(2))
  if (id === undefined) return NO_INTEGER
  const reason = client.count === 4 ? lowercaseArg(client, 3) : 'timeout'
  if (reason === 'timeout' || reason === 'error') return { id: Number(id), reason }
  return 'ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR'
}

function unblock(client: Client): undefined {
  const target = parseUnblock(client)
  if (typeof target === 'string') return client.reply.error(target)
  const isUnblockedByPeer = client.peerAnswers?.includes('true')
  client.reply.zeroOrOne(
    isUnblockedByPeer || unblockLocally(client, client.space, target.id, target.reason),
  )
}

/** Unblocks a client in this process, and reports whether it was blocked here. */
function unblockLocally({ service }: Client, space: string, id: number, reason: string): boolean {
  const blocked = service
    .clientsOf(space)
    .find((other) => other.id === id && other.unblock !== undefined)
  if (blocked?.unblock === undefined) return false
  blocked.unblock(reason === 'error' ? 'UNBLOCKED client unblocked via CLIENT UNBLOCK' : undefined)
  return true
}
