import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cache, CacheOptions, CacheStats, Duration, TtlOption } from 'aether/slice'
import { backOffMs } from '../../base/back-off.ts'
import { parseDuration } from '../../base/quantity.ts'
import { contextError } from '../../slice/context-error.ts'
import type { Argument, ReplyValue } from '../redis/index.ts'
import { totalOf } from '../stats.ts'
import { CacheRouter } from './cache-router.driver.ts'
import { textIn } from './replies.ts'

/** The slice that uses the cache. */
type Identity = { readonly artifact: string; readonly digest: string }

/** Opens the named cache for this instance, at the address that the platform provides. */
export function openCache(name: string, options: CacheOptions, identity: Identity): Cache<unknown> {
  return new SliceCache(process.env['REDIS_URL'], name, options, identity)
}

/** A blueprint's cache, accessed over the same Redis endpoint that other clients use. */
export class SliceCache<Value> implements Cache<Value> {
  readonly #router: CacheRouter
  readonly #loading = new Map<string, Promise<Value>>()
  readonly #listeners = { evict: new Set<Listener>(), expire: new Set<Listener>() }

  /** Throws if `url` is undefined, which means that the blueprint does not require caching. */
  constructor(url: string | undefined, name: string, options: CacheOptions, identity: Identity) {
    if (url === undefined) throw contextError('no-instance', NO_CACHING)
    // The slice is named `groupId:artifactId`, without its version.
    const slice = identity.artifact.split(':').slice(0, 2).join(':')
    const openRequest = ['aether.open', name, JSON.stringify(options), slice, identity.digest]
    const isPartitioned = options?.partitioned === true
    this.#router = new CacheRouter({ url: new URL(url), name, openRequest, isPartitioned })
  }

  async get(key: string): Promise<Value | undefined> {
    return parseValue(await this.#send('get', key))
  }

  async set(key: string, value: Value, options?: TtlOption): Promise<void> {
    await this.#send('set', key, toJson(value), ...expiryArgs(options))
  }

  getOrSet(key: string, load: () => Value | Promise<Value>, options?: TtlOption): Promise<Value> {
    const inFlight = this.#loading.get(key)
    if (inFlight !== undefined) return inFlight
    const loading = this.#getOrSet(key, load, options).finally(() => this.#loading.delete(key))
    this.#loading.set(key, loading)
    return loading
  }

  async has(key: string): Promise<boolean> {
    return (await this.#send('exists', key)) === 1
  }

  async delete(key: string): Promise<boolean> {
    return (await this.#send('del', key)) === 1
  }

  async clear(): Promise<void> {
    await this.#router.sendToAll('flushdb')
  }

  async getMany(keys: readonly string[]): Promise<readonly (Value | undefined)[]> {
    const values = new Array<Value | undefined>(keys.length)
    for (const { indexes, reply } of await this.#router.sendForKeys('mget', keys)) {
      const found = reply as readonly ReplyValue[]
      for (const [at, index] of indexes.entries()) values[index] = parseValue(found[at] ?? null)
    }
    return values
  }

  async setMany(entries: Iterable<readonly [string, Value]>, options?: TtlOption): Promise<void> {
    await Promise.all([...entries].map(([key, value]) => this.set(key, value, options)))
  }

  async deleteMany(keys: readonly string[]): Promise<number> {
    const parts = await this.#router.sendForKeys('del', keys)
    return parts.reduce((sum, { reply }) => sum + (reply as number), 0)
  }

  async increment(key: string, by = 1): Promise<number> {
    return Number(textIn(await this.#send('incrbyfloat', key, by)))
  }

  async replace(
    key: string,
    from: Value | undefined,
    to: Value,
    options?: TtlOption,
  ): Promise<boolean> {
    const expected = from === undefined ? '' : toJson(from)
    const expiry = expiryArgs(options)
    const request = ['eval', REPLACE_SCRIPT, 1, key, expected, toJson(to), ...expiry]
    return (await this.#router.sendForKey(key, ...request)) === 1
  }

  on(event: 'evict' | 'expire', listener: Listener): () => void {
    if (this.#listenerCount === 0) {
      this.#router.listen((firedEvent, key) => {
        for (const notify of this.#listeners[firedEvent]) notify(key)
      })
    }
    this.#listeners[event].add(listener)
    return () => {
      this.#listeners[event].delete(listener)
      if (this.#listenerCount === 0) this.#router.listen(undefined)
    }
  }

  async stats(): Promise<CacheStats> {
    const replies = await this.#router.sendToAll('aether.stats')
    return totalOf(replies.map((reply) => JSON.parse(textIn(reply) ?? '')))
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
   * Returns the cached value, or loads it. Only the client that wins the key's claim loads the
   * value, and it renews the claim while loading. A claim is replicated before it is granted.
   */
  async #getOrSet(
    key: string,
    load: () => Value | Promise<Value>,
    options: TtlOption | undefined,
  ): Promise<Value> {
    const owner = randomUUID()
    for (let attempt = 1; ; attempt++) {
      // The reply is 1 if the claim is granted, 0 if another client holds it, or else the value.
      const reply = await this.#send('aether.claim', key, owner)
      if (reply === 1) return this.#load(key, load, options, owner)
      if (reply !== 0) return parseValue<Value>(reply) as Value
      await sleep(backOffMs(CLAIM_BACK_OFF, attempt))
    }
  }

  async #load(
    key: string,
    load: () => Value | Promise<Value>,
    options: TtlOption | undefined,
    owner: string,
  ): Promise<Value> {
    const renewTimer = setInterval(() => {
      this.#send('aether.claim', key, owner).catch(() => {})
    }, RENEW_MS)
    try {
      const value = await load()
      const valueArgs = value === undefined ? [] : [toJson(value), ...expiryArgs(options)]
      await this.#send('aether.loaded', key, owner, ...valueArgs)
      return value
    } catch (cause) {
      await this.#send('aether.loaded', key, owner).catch(() => {})
      throw cause
    } finally {
      clearInterval(renewTimer)
    }
  }

  #send(command: string, key: string, ...args: readonly Argument[]): Promise<ReplyValue> {
    return this.#router.sendForKey(key, command, key, ...args)
  }

  get #listenerCount(): number {
    return this.#listeners.evict.size + this.#listeners.expire.size
  }
}

const NO_CACHING = 'caching is not enabled: add requires = ["caching"] to the blueprint'

type Listener = (key: string) => void

/**
 * The compare-and-set script of `replace`. Its arguments are the expected value ('' for a missing
 * key), the new value, and optionally `px` with a TTL.
 */
const REPLACE_SCRIPT = `
local known = redis.call('get', KEYS[1])
if (known or '') ~= ARGV[1] then return 0 end
if ARGV[4] then redis.call('set', KEYS[1], ARGV[2], ARGV[3], ARGV[4]) else redis.call('set', KEYS[1], ARGV[2]) end
return 1`

/** Claim renewal interval. A claim expires after ten seconds, and a failover may take eight. */
const RENEW_MS = 1_000
const CLAIM_BACK_OFF = { firstMs: 5, maxMs: 50 }

function toJson(value: unknown): string {
  const text = JSON.stringify(value)
  if (text === undefined) {
    throw contextError(
      'refused-input',
      `the value must be JSON, not ${typeof value}; use delete to remove an entry`,
    )
  }
  return text
}

function parseValue<Value>(reply: ReplyValue): Value | undefined {
  const text = textIn(reply)
  return text === undefined ? undefined : JSON.parse(text)
}

function expiryArgs({ ttl }: TtlOption = {}): readonly Argument[] {
  if (ttl === undefined) return []
  const ms = typeof ttl === 'number' ? ttl : parseDuration(ttl)
  if (ms !== undefined && ms > 0) return ['px', Math.ceil(ms)]
  throw contextError(
    'refused-input',
    `ttl must be a duration such as '5m' or a number of milliseconds, not ${ttl}`,
  )
}
