import { ownValue } from '../../../base/own-value.ts'
import type { Caches } from '../../caches.ts'
import { LimitError } from '../../undo-log.ts'
import type { Command, Commands } from '../command.ts'
import { BIT_COMMANDS } from '../commands/bit.ts'
import { BITFIELD_COMMANDS } from '../commands/bitfield.ts'
import { CLIENT_COMMANDS } from '../commands/client.ts'
import { CONNECTION_COMMANDS } from '../commands/connection.ts'
import { HASH_COMMANDS } from '../commands/hash.ts'
import { INFO_COMMANDS } from '../commands/info.ts'
import { KEY_COMMANDS } from '../commands/key.ts'
import { LCS_COMMANDS } from '../commands/lcs.ts'
import { LIST_COMMANDS } from '../commands/list.ts'
import { LOADING_COMMANDS } from '../commands/loading.ts'
import { OBJECT_COMMANDS } from '../commands/object.ts'
import { OPEN_COMMANDS } from '../commands/open.ts'
import { PEER_COMMANDS } from '../commands/peer.ts'
import { CHANNEL_COMMANDS } from '../commands/pubsub.ts'
import { SCRIPT_COMMANDS } from '../commands/script.ts'
import { SERVER_COMMANDS } from '../commands/server.ts'
import { SET_COMMANDS } from '../commands/set.ts'
import { SORT_COMMANDS } from '../commands/sort.ts'
import { STRING_COMMANDS } from '../commands/string.ts'
import { TRANSACTION_COMMANDS } from '../commands/transaction.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import { SORTED_SET_COMMANDS } from '../sorted-sets/index.ts'
import { STREAM_COMMANDS } from '../streams/index.ts'
import { decodeUtf8 } from '../values.ts'
import { Channels, databaseOf } from './channels.ts'
import { Client, type ClientOptions } from './client.ts'
import { Cursors } from './cursors.ts'
import { refusalWhileFull } from './full-cache.ts'
import type { Locations } from './locations.ts'
import { refusalOfPartitioning } from './partition-check.ts'
import { ScriptCache } from './script-cache.ts'
import type { ServerState } from './server-state.ts'
import type { ServiceOptions } from './service-options.ts'
import { Waiters } from './waiters.ts'

/** Serves Redis requests from this process's caches. */
export class Service implements ServerState<Client> {
  readonly caches: Caches
  readonly valueBytesMax: number
  readonly userOf: ServiceOptions['userOf']
  readonly random: () => number
  readonly scriptGuard: ServiceOptions['scriptGuard']
  readonly channels = new Channels()
  readonly waiters = new Waiters()
  readonly cursors = new Cursors()
  readonly commands = COMMANDS
  /** The locations of caches in the cluster. Undefined on a single node. */
  places: Locations | undefined
  /** The replication commands, which a process in a cluster has in addition to `commands`. */
  peerCommands: Commands = {}
  readonly scripts = new ScriptCache()
  /** The reported Redis version, from which clients infer the available features. */
  readonly redisVersion = '7.2.0'
  readonly #clients = new Set<Client>()
  readonly process: ServiceOptions['process']
  readonly startMs: number
  /** The `run_id` of INFO: 40 random hexadecimal digits. */
  readonly runId: string
  /** Totals for INFO, excluding the connections and commands of peer processes. */
  readonly counts = { connections: 0, commands: 0 }
  /** Random offset for client ids in a cluster, so that ids differ between nodes. */
  readonly #idBase: number
  #lastId = 0

  constructor({ caches, valueBytesMax, userOf, random, scriptGuard, process }: ServiceOptions) {
    this.process = process
    this.startMs = caches.nowMs
    const eightHexDigits = () => random().toString(16).padStart(8, '0')
    this.runId = Array.from({ length: 5 }, eightHexDigits).join('')
    // 20 random bits above a 32-bit counter keep every id a safe integer.
    this.#idBase = (random() % 2 ** 20) * 2 ** 32
    this.caches = caches
    this.valueBytesMax = valueBytesMax
    this.userOf = userOf
    this.random = random
    this.scriptGuard = scriptGuard
    caches.events = this.channels
  }

  addClient(options: Omit<ClientOptions, 'id' | 'service'>): Client {
    this.#lastId++
    const id = this.places === undefined ? this.#lastId : this.#idBase + this.#lastId
    const client = new Client({ ...options, id, service: this })
    if (!client.isPeer) this.counts.connections++
    this.#clients.add(client)
    return client
  }

  removeClient(client: Client): void {
    client.reset()
    this.#clients.delete(client)
  }

  /** Returns a blueprint's clients that are connected or forwarded to this process. */
  clientsOf(space: string): readonly Client[] {
    return [...this.#clients].filter((client) => client.space === space && !client.isPeer)
  }

  nameOf(command: Command | undefined): string | undefined {
    return command && NAMES.get(command)
  }

  /** Returns the request that other processes must serve before the client's request, if any. */
  peerRequestFor(client: Client): readonly string[] | undefined {
    if (client.isPeer || client.queue !== undefined) return undefined
    const command = findCommand(client)
    if (command?.peerRequest === undefined) return undefined
    if (checkBasicRules(client, command) !== undefined) return undefined
    return command.peerRequest(client)
  }

  /**
   * Returns the name of the cache that the client's request needs, or undefined if the request is
   * local or invalid. Pub/sub commands use their channel's database, not the selected database.
   */
  cacheFor(client: Client): string | undefined {
    const command = findCommand(client)
    if (command === undefined || command.isLocal) return undefined
    if (checkBasicRules(client, command) !== undefined) return undefined
    if (command === COMMANDS['aether.open']) return `${client.space}/${decodeUtf8(client.arg(1))}`
    // A transaction stays on the primary of its keys, which forwards any published messages.
    const isBound = client.queue !== undefined || client.watched.length > 0
    if (!command.isForAll || isBound) return `${client.space}/${client.database}`
    const channel = client.count > 1 ? decodeUtf8(client.arg(1)) : ''
    return `${client.space}/${databaseOf(channel)}`
  }

  /** Serves the client's current request. */
  serve(client: Client): void {
    client.blockedOn = undefined
    client.tokenCheck = undefined
    client.hasWritten = false
    const command = findCommand(client)
    const start = client.reply.size
    client.command = command
    client.subcommand = ''
    client.activeMs = this.caches.nowMs
    client.isForwarding = false
    if (!client.isPeer && !client.isAwoken) this.counts.commands++
    const error =
      command === undefined ? unknownCommandError(client) : checkRequest(client, command)
    if (error !== undefined) client.reject(error)
    else if (client.queue !== undefined && command?.isImmediate !== true) client.enqueue()
    else this.#runWithReplyLimit(client, command)
    const isPending = client.blockedOn !== undefined || client.tokenCheck !== undefined
    if (client.replyMode !== 'on' && !isPending) {
      // Subscription confirmations are push messages, and are sent even when replies are off.
      const isMessage = error === undefined && this.nameOf(command)?.endsWith('subscribe')
      client.endReply(isMessage ? client.reply.size : start)
    }
    this.waiters.serve()
  }

  /**
   * Serves a script's command. Scripts may call only commands that take keys or are marked
   * `isForScripts`.
   */
  serveInScript(client: Client): undefined {
    const command = findCommand(client)
    if (command === undefined) return client.reply.error(unknownCommandError(client))
    const error = checkBasicRules(client, command)
    if (error !== undefined) return client.reply.error(error)
    // Commands that are independent of the database, such as PUBLISH, count as writes here.
    const hasEffects = command.isWrite || command.isForAll
    if (client.mayOnlyRead && hasEffects) return client.reply.error(READ_ONLY)
    if (command.isWrite && !client.hasWritten) {
      const outOfMemory = refusalWhileFull(client, command)
      if (outOfMemory !== undefined) return client.reply.limitError(outOfMemory)
      client.hasWritten = true
    }
    const isAllowed = command.keys !== undefined || command.isForScripts === true
    if (isAllowed) runInScript(client, command)
    else client.reply.error('ERR This Redis command is not allowed from script')
  }

  /** Runs a request that was already validated when it was queued. */
  run(client: Client): void {
    this.#run(client, findCommand(client))
  }

  /** Starts recording the current command's changes and holding its messages, for `undo`. */
  beginUndoable(): void {
    if (this.caches.undo.isRecording) return
    this.caches.undo.begin()
    this.channels.hold()
  }

  /** Undoes everything that the current command has done since `beginUndoable`. */
  undo(): void {
    this.caches.undo.rollBack()
    this.channels.release('rolled-back')
  }

  #runWithReplyLimit(client: Client, command: Command | undefined): void {
    client.reply.begin()
    this.#run(client, command)
    client.reply.finish()
  }

  /** Runs a command. If it throws a `LimitError`, undoes its changes and replies with the error. */
  #run(client: Client, command: Command | undefined): void {
    const { reply } = client
    const start = reply.size
    client.isWriting = command?.isWrite === true
    try {
      command?.run(client)
    } catch (cause) {
      if (!(cause instanceof LimitError)) throw cause
      reply.size = start
      reply.error(cause.message)
      this.undo()
    }
    if (!this.caches.undo.isRecording) return
    this.caches.undo.commit()
    this.channels.release('committed')
  }
}

/** The bit that distinguishes a lowercase ASCII letter from its uppercase form. */
const LOWERCASE_BIT = 0x20
const LOWERCASE_A = 0x61

const COMMANDS: Commands = {
  ...STRING_COMMANDS,
  ...LCS_COMMANDS,
  ...BIT_COMMANDS,
  ...BITFIELD_COMMANDS,
  ...KEY_COMMANDS,
  ...OBJECT_COMMANDS,
  ...HASH_COMMANDS,
  ...LIST_COMMANDS,
  ...SET_COMMANDS,
  ...SORTED_SET_COMMANDS,
  ...SORT_COMMANDS,
  ...STREAM_COMMANDS,
  ...CONNECTION_COMMANDS,
  ...CLIENT_COMMANDS,
  ...INFO_COMMANDS,
  ...CHANNEL_COMMANDS,
  ...TRANSACTION_COMMANDS,
  ...SERVER_COMMANDS,
  ...SCRIPT_COMMANDS,
  ...PEER_COMMANDS,
  ...OPEN_COMMANDS,
  ...LOADING_COMMANDS,
}

/**
 * The commands with short names, by packed name. This lookup avoids allocating a string per
 * request.
 */
const BY_PACKED_NAME = new Map(
  Object.entries(COMMANDS).flatMap(([name, command]) => {
    const code = packName(new TextEncoder().encode(name), 0, name.length)
    return code === 0 ? [] : [[code, command] as const]
  }),
)
const BY_NAME = new Map(Object.entries(COMMANDS))
const NAMES = new Map([...BY_NAME].map(([name, command]) => [command, name]))

function runInScript(client: Client, command: Command): void {
  const { reply } = client
  reply.begin()
  client.isWriting = command.isWrite === true
  command.run(client)
  reply.finish()
}

function findCommand(client: Client): Command | undefined {
  const { bytes, start, end } = client.arg(0)
  const code = packName(bytes, start, end)
  if (code !== 0) return BY_PACKED_NAME.get(code)
  const name = decodeLatin1(client.arg(0)).toLowerCase()
  const command = BY_NAME.get(name) ?? ownValue(client.service.peerCommands, name)
  return command?.isPeerOnly && !client.isPeer ? undefined : command
}

/**
 * Packs a name of up to six letters into five bits per letter, ignoring case. Returns 0 for any
 * other name.
 */
function packName(bytes: Uint8Array, start: number, end: number): number {
  if (end - start > 6) return 0
  let code = 0
  for (let at = start; at < end; at++) {
    const lowercase = (bytes[at] as number) | LOWERCASE_BIT
    const letter = lowercase - LOWERCASE_A + 1
    if (letter < 1 || letter > 26) return 0
    code = (code << 5) | letter
  }
  return code
}

/** Runs all checks on a client's request, and returns the first error. */
function checkRequest(client: Client, command: Command): string | undefined {
  const error = checkBasicRules(client, command)
  if (error !== undefined) return error
  const partitionError = usesNamedCache(client, command) ? refusalOfPartitioning(client) : undefined
  return (
    partitionError ?? refusalWhileFull(client, command) ?? refusalInTransaction(client, command)
  )
}

/** Checks authentication, arity and subscriber mode, and returns the first error. */
function checkBasicRules(client: Client, command: Command): string | undefined {
  const isAuthenticated = client.user !== undefined || client.isPeer
  if (!isAuthenticated && command.isOpen !== true) return 'NOAUTH Authentication required.'
  const { arity } = command
  const hasValidArity = arity > 0 ? client.count === arity : client.count >= -arity
  if (!hasValidArity) {
    const name = decodeUtf8(client.arg(0)).toLowerCase()
    return `ERR wrong number of arguments for '${name}' command`
  }
  return client.isSubscribed ? refusalWhileSubscribed(client) : undefined
}

/** Reports whether the command uses a selected cache that has a name instead of a number. */
function usesNamedCache({ database }: Client, command: Command): boolean {
  // A name begins with a lowercase letter, and digits sort before `a`.
  const isNamed = database >= 'a'
  if (!isNamed) return false
  return !command.isLocal && !command.isForAll && command !== COMMANDS['aether.open']
}

/**
 * Returns an error for a queued SELECT of another node's database, since the commands after it
 * would write to a node from which no client reads.
 */
function refusalInTransaction(client: Client, command: Command): string | undefined {
  if (client.queue === undefined || command !== COMMANDS['select']) return undefined
  const database = decodeUtf8(client.arg(1))
  if (!client.canSelect(database) || client.cacheOf(database) !== undefined) return undefined
  return 'ERR this database is served by another node: run SELECT before MULTI'
}

/**
 * Returns an error for a command that a RESP2 subscriber may not send. Such a client cannot
 * distinguish replies from messages.
 */
function refusalWhileSubscribed(client: Client): string | undefined {
  const name = decodeLatin1(client.arg(0)).toLowerCase()
  if (client.reply.version === 3 || WHILE_SUBSCRIBED.has(name)) return undefined
  return `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`
}

const WHILE_SUBSCRIBED = new Set([
  'subscribe',
  'unsubscribe',
  'psubscribe',
  'punsubscribe',
  'ssubscribe',
  'sunsubscribe',
  'ping',
  'quit',
  'reset',
])

/** Returns the error for an unknown command. Some clients match this exact Redis text. */
function unknownCommandError(client: Client): string {
  let shownArgs = ''
  for (let at = 1; at < client.count && shownArgs.length < SHOWN_LENGTH_MAX; at++) {
    shownArgs += `'${decodeUtf8(client.arg(at)).slice(0, SHOWN_LENGTH_MAX - shownArgs.length)}' `
  }
  const name = decodeUtf8(client.arg(0)).slice(0, SHOWN_LENGTH_MAX)
  return `ERR unknown command '${name}', with args beginning with: ${shownArgs}`
}

const SHOWN_LENGTH_MAX = 128

const READ_ONLY = 'ERR Write commands are not allowed from read-only scripts.'
