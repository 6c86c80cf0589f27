import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cache, CacheOptions, CacheStats, Duration, TtlOption } from 'aether/slice'
import { backOffMs } from '../../base/back-off.ts'
import { parseDuration } from '../../base/quantity.ts'
import { contextError } from '../../slice/context-error.ts'
import type { Argument, ReplyValue } from '../redis/index.ts'
import { totalOf } from '../stats.ts'
import { textIn } from './cache-connection.driver.ts'
import { CacheRouter } from './cache-router.driver.ts'

/** The slice that uses the cache. */
type Identity = { readonly artifact: string; readonly digest: string }

/** The cache of that name for this instance, at the address that the platform has given it. */
export function openCache(name: string, options: CacheOptions, identity: Identity): Cache<unknown> {
  return new SliceCache(process.env['REDIS_URL'], name, options, identity)
}

/** A cache of the blueprint, over the connection that Redis clients have too. */
export class SliceCache<Value> implements Cache<Value> {
  readonly #router: CacheRouter
  readonly #loading = new Map<string, Promise<Value>>()
  readonly #listeners = { evict: new Set<Listener>(), expire: new Set<Listener>() }

  /** Throws when the blueprint has no caches, which have a URL. */
  constructor(url: string | undefined, name: string, options: CacheOptions, identity: Identity) {
    if (url === undefined) throw contextError('no-instance', NO_CACHING)
    const slice = identity.artifact.split(':').slice(0, 2).join(':')
    const openRequest = ['aether.open', name, JSON.stringify(options), slice, identity.digest]
    const isPartitioned = options?.partitioned === true
    this.#router = new CacheRouter({ url: new URL(url), name, openRequest, isPartitioned })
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
    await this.#router.askAll('flushdb')
  }

  async getMany(keys: readonly string[]): Promise<readonly (Value | undefined)[]> {
    const values = new Array<Value | undefined>(keys.length)
    for (const { indexes, reply } of await this.#router.askForEach('mget', keys)) {
      const found = reply as readonly ReplyValue[]
      for (const [at, index] of indexes.entries()) values[index] = valueIn(found[at] ?? null)
    }
    return values
  }

  async setMany(entries: Iterable<readonly [string, Value]>, options?: TtlOption): Promise<void> {
    await Promise.all([...entries].map(([key, value]) => this.set(key, value, options)))
  }

  async deleteMany(keys: readonly string[]): Promise<number> {
    const parts = await this.#router.askForEach('del', keys)
    return parts.reduce((sum, { reply }) => sum + (reply as number), 0)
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
    const request = ['eval', REPLACE, 1, key, known, jsonOf(to), ...expiry]
    return (await this.#router.askFor(key, ...request)) === 1
  }

  on(event: 'evict' | 'expire', listener: Listener): () => void {
    if (this.#listenerCount === 0) {
      this.#router.listen((happened, key) => {
        for (const each of this.#listeners[happened]) each(key)
      })
    }
    this.#listeners[event].add(listener)
    return () => {
      this.#listeners[event].delete(listener)
      if (this.#listenerCount === 0) this.#router.listen(undefined)
    }
  }

  async stats(): Promise<CacheStats> {
    const replies = await this.#router.askAll('aether.stats')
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
   * The client that gets the claim to a key loads the value, and renews the claim meanwhile. All
   * nodes with the cache learn of the claim first.
   */
  async #getOrSet(
    key: string,
    load: () => Value | Promise<Value>,
    options: TtlOption | undefined,
  ): Promise<Value> {
    const owner = randomUUID()
    for (let claims = 1; ; claims++) {
      const reply = await this.#ask('aether.claim', key, owner)
      if (reply === 1) return this.#load(key, load, options, owner)
      if (reply !== 0) return valueIn<Value>(reply) as Value
      await sleep(backOffMs(CLAIM_BACK_OFF, claims))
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

  #ask(command: string, key: string, ...others: readonly Argument[]): Promise<ReplyValue> {
    return this.#router.askFor(key, command, key, ...others)
  }

  get #listenerCount(): number {
    return this.#listeners.evict.size + this.#listeners.expire.size
  }
}

const NO_CACHING = 'caching is not enabled: add requires = ["caching"] to the blueprint'

type Listener = (key: string) => void

const REPLACE = `
local known = redis.call('get', KEYS[1])
if (known or '') ~= ARGV[1] then return 0 end
if ARGV[4] then redis.call('set', KEYS[1], ARGV[2], ARGV[3], ARGV[4]) else redis.call('set', KEYS[1], ARGV[2]) end
return 1`

/** A claim ends after ten seconds, of which another node may need eight to take over. */
const RENEW_MS = 1_000
const CLAIM_BACK_OFF = { firstMs: 5, maxMs: 50 }

function jsonOf(value: unknown): string {
  const text = JSON.stringify(value)
  if (text === undefined)
    throw contextError(
      'refused-input',
      `the value must be JSON, not ${typeof value}; use delete to remove an entry`,
    )
  return text
}

function valueIn<Value>(reply: ReplyValue): Value | undefined {
  const text = textIn(reply)
  return text === undefined ? undefined : JSON.parse(text)
}

function expiryOf({ ttl }: TtlOption = {}): readonly Argument[] {
  if (ttl === undefined) return []
  const ms = typeof ttl === 'number' ? ttl : parseDuration(ttl)
  if (ms !== undefined && ms > 0) return ['px', Math.ceil(ms)]
  throw contextError(
    'refused-input',
    `ttl must be a duration such as '5m' or a number of milliseconds, not ${ttl}`,
  )
}
