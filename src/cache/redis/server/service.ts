import { ownValue } from '../../../base/own-value.ts'
import type { Caches } from '../../caches.ts'
import type { Script } from '../../lua/index.ts'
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
import { textOf } from '../protocol/number.ts'
import { SORTED_SET_COMMANDS } from '../sorted-sets/index.ts'
import { STREAM_COMMANDS } from '../streams/index.ts'
import { textIn } from '../values.ts'
import { Channels, databaseOf } from './channels.ts'
import { Client, type ClientOptions } from './client.ts'
import { Cursors } from './cursors.ts'
import { refusalWhileFull } from './full-cache.ts'
import type { Locations } from './locations.ts'
import { refusalOfPartitioning } from './partition-check.ts'
import type { ServerState } from './server-state.ts'
import type { ServiceOptions } from './service-options.ts'
import { Waiters } from './waiters.ts'

/** Answers the requests of Redis clients from the caches of this process. */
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
  /** Undefined on a single node. */
  places: Locations | undefined
  /** The commands that only other cache processes may send. */
  peerCommands: Commands = {}
  /** By their SHA-1. */
  readonly scripts = new Map<string, Script>()
  /**
   * The texts of those that clients have loaded, which all processes have: clients go on with the
   * digest when another one answers.
   */
  readonly loadedScripts = new Map<string, Uint8Array>()
  /** Clients take from it what they may use. */
  readonly redisVersion = '7.2.0'
  readonly #clients = new Set<Client>()
  readonly process: ServiceOptions['process']
  readonly startMs: number
  /** Forty random hexadecimal digits. */
  readonly runId: string
  /** Connections and commands of clients, without those of other processes. */
  readonly counts = { connections: 0, commands: 0 }
  /** In a cluster the ids of clients begin with it, so that each node has others. */
  readonly #idBase: number
  #ids = 0

  constructor({ caches, valueBytesMax, userOf, random, scriptGuard, process }: ServiceOptions) {
    this.process = process
    this.startMs = caches.nowMs
    this.runId = Array.from({ length: 5 }, () => random().toString(16).padStart(8, '0')).join('')
    this.#idBase = (random() % 2 ** 20) * 2 ** 32
    this.caches = caches
    this.valueBytesMax = valueBytesMax
    this.userOf = userOf
    this.random = random
    this.scriptGuard = scriptGuard
    caches.events = this.channels
  }

  welcome(options: Omit<ClientOptions, 'id' | 'service'>): Client {
    const id = ++this.#ids + (this.places === undefined ? 0 : this.#idBase)
    const client = new Client({ ...options, id, service: this })
    if (!client.isPeer) this.counts.connections++
    this.#clients.add(client)
    return client
  }

  leave(client: Client): void {
    client.reset()
    this.#clients.delete(client)
  }

  /** The clients of a blueprint that are connected or forwarded to this process. */
  clientsOf(space: string): readonly Client[] {
    return [...this.#clients].filter((client) => client.space === space && !client.isPeer)
  }

  nameOf(command: Command | undefined): string | undefined {
    return command && NAMES.get(command)
  }

  /** What the other processes have to be asked before the client's request can be answered. */
  peerRequestFor(client: Client): readonly string[] | undefined {
    const command = client.isPeer || client.queue !== undefined ? undefined : commandOf(client)
    if (command?.peerRequest === undefined || refusalOf(client, command)) return undefined
    return command.peerRequest(client)
  }

  /**
   * The cache without which the client's request cannot be answered; undefined when it is about
   * something else, or nonsense. Messages go through the first database, whichever is chosen.
   */
  cacheFor(client: Client): string | undefined {
    const command = commandOf(client)
    if (command === undefined || command.isLocal || refusalOf(client, command) !== undefined) {
      return undefined
    }
    if (command === COMMANDS['aether.open']) return `${client.space}/${textIn(client.arg(1))}`
    // A transaction stays where its keys are. From there its messages find their way.
    const isBound = client.queue !== undefined || client.watched.length > 0
    if (!command.isForAll || isBound) return `${client.space}/${client.database}`
    return `${client.space}/${databaseOf(client.count > 1 ? textIn(client.arg(1)) : '')}`
  }

  /** Answers the client's request. */
  serve(client: Client): void {
    client.blockedOn = undefined
    client.tokenCheck = undefined
    client.hasWritten = false
    const command = commandOf(client)
    const start = client.reply.size
    client.command = command
    client.subcommand = ''
    client.activeMs = this.caches.nowMs
    client.isForwarding = false
    if (!client.isPeer && !client.isAwoken) this.counts.commands++
    const fault =
      command === undefined
        ? unknown(client)
        : (refusalOf(client, command) ??
          (usesNamedCache(client, command) ? refusalOfPartitioning(client) : undefined) ??
          refusalWhileFull(client, command) ??
          refusalInTransaction(client, command))
    if (fault !== undefined) client.refuse(fault)
    else if (client.queue !== undefined && command?.isImmediate !== true) client.enqueue()
    else this.#answer(client, command)
    if (client.replyMode !== 'on' && (client.blockedOn ?? client.tokenCheck) === undefined) {
      // What confirms a subscription is a message, and comes even when replies are switched off.
      const isMessage = fault === undefined && this.nameOf(command)?.endsWith('subscribe')
      client.endReply(isMessage ? client.reply.size : start)
    }
    this.waiters.serve()
  }

  /**
   * Answers a command of a script, which has to be about keys, or is one of the others that scripts
   * use.
   */
  serveInScript(client: Client): undefined {
    const command = commandOf(client)
    const isPossible = command?.keys !== undefined || command?.isForScripts === true
    let fault = command === undefined ? unknown(client) : refusalOf(client, command)
    if (client.mayOnlyRead && (command?.isWrite || command?.isForAll)) fault ??= READ_ONLY
    if (fault !== undefined) return client.reply.error(fault)
    const isFirstWrite = command?.isWrite === true && !client.hasWritten
    const outOfMemory = isFirstWrite ? refusalWhileFull(client, command) : undefined
    if (outOfMemory !== undefined) return client.reply.limitError(outOfMemory)
    if (isFirstWrite) client.hasWritten = true
    if (isPossible) runInScript(client, command)
    else client.reply.error('ERR This Redis command is not allowed from script')
  }

  /** Answers a request that was checked when it was queued. */
  run(client: Client): void {
    this.#run(client, commandOf(client))
  }

  /** From here on the current command can be undone, with the messages that it causes. */
  beginUndoable(): void {
    if (this.caches.undo.isRecording) return
    this.caches.undo.begin()
    this.channels.hold()
  }

  /** Undoes all that the current command has done since `beginUndoable`. */
  undo(): void {
    this.caches.undo.rollBack()
    this.channels.release(true)
  }

  #answer(client: Client, command: Command | undefined): void {
    client.reply.begin()
    this.#run(client, command)
    client.reply.finish()
  }

  /** A command that runs into a limit changes nothing, and is answered with an error. */
  #run(client: Client, command: Command | undefined): void {
    const { reply } = client
    const start = reply.size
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
    this.channels.release(false)
  }
}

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

/** Short names are found by a number, without making a text of them. */
const BY_CODE = new Map(
  Object.entries(COMMANDS).flatMap(([name, command]) => {
    const code = codeOf(new TextEncoder().encode(name), 0, name.length)
    return code === 0 ? [] : [[code, command] as const]
  }),
)
const BY_NAME = new Map(Object.entries(COMMANDS))
const NAMES = new Map([...BY_NAME].map(([name, command]) => [command, name]))

function runInScript(client: Client, command: Command | undefined): void {
  const { reply } = client
  reply.begin()
  command?.run(client)
  reply.finish()
}

function commandOf(client: Client): Command | undefined {
  const { bytes, start, end } = client.arg(0)
  const code = codeOf(bytes, start, end)
  if (code !== 0) return BY_CODE.get(code)
  const name = textOf(client.arg(0)).toLowerCase()
  const command = BY_NAME.get(name) ?? ownValue(client.service.peerCommands, name)
  return command?.isPeerOnly && !client.isPeer ? undefined : command
}

/** Up to six letters, in five bits each; 0 for everything else. */
function codeOf(bytes: Uint8Array, start: number, end: number): number {
  if (end - start > 6) return 0
  let code = 0
  for (let at = start; at < end; at++) {
    const letter = ((bytes[at] as number) | 0x20) - 0x60
    if (letter < 1 || letter > 26) return 0
    code = (code << 5) | letter
  }
  return code
}

function refusalOf(client: Client, command: Command): string | undefined {
  const isAuthenticated = client.user !== undefined || client.isPeer
  if (!isAuthenticated && command.isOpen !== true) return 'NOAUTH Authentication required.'
  const { arity } = command
  if (arity > 0 ? client.count !== arity : client.count < -arity) {
    const name = textIn(client.arg(0)).toLowerCase()
    return `ERR wrong number of arguments for '${name}' command`
  }
  return client.isSubscribed ? refusalWhileSubscribed(client) : undefined
}

/** Databases have numbers, which sort before the letters of names. */
function usesNamedCache({ database }: Client, command: Command): boolean {
  return (
    database >= 'a' && !command.isLocal && !command.isForAll && command !== COMMANDS['aether.open']
  )
}

/** The following commands would write to a node from which nobody reads. */
function refusalInTransaction(client: Client, command: Command): string | undefined {
  if (client.queue === undefined || command !== COMMANDS['select']) return undefined
  const database = textIn(client.arg(1))
  if (!client.mayChoose(database) || client.cacheOf(database) !== undefined) return undefined
  return 'ERR this database is served by another node: run SELECT before MULTI'
}

/** In RESP2 a reply is indistinguishable from a message. */
function refusalWhileSubscribed(client: Client): string | undefined {
  const name = textOf(client.arg(0)).toLowerCase()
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

/** The text of Redis, which some clients match. */
function unknown(client: Client): string {
  let beginning = ''
  for (let at = 1; at < client.count && beginning.length < ARGS_SHOWN; at++) {
    beginning += `'${textIn(client.arg(at)).slice(0, ARGS_SHOWN - beginning.length)}' `
  }
  const name = textIn(client.arg(0)).slice(0, ARGS_SHOWN)
  return `ERR unknown command '${name}', with args beginning with: ${beginning}`
}

const ARGS_SHOWN = 128

const READ_ONLY = 'ERR Write commands are not allowed from read-only scripts.'
