import { assert } from '../../../base/assert.ts'
import { CACHE_NAME } from '../../../base/cache-rules.ts'
import type { Entry, Span } from '../../engine.ts'
import type { NamedCache } from '../../named-cache.ts'
import { wholeCacheOf } from '../../partitions.ts'
import { DATABASES } from '../../settings.ts'
import { Collection } from '../collections/collection.ts'
import { WRONG_TYPE } from '../errors.ts'
import { QUEUED, type Reply } from '../protocol/reply.ts'
import { STRING } from '../values.ts'
import type { CommandSpec } from './command-spec.ts'
import type { ServerState } from './server-state.ts'
import type { User } from './user.ts'

/** A key that WATCH has registered for the next transaction. */
export type WatchedKey = {
  end(): void
  /** Reports whether the key existed at WATCH and has disappeared since. */
  hasDisappeared(): boolean
}

/** The condition that a blocked request waits for. */
export type BlockingRead = {
  /** The request is retried when one of these keys changes. */
  readonly keys: readonly Span[]
  /** Timeout, or 0 to wait forever. */
  readonly timeoutMs: number
  /**
   * Identity of the awaited data. If a retried request finds nothing, other requests with the same
   * value are not retried. Defaults to the whole request.
   */
  readonly waitKey?: string | undefined
  /** Writes the reply for a timeout. */
  readonly giveUp: () => undefined
}

export type ClientOptions = {
  readonly id: number
  readonly address: string
  /** The local address to which the client has connected. */
  readonly localAddress?: string
  /** Whether the client is another node's authenticated cache process. */
  readonly isPeer?: boolean
  readonly service: ServerState<Client>
  readonly reply: Reply
  /** The initial user, or undefined if the client must authenticate. */
  readonly user: User | undefined
  /** Sends the push messages that were written to `reply` outside a request. */
  readonly wake: () => void
  /** Returns the number of bytes that the connection has received. */
  readonly receivedBytes?: () => number
}

/** The state of a connected client, including its current request. */
export class Client {
  /** A forwarded client keeps its id, addresses and connection time on the target process. */
  id: number
  address: string
  localAddress: string
  connectedMs: number
  readonly service: ServerState<Client>
  reply: Reply
  /** The current request, beginning with the command name. Only the first `count` are valid. */
  args: readonly Span[] = []
  count = 0
  name = ''
  library = ''
  libraryVersion = ''
  user: User | undefined
  /** Whether the connection closes after the current reply. */
  isLeaving = false
  /** Whether the client is another cache process. */
  isPeer: boolean
  readonly receivedBytes: () => number
  /** Number of processes that have forwarded this client's requests. */
  hops = 0
  /** Whether the last request was forwarded to another process. */
  isForwarding = false
  /** The last command that this process served. */
  command: CommandSpec<Client> | undefined
  subcommand = ''
  /** Whether the running command writes. As in Redis, its lookups are neither hits nor misses. */
  isWriting = false
  activeMs: number
  /** The CLIENT REPLY mode. Each request advances `skip-next` to `skip`, and `skip` to `on`. */
  replyMode: 'on' | 'off' | 'skip' | 'skip-next' = 'on'
  /** The other processes' replies to the current command's `peerRequest`. */
  peerAnswers: readonly string[] | undefined
  /**
   * In a cluster, the caches to which the current request may have written. Stays empty unless the
   * request calls `cacheOf`.
   */
  readonly visited = new Set<NamedCache>()
  /** Requests queued since MULTI, or undefined outside a transaction. */
  queue: (readonly Span[])[] | undefined
  /** Memory used by `queue`. */
  queuedBytes = 0
  /** Whether a request was rejected since MULTI, which makes EXEC fail. */
  isTransactionAborted = false
  /** Whether a watched key has changed. */
  isTouched = false
  readonly watched: WatchedKey[] = []
  /** Set while the current request is blocked. */
  blockedOn: BlockingRead | undefined
  /** A pending token check. The current request is served again when it resolves. */
  tokenCheck: Promise<void> | undefined
  /** Whether the current request is a blocked request that is being retried. */
  isAwoken = false
  /** Unblocks the current request, which gets `error` if given, and otherwise its timeout reply. */
  unblock: ((error?: string) => void) | undefined
  /** Whether the current script has written. It may then continue to write to a full cache. */
  hasWritten = false
  /** Whether a read-only script is running. */
  mayOnlyRead = false
  /** Whether the current request may block. False in transactions and scripts. */
  mayWait = true
  readonly channels = new Set<string>()
  readonly patterns = new Set<string>()
  /** Channels of SSUBSCRIBE, which have a separate namespace. */
  readonly shardChannels = new Set<string>()
  readonly #options: ClientOptions
  #database = '0'
  #cache: NamedCache | undefined

  constructor(options: ClientOptions) {
    this.#options = options
    this.id = options.id
    this.isPeer = options.isPeer ?? false
    this.receivedBytes = options.receivedBytes ?? (() => 0)
    this.address = options.address
    this.localAddress = options.localAddress ?? ''
    this.connectedMs = options.service.caches.nowMs
    this.activeMs = this.connectedMs
    this.service = options.service
    this.reply = options.reply
    this.user = options.user
  }

  get nowMs(): number {
    return this.service.caches.nowMs
  }

  /** The blueprint whose caches the client uses. Empty before authentication. */
  get space(): string {
    return this.user?.space ?? ''
  }

  get database(): string {
    return this.#database
  }

  get isSubscribed(): boolean {
    return this.channels.size + this.patterns.size + this.shardChannels.size > 0
  }

  /** The cache of the selected database. */
  get cache(): NamedCache {
    this.#cache ??= this.service.caches.open(`${this.space}/${this.#database}`)
    return this.#cache
  }

  /**
   * Reports whether a database number or cache name can be selected. In a cluster any valid name is
   * accepted, since this process does not know the caches of other primaries.
   */
  canSelect(database: string): boolean {
    const { caches, places } = this.service
    const isNumeric = /^-?[\d.]+$/.test(database)
    if (isNumeric) return DATABASES.includes(database)
    if (places !== undefined) return CACHE_NAME.test(wholeCacheOf(database))
    const name = `${this.space}/${database}`
    return caches.find(name) !== undefined || caches.registry.has(name)
  }

  /** Returns a database's cache, or undefined if it is invalid or not served by this process. */
  cacheOf(database: string): NamedCache | undefined {
    const { caches, places } = this.service
    const name = `${this.space}/${database}`
    if (!this.canSelect(database)) return undefined
    if (places !== undefined && places.placeOf(name) !== 'here') return undefined
    const cache = caches.open(name)
    if (places !== undefined) this.visited.add(cache).add(this.cache)
    return cache
  }

  /**
   * Returns all existing numbered databases, or undefined if this process does not serve all of
   * them.
   */
  allDatabases(): readonly NamedCache[] | undefined {
    const { caches, places } = this.service
    if (places?.leadsDatabasesOf(this.space) === false) return undefined
    const existing = DATABASES.filter(
      (database) => caches.find(`${this.space}/${database}`) !== undefined,
    )
    const local = existing.flatMap((database) => this.cacheOf(database) ?? [])
    return local.length === existing.length ? local : undefined
  }

  select(database: string): void {
    this.#database = database
    this.#cache = undefined
  }

  /**
   * Switches the user, and keeps the selected database if possible. Redis does the same, and
   * clients rely on it when they authenticate again with renewed credentials.
   */
  setUser(user: User | undefined): void {
    this.user = user
    this.select(this.canSelect(this.#database) ? this.#database : '0')
  }

  arg(index: number): Span {
    const arg = this.args[index]
    assert(arg !== undefined, 'no such argument')
    return arg
  }

  /**
   * Returns the key's entry, or 0 if the key is missing. Replies with an error and returns
   * undefined if the entry is not of the given kind.
   */
  find(key: Span, kind = STRING, isRead = !this.isWriting): Entry | undefined {
    const { engine } = this.cache
    const entry = engine.find(key, isRead)
    if (entry === 0 || engine.kindOf(entry) === kind) return entry
    this.reply.error(WRONG_TYPE)
    return undefined
  }

  /** Returns the key's collection. Replies with an error and returns undefined for another kind. */
  collection(key: Span, kind: number): Collection | undefined {
    const entry = this.find(key, kind)
    return entry === undefined ? undefined : new Collection(this.cache, key, kind, this.nowMs)
  }

  /**
   * Returns the key's collection, after checking that there is room for `count` new items of
   * `sizeBytes` in total. Replies with an error and returns undefined if there is not, or if the
   * key holds another kind.
   */
  collectionForWrite(
    key: Span,
    kind: number,
    count = this.count,
    sizeBytes = this.requestBytes,
  ): Collection | undefined {
    const collection = this.collection(key, kind)
    if (collection === undefined) return undefined
    // Reserve double, since some collections store the same bytes again in an index.
    return this.hasRoomFor(key, 2 * count, 2 * sizeBytes) ? collection : undefined
  }

  /**
   * Reports whether `count` more items fit under a key. Replies with an error if they do not. If
   * they only probably fit, makes the request undoable.
   */
  hasRoomFor(key: Span, count: number, sizeBytes: number): boolean {
    const room = this.cache.engine.roomFor(key, count, sizeBytes)
    if (room === 'likely') this.service.beginUndoable()
    if (room !== 'none') return true
    this.reply.limitError(
      `OOM this would exceed the per-key memory limit of the cache '${this.cache.name}'`,
    )
    return false
  }

  /**
   * Reports whether a retried request should ignore this key because it holds another kind of
   * value. The request then keeps waiting instead of failing.
   */
  shouldSkipKey(key: Span, kind: number): boolean {
    if (!this.isAwoken) return false
    const { engine } = this.cache
    const entry = engine.peek(key)
    return entry !== 0 && engine.kindOf(entry) !== kind
  }

  get requestBytes(): number {
    let size = 0
    for (let at = 0; at < this.count; at++) size += this.arg(at).end - this.arg(at).start
    return size
  }

  /** Blocks the current request. Where blocking is not allowed, it times out immediately. */
  waitFor(blockedOn: BlockingRead): undefined {
    if (!this.mayWait) return blockedOn.giveUp()
    const giveUp = () => {
      this.blockedOn = undefined
      return blockedOn.giveUp()
    }
    this.blockedOn = { ...blockedOn, giveUp }
  }

  /** Returns a copy of an entry's value. */
  valueOf(entry: Entry): Uint8Array {
    const { engine } = this.cache
    const value = new Uint8Array(engine.valueSizeOf(entry))
    engine.copyValue(entry, value, 0)
    return value
  }

  /**
   * Stores a value. Replies with an error and returns false if it is too large, or there is no
   * room.
   */
  put(key: Span, value: Span, kind: number, expiryMs: number): boolean {
    if (this.cache.put(key, value, kind, expiryMs)) return true
    this.reply.limitError(
      `ERR the key or value is larger than the cache '${this.cache.name}' allows`,
    )
    return false
  }

  /** Queues the current request for EXEC, and replies QUEUED. */
  enqueue(): undefined {
    const size = this.requestBytes
    const cost = size + REQUEST_OVERHEAD_BYTES + this.count * ARGUMENT_OVERHEAD_BYTES
    if (this.queuedBytes + cost > QUEUED_BYTES_MAX) {
      return this.reject(`ERR a transaction must not exceed ${QUEUED_BYTES_MAX / 1_024 ** 2} MB`)
    }
    this.queuedBytes += cost
    const bytes = new Uint8Array(size)
    let end = 0
    const copy = (arg: Span): Span => {
      const start = end
      bytes.set(arg.bytes.subarray(arg.start, arg.end), start)
      end += arg.end - arg.start
      return { bytes, start, end }
    }
    this.queue?.push(this.args.slice(0, this.count).map(copy))
    this.reply.raw(QUEUED)
  }

  /** Rejects the current request with an error, and makes an open transaction fail. */
  reject(error: string): undefined {
    this.isTransactionAborted = this.queue !== undefined
    this.reply.error(error)
  }

  /** Runs a script's command, and writes its result to `reply` instead of to the client. */
  serveInScript(args: readonly Span[], reply: Reply): void {
    const clientReply = this.reply
    this.args = args
    this.count = args.length
    this.reply = reply
    const mayWait = this.mayWait
    this.mayWait = false
    try {
      this.service.serveInScript(this)
    } finally {
      this.mayWait = mayWait
      this.reply = clientReply
    }
  }

  /**
   * Finishes the reply that begins at `start`, and drops it if CLIENT REPLY has disabled replies.
   */
  endReply(start: number): void {
    if (this.replyMode === 'on') return
    this.reply.size = start
    if (this.replyMode === 'skip') this.replyMode = 'on'
    else if (this.replyMode === 'skip-next') this.replyMode = 'skip'
  }

  /** Replies with an error to a request that has not reached its command. */
  fail(error: string): void {
    const start = this.reply.size
    this.reply.error(error)
    this.endReply(start)
  }

  leaveTransaction(): void {
    this.queue = undefined
    this.queuedBytes = 0
    this.isTransactionAborted = false
    this.unwatch()
  }

  touched(): void {
    this.isTouched = true
  }

  unwatch(): void {
    for (const key of this.watched.splice(0)) key.end()
    this.isTouched = false
  }

  /** Sends a pub/sub message to the client. */
  deliver(head: readonly string[], message: Span): void {
    this.reply.push(head.length + 1)
    for (const part of head) this.reply.text(part)
    this.reply.span(message)
    this.#options.wake()
  }

  /** Restores the state of a new connection. */
  reset(): void {
    this.leaveTransaction()
    this.channels.clear()
    this.patterns.clear()
    this.shardChannels.clear()
    this.service.channels.delete(this)
    this.name = ''
    this.replyMode = 'on'
    this.reply.version = 2
    this.select('0')
    this.setUser(this.#options.user)
  }
}

/**
 * Memory limit of a queued transaction, enough for a few hundred thousand small requests. It is
 * this high because redis-py wraps every pipeline in a transaction.
 */
const QUEUED_BYTES_MAX = 128 * 1_024 ** 2
/** V8's memory overhead per queued request, and per argument. */
const REQUEST_OVERHEAD_BYTES = 256
const ARGUMENT_OVERHEAD_BYTES = 56
