import { assert } from '../../../base/assert.ts'
import type { Entry, Span } from '../../engine.ts'
import type { NamedCache } from '../../named-cache.ts'
import { wholeCacheOf } from '../../partitions.ts'
import { CACHE_NAME, DATABASES } from '../../settings.ts'
import { Collection } from '../collections/collection.ts'
import { WRONG_TYPE } from '../errors.ts'
import { QUEUED, type Reply } from '../protocol/reply.ts'
import { STRING } from '../values.ts'
import type { CommandSpec } from './command-spec.ts'
import type { ServerState } from './server-state.ts'
import type { User } from './user.ts'

/** A key of which the next transaction depends. */
export type WatchedKey = {
  end(): void
  /** Whether it was there, and is not any more. */
  hasGone(): boolean
}

/** What a request waits for. */
export type BlockingRead = {
  /** The request is retried when one of these keys changes. */
  readonly keys: readonly Span[]
  /** 0: for ever. */
  readonly timeoutMs: number
  /**
   * Equal for requests of which none finds something when one has not; the whole request if absent.
   */
  readonly about?: string | undefined
  /** Answers when the time is up. */
  readonly giveUp: () => undefined
}

export type ClientOptions = {
  readonly id: number
  readonly address: string
  /** At which it has reached this process. */
  readonly localAddress?: string
  /** It is the process of another node, and has proved that. */
  readonly isPeer?: boolean
  readonly service: ServerState<Client>
  readonly reply: Reply
  /** Undefined until it has authenticated itself. */
  readonly user: User | undefined
  /** Sends what was written to `reply` without a request. */
  readonly wake: () => void
}

/** A connected client, with the request that it makes now. */
export class Client {
  /** Where its requests are passed on to, it has the same id, address and time of connecting. */
  id: number
  address: string
  localAddress: string
  connectedMs: number
  readonly service: ServerState<Client>
  reply: Reply
  /** The first `count` are of the request; the first of all is the name of the command. */
  args: readonly Span[] = []
  count = 0
  name = ''
  library = ''
  libraryVersion = ''
  user: User | undefined
  isLeaving = false
  /** The client is another cache process. */
  isPeer: boolean
  /** Through how many processes its requests have come. */
  hops = 0
  /** The last request was forwarded to another process. */
  isForwarding = false
  /** The last command that was answered here, and when. */
  command: CommandSpec<Client> | undefined
  subcommand = ''
  activeMs: number
  /** As CLIENT REPLY sets it. `skip-next` becomes `skip`, and then `on`, with each request. */
  replyMode: 'on' | 'off' | 'skip' | 'skip-next' = 'on'
  /** To the `peerRequest` of the current command. */
  peerAnswers: readonly string[] | undefined
  /** The caches besides the chosen one that the current request may have written to. */
  readonly visited = new Set<NamedCache>()
  /** Requests since MULTI. */
  queue: (readonly Span[])[] | undefined
  /** The memory that they take. */
  queuedBytes = 0
  /** One of them was refused. */
  isQueueSpoilt = false
  /** A watched key has changed. */
  isTouched = false
  readonly watched: WatchedKey[] = []
  /** The current request is not answered until this comes true. */
  blockedOn: BlockingRead | undefined
  /** The current request is served again when the node has answered about its token. */
  tokenCheck: Promise<void> | undefined
  /** The current request is tried again, since one of its keys has changed. */
  isAwoken = false
  /** Ends the waiting of the current request, which is answered with the error if there is one. */
  unblock: ((error?: string) => void) | undefined
  /** A script has changed something for the current request, and may finish its work. */
  hasWritten = false
  /** Within a script that has promised it. */
  mayOnlyRead = false
  /** Not in transactions and scripts. */
  mayWait = true
  readonly channels = new Set<string>()
  readonly patterns = new Set<string>()
  /** Channels of SSUBSCRIBE, which are others even with the same name. */
  readonly shardChannels = new Set<string>()
  readonly #options: ClientOptions
  #database = '0'
  #cache: NamedCache | undefined

  constructor(options: ClientOptions) {
    this.#options = options
    this.id = options.id
    this.isPeer = options.isPeer ?? false
    this.address = options.address
    this.localAddress = options.localAddress ?? ''
    this.connectedMs = this.activeMs = options.service.caches.nowMs
    this.service = options.service
    this.reply = options.reply
    this.user = options.user
  }

  get nowMs(): number {
    return this.service.caches.nowMs
  }

  get space(): string {
    return this.user?.space ?? ''
  }

  get database(): string {
    return this.#database
  }

  get isSubscribed(): boolean {
    return this.channels.size + this.patterns.size + this.shardChannels.size > 0
  }

  /** The chosen database. */
  get cache(): NamedCache {
    this.#cache ??= this.service.caches.open(`${this.space}/${this.#database}`)
    return this.#cache
  }

  /**
   * Whether there is a database of this number, or may be a cache of this name: this process has
   * not heard of those that others lead.
   */
  mayChoose(database: string): boolean {
    const { caches, places } = this.service
    if (/^-?[\d.]+$/.test(database)) return DATABASES.includes(database)
    if (places !== undefined) return CACHE_NAME.test(wholeCacheOf(database))
    const name = `${this.space}/${database}`
    return caches.find(name) !== undefined || caches.registry.has(name)
  }

  /** Another database; undefined when this process cannot answer for it. */
  cacheOf(database: string): NamedCache | undefined {
    const { caches, places } = this.service
    const name = `${this.space}/${database}`
    if (!this.mayChoose(database) || (places?.placeOf(name) ?? 'here') !== 'here') return undefined
    const cache = caches.open(name)
    if (places !== undefined) this.visited.add(cache).add(this.cache)
    return cache
  }

  /** The databases that were used; undefined when this process cannot answer for all. */
  allDatabases(): readonly NamedCache[] | undefined {
    const { caches, places } = this.service
    if (places?.leadsDatabasesOf(this.space) === false) return undefined
    const used = DATABASES.filter((it) => caches.find(`${this.space}/${it}`) !== undefined)
    const all = used.flatMap((it) => this.cacheOf(it) ?? [])
    return all.length === used.length ? all : undefined
  }

  select(database: string): void {
    this.#database = database
    this.#cache = undefined
  }

  /**
   * The client stays in its database, as in Redis: clients authenticate again when their
   * credentials are renewed.
   */
  become(user: User | undefined): void {
    this.user = user
    this.select(this.mayChoose(this.#database) ? this.#database : '0')
  }

  arg(place: number): Span {
    const arg = this.args[place]
    assert(arg !== undefined, 'no such argument')
    return arg
  }

  /**
   * The entry of that kind under a key; 0 without one. Undefined, and answered, when it is of
   * another kind.
   */
  find(key: Span, kind = STRING): Entry | undefined {
    const { engine } = this.cache
    const entry = engine.find(key)
    if (entry === 0 || engine.kindOf(entry) === kind) return entry
    this.reply.error(WRONG_TYPE)
    return undefined
  }

  /** The items under a key. Undefined, and answered, when there is something else. */
  collection(key: Span, kind: number): Collection | undefined {
    const entry = this.find(key, kind)
    return entry === undefined ? undefined : new Collection(this.cache, key, kind, this.nowMs)
  }

  /**
   * The same, for items that are added from `sizeBytes` in so many arguments. Undefined, and
   * answered, when there is no room for them either.
   */
  growing(
    key: Span,
    kind: number,
    count = this.count,
    sizeBytes = this.requestBytes,
  ): Collection | undefined {
    const collection = this.collection(key, kind)
    if (collection === undefined) return undefined
    // Some collections have an index too, which holds the same bytes again.
    return this.hasRoomFor(key, 2 * count, 2 * sizeBytes) ? collection : undefined
  }

  /**
   * Whether a key may have so many items more. False, and answered, when there is no room for them.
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
   * Whether a request that waits goes on waiting for this key, since it has something of another
   * kind now.
   */
  isPassedOver(key: Span, kind: number): boolean {
    const { engine } = this.cache
    const entry = this.isAwoken ? engine.peek(key) : 0
    return entry !== 0 && engine.kindOf(entry) !== kind
  }

  get requestBytes(): number {
    let size = 0
    for (let at = 0; at < this.count; at++) size += this.arg(at).end - this.arg(at).start
    return size
  }

  /** Leaves the request unanswered until then. It is answered at once where nothing can wait. */
  waitFor(blockedOn: BlockingRead): undefined {
    if (!this.mayWait) return blockedOn.giveUp()
    const giveUp = () => {
      this.blockedOn = undefined
      return blockedOn.giveUp()
    }
    this.blockedOn = { ...blockedOn, giveUp }
  }

  /** A copy. */
  valueOf(entry: Entry): Uint8Array {
    const { engine } = this.cache
    const value = new Uint8Array(engine.valueSizeOf(entry))
    engine.copyValue(entry, value, 0)
    return value
  }

  /** False, and answered, when it is too large. */
  put(key: Span, value: Span, kind: number, expiryMs: number): boolean {
    if (this.cache.put(key, value, kind, expiryMs)) return true
    this.reply.limitError(
      `ERR the key or value is larger than the cache '${this.cache.name}' allows`,
    )
    return false
  }

  /** Keeps the request for EXEC, and answers it. */
  enqueue(): undefined {
    const size = this.requestBytes
    const cost = size + REQUEST_OVERHEAD_BYTES + this.count * ARGUMENT_OVERHEAD_BYTES
    if (this.queuedBytes + cost > QUEUED_BYTES_MAX) {
      return this.refuse(`ERR a transaction must not exceed ${QUEUED_BYTES_MAX / 1_024 ** 2} MB`)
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
    this.reply.ready(QUEUED)
  }

  /** Answers a request that cannot run. Nothing of its transaction runs either. */
  refuse(error: string): undefined {
    this.isQueueSpoilt = this.queue !== undefined
    this.reply.error(error)
  }

  /** Has a script's command answered by itself. */
  serveInScript(args: readonly Span[], reply: Reply): void {
    const own = this.reply
    this.args = args
    this.count = args.length
    this.reply = reply
    const mayWait = this.mayWait
    this.mayWait = false
    try {
      this.service.serveInScript(this)
    } finally {
      this.mayWait = mayWait
      this.reply = own
    }
  }

  /** The reply to a request is whole. It is dropped from `start` on if the client wants none. */
  endReply(start: number): void {
    if (this.replyMode === 'on') return
    this.reply.size = start
    if (this.replyMode !== 'off') this.replyMode = this.replyMode === 'skip' ? 'on' : 'skip'
  }

  /** Ends a request that no command has answered. */
  fail(error: string): void {
    const start = this.reply.size
    this.reply.error(error)
    this.endReply(start)
  }

  leaveTransaction(): void {
    this.queue = undefined
    this.queuedBytes = 0
    this.isQueueSpoilt = false
    this.unwatch()
  }

  touched(): void {
    this.isTouched = true
  }

  unwatch(): void {
    for (const key of this.watched.splice(0)) key.end()
    this.isTouched = false
  }

  /** Sends the client a message that it has subscribed to. */
  deliver(head: readonly string[], message: Span): void {
    this.reply.push(head.length + 1)
    for (const part of head) this.reply.text(part)
    this.reply.span(message)
    this.#options.wake()
  }

  /** Makes it like new. */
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
    this.become(this.#options.user)
  }
}

/** Some hundred thousand small requests; redis-py makes a transaction of every pipeline. */
const QUEUED_BYTES_MAX = 128 * 1_024 ** 2
/** What V8 takes to keep a request, and for each of its arguments. */
const REQUEST_OVERHEAD_BYTES = 256
const ARGUMENT_OVERHEAD_BYTES = 56
