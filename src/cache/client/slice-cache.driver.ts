import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cache, CacheOptions, CacheStats, Duration, TtlOption } from 'aether/slice'
import { parseDuration } from '../../base/quantity.ts'
import { contextError } from '../../slice/context-error.ts'
import { type Argument, ReplyError, type ReplyValue } from '../redis/index.ts'
import { RedisConnection } from '../redis/protocol/connection.tcp.ts'

/** Who uses the cache. */
type Identity = { readonly artifact: string; readonly digest: string }

/** The cache of that name for this instance, at the address that the platform has given it. */
export function openCache(name: string, options: CacheOptions, identity: Identity): Cache<unknown> {
  return new SliceCache(process.env['REDIS_URL'], name, options, identity)
}

/** A cache of the blueprint, over the connection that Redis clients have too. */
export class SliceCache<Value> implements Cache<Value> {
  readonly #url: URL
  readonly #name: string
  readonly #options: CacheOptions
  readonly #identity: Identity
  readonly #loading = new Map<string, Promise<Value>>()
  readonly #listeners = { evict: new Set<Listener>(), expire: new Set<Listener>() }
  #connection: RedisConnection | undefined
  #opening: Promise<RedisConnection> | undefined
  #isListening = false

  /** Throws when the blueprint has no caches, which have a URL. */
  constructor(url: string | undefined, name: string, options: CacheOptions, identity: Identity) {
    if (url === undefined) throw contextError('no-instance', NO_CACHING)
    this.#url = new URL(url)
    this.#name = name
    this.#options = options
    this.#identity = identity
  }

  async get(key: string): Promise<Value | undefined> {
    return valueIn(await this.#ask('get', key))
  }

  async set(key: string, value: Value, options?: TtlOption): Promise<void> {
    await this.#ask('set', key, jsonOf(value), ...expiryOf(options))
  }

  getOrSet(key: string, load: () => Value | Promise<Value>, options?: TtlOption): Promise<Value> {
    const known = this.#loading.get(key)
    if (known !== undefined) return known
    const loading = this.#getOrSet(key, load, options).finally(() => this.#loading.delete(key))
    this.#loading.set(key, loading)
    return loading
  }

  async has(key: string): Promise<boolean> {
    return (await this.#ask('exists', key)) === 1
  }

  async delete(key: string): Promise<boolean> {
    return (await this.#ask('del', key)) === 1
  }

  async clear(): Promise<void> {
    await this.#ask('flushdb')
  }

  async getMany(keys: readonly string[]): Promise<readonly (Value | undefined)[]> {
    if (keys.length === 0) return []
    return ((await this.#send(['mget', ...keys])) as readonly ReplyValue[]).map(valueIn<Value>)
  }

  async setMany(entries: Iterable<readonly [string, Value]>, options?: TtlOption): Promise<void> {
    await Promise.all([...entries].map(([key, value]) => this.set(key, value, options)))
  }

  async deleteMany(keys: readonly string[]): Promise<number> {
    return keys.length === 0 ? 0 : ((await this.#send(['del', ...keys])) as number)
  }

  async increment(key: string, by = 1): Promise<number> {
    return Number(textIn(await this.#ask('incrbyfloat', key, by)))
  }

  async replace(
    key: string,
    from: Value | undefined,
    to: Value,
    options?: TtlOption,
  ): Promise<boolean> {
    const known = from === undefined ? '' : jsonOf(from)
    const expiry = expiryOf(options)
    return (await this.#ask('eval', REPLACE, 1, key, known, jsonOf(to), ...expiry)) === 1
  }

  on(event: 'evict' | 'expire', listener: Listener): () => void {
    this.#listeners[event].add(listener)
    if (!this.#isListening) void this.#listen()
    return () => this.#listeners[event].delete(listener)
  }

  async stats(): Promise<CacheStats> {
    return JSON.parse(textIn(await this.#ask('aether.stats')) ?? '')
  }

  put(key: string, value: Value): Promise<void> {
    return this.set(key, value)
  }

  putWithTtl(key: string, value: Value, ttl: Duration): Promise<void> {
    return this.set(key, value, { ttl })
  }

  remove(key: string): Promise<boolean> {
    return this.delete(key)
  }

  /**
   * Whoever gets the claim to a key loads, and renews it for as long as that takes. All nodes with
   * the cache know of it before.
   */
  async #getOrSet(
    key: string,
    load: () => Value | Promise<Value>,
    options: TtlOption | undefined,
  ): Promise<Value> {
    const owner = randomUUID()
    for (let waitMs = WAIT_MS_MIN; ; waitMs = Math.min(2 * waitMs, WAIT_MS_MAX)) {
      const reply = await this.#ask('aether.claim', key, owner)
      if (reply === 1) return this.#load(key, load, options, owner)
      if (reply !== 0) return valueIn<Value>(reply) as Value
      await sleep(waitMs)
    }
  }

  async #load(
    key: string,
    load: () => Value | Promise<Value>,
    options: TtlOption | undefined,
    owner: string,
  ): Promise<Value> {
    const renewing = setInterval(() => {
      this.#ask('aether.claim', key, owner).catch(() => {})
    }, RENEW_MS)
    try {
      const value = await load()
      const kept = value === undefined ? [] : [jsonOf(value), ...expiryOf(options)]
      await this.#ask('aether.loaded', key, owner, ...kept)
      return value
    } catch (cause) {
      await this.#ask('aether.loaded', key, owner).catch(() => {})
      throw cause
    } finally {
      clearInterval(renewing)
    }
  }

  #ask(...request: readonly Argument[]): Promise<ReplyValue> {
    return this.#send(request)
  }

  /** Repeats what may be done twice. */
  async #send(request: readonly Argument[]): Promise<ReplyValue> {
    for (let attempt = 1; ; attempt++) {
      const connection = await this.#opened()
      const reply = await new Promise<ReplyValue>((take) => connection.request(request, take))
      if (!(reply instanceof ReplyError)) return reply
      const isLost = /^(LOST|UNKNOWN|TRYAGAIN)/.test(reply.message)
      if (isLost && attempt < ATTEMPTS && REPEATABLE.has(`${request[0]}`)) continue
      const kind = isLost ? 'outcome-unknown' : 'refused-input'
      throw contextError(kind, `cache '${this.#name}': ${reply.message.replace(/^[A-Z]+ /, '')}`)
    }
  }

  /** The connection for requests; another one when it was closed since the last. */
  async #opened(): Promise<RedisConnection> {
    if (this.#connection?.isOpen) return this.#connection
    this.#opening ??= this.#open().finally(() => {
      this.#opening = undefined
    })
    this.#connection = await this.#opening
    return this.#connection
  }

  async #open(): Promise<RedisConnection> {
    const { artifact, digest } = this.#identity
    const { connection } = await this.#connect()
    const slice = artifact.split(':').slice(0, 2).join(':')
    const opened = [
      connection.ask('aether.open', this.#name, JSON.stringify(this.#options), slice, digest),
      connection.ask('select', this.#name),
    ]
    const refused = (await Promise.all(opened)).find((reply) => reply instanceof ReplyError)
    if (refused === undefined) return connection
    connection.close()
    throw contextError('refused-input', refused.message.replace(/^[A-Z]+ /, ''))
  }

  /** Resolves when the node's caches answer. While they start anew, this waits. */
  async #connect(pushed: (value: ReplyValue) => void = () => {}) {
    const endMs = performance.now() + CONNECT_MS
    for (;;) {
      const closed = Promise.withResolvers<string>()
      const connection = new RedisConnection({
        host: this.#url.hostname,
        port: Number(this.#url.port),
        closed: closed.resolve,
        pushed,
      })
      const { username, password } = this.#url
      const hello = await connection.ask('hello', '3', 'auth', username, password)
      if (!(hello instanceof ReplyError)) return { connection, closed: closed.promise }
      connection.close()
      if (!hello.message.startsWith('LOST') || performance.now() > endMs) {
        throw contextError('no-instance', `the caches of this node do not answer: ${hello.message}`)
      }
      await sleep(RETRY_MS)
    }
  }

  /** While there are listeners, also after the caches have started anew. */
  async #listen(): Promise<void> {
    const channels = ['evicted', 'expired'].map((why) => `__keyevent@${this.#name}__:${why}`)
    this.#isListening = true
    while (this.#listeners.evict.size + this.#listeners.expire.size > 0) {
      try {
        const { connection, closed } = await this.#connect((value) => this.#heard(value))
        await connection.ask('subscribe', ...channels)
        await closed
      } catch {
        // Requests tell the slice why the caches do not answer.
      }
      await sleep(RETRY_MS)
    }
    this.#isListening = false
  }

  #heard(value: ReplyValue): void {
    const [kind, channel, key] = Array.isArray(value) ? value.map(textIn) : []
    if (kind !== 'message' || channel === undefined || key === undefined) return
    const event = channel.endsWith('evicted') ? 'evict' : 'expire'
    for (const listener of this.#listeners[event]) listener(key)
  }
}

const NO_CACHING = 'there are no caches: the blueprint needs requires = ["caching"]'

type Listener = (key: string) => void

const REPLACE = `
local known = redis.call('get', KEYS[1])
if (known or '') ~= ARGV[1] then return 0 end
if ARGV[4] then redis.call('set', KEYS[1], ARGV[2], ARGV[3], ARGV[4]) else redis.call('set', KEYS[1], ARGV[2]) end
return 1`

const REPEATABLE = new Set([
  ...['get', 'mget', 'exists', 'aether.stats'],
  // The second time they are known to be of the same owner.
  ...['aether.claim', 'aether.loaded'],
])
const ATTEMPTS = 3

/** A claim ends after ten seconds, of which another node may need eight to take over. */
const RENEW_MS = 1_000
const WAIT_MS_MIN = 5
const WAIT_MS_MAX = 50

/** The process of the caches starts in half a second. */
const CONNECT_MS = 10_000
const RETRY_MS = 50

function jsonOf(value: unknown): string {
  const text = JSON.stringify(value)
  if (text === undefined)
    throw contextError(
      'refused-input',
      `a value is JSON, not ${typeof value}; delete removes an entry`,
    )
  return text
}

function valueIn<Value>(reply: ReplyValue): Value | undefined {
  const text = textIn(reply)
  return text === undefined ? undefined : JSON.parse(text)
}

function textIn(reply: ReplyValue): string | undefined {
  return reply instanceof Uint8Array ? `${Buffer.from(reply)}` : undefined
}

function expiryOf({ ttl }: TtlOption = {}): readonly Argument[] {
  if (ttl === undefined) return []
  const ms = typeof ttl === 'number' ? ttl : parseDuration(ttl)
  if (ms !== undefined && ms > 0) return ['px', Math.ceil(ms)]
  throw contextError(
    'refused-input',
    `a ttl is a time such as '5m' or a number of milliseconds, not ${ttl}`,
  )
}
