/** An in-memory cache for unit tests. It never evicts entries. */

import { msOf } from './quantity.js'
import { refusal } from './test-error.js'

/** @import { Cache, Duration, TtlOption } from './index-types.js' */

/** @implements {Cache<unknown>} */
export class MemoryCache {
  /** @type {Duration | undefined} */
  defaultTtl
  /** @type {Map<string, { json: string, endMs: number }>} */
  #entries = new Map()
  /** @type {Map<string, Promise<unknown>>} */
  #loading = new Map()
  #hits = 0
  #misses = 0
  #expirations = 0
  /** @type {Set<{ event: string, listener: (key: string) => void }>} */
  #listeners = new Set()

  /**
   * @param {string} key
   * @returns {Promise<unknown>}
   */
  async get(key) {
    const json = this.#find(key)
    if (json === undefined) {
      this.#misses++
      return undefined
    }
    this.#hits++
    return JSON.parse(json)
  }

  /**
   * @param {string} key
   * @param {unknown} value
   * @param {TtlOption} [options]
   */
  async set(key, value, { ttl } = {}) {
    const json = JSON.stringify(value)
    if (json === undefined)
      throw refusal(`the value must be JSON, not ${typeof value}; use delete to remove an entry`)
    this.#entries.set(key, { json, endMs: this.#expiryAfter(ttl) })
  }

  /**
   * @param {string} key
   * @param {() => unknown} load
   * @param {TtlOption} [options]
   */
  getOrSet(key, load, options) {
    const inFlight = this.#loading.get(key)
    if (inFlight !== undefined) return inFlight
    const loading = (async () => {
      const found = await this.get(key)
      if (found !== undefined) return found
      const value = await load()
      if (value !== undefined) await this.set(key, value, options)
      return value
    })().finally(() => this.#loading.delete(key))
    this.#loading.set(key, loading)
    return loading
  }

  /** @param {string} key */
  async has(key) {
    return this.#find(key) !== undefined
  }

  /** @param {string} key */
  async delete(key) {
    if (this.#find(key) === undefined) return false
    return this.#entries.delete(key)
  }

  async clear() {
    this.#entries.clear()
  }

  /** @param {readonly string[]} keys */
  getMany(keys) {
    return Promise.all(keys.map((key) => this.get(key)))
  }

  /**
   * @param {Iterable<readonly [string, unknown]>} entries
   * @param {TtlOption} [options]
   */
  async setMany(entries, options) {
    for (const [key, value] of entries) await this.set(key, value, options)
  }

  /** @param {readonly string[]} keys */
  async deleteMany(keys) {
    const deleted = await Promise.all(keys.map((key) => this.delete(key)))
    return deleted.filter(Boolean).length
  }

  /**
   * @param {string} key
   * @param {number} [by]
   */
  async increment(key, by = 1) {
    const sum = Number(this.#find(key) ?? 0) + by
    if (!Number.isFinite(sum)) throw refusal('the value is not a number')
    const endMs = this.#entries.get(key)?.endMs ?? this.#expiryAfter()
    this.#entries.set(key, { json: `${sum}`, endMs })
    return sum
  }

  /**
   * @param {string} key
   * @param {unknown} from
   * @param {unknown} to
   * @param {TtlOption} [options]
   */
  async replace(key, from, to, options) {
    if (this.#find(key) !== JSON.stringify(from)) return false
    await this.set(key, to, options)
    return true
  }

  /**
   * @param {'evict' | 'expire'} event
   * @param {(key: string) => void} listener
   */
  on(event, listener) {
    const entry = { event, listener }
    this.#listeners.add(entry)
    return () => this.#listeners.delete(entry)
  }

  async stats() {
    const sizeBytes = [...this.#entries.values()].reduce((sum, { json }) => sum + json.length, 0)
    const counts = { hits: this.#hits, misses: this.#misses, expirations: this.#expirations }
    return { entries: this.#entries.size, sizeBytes, evictions: 0, ...counts }
  }

  /**
   * @param {string} key
   * @param {unknown} value
   */
  put(key, value) {
    return this.set(key, value)
  }

  /**
   * @param {string} key
   * @param {unknown} value
   * @param {Duration} ttl
   */
  putWithTtl(key, value, ttl) {
    return this.set(key, value, { ttl })
  }

  /** @param {string} key */
  remove(key) {
    return this.delete(key)
  }

  #expiryAfter(ttl = this.defaultTtl) {
    return ttl === undefined ? Number.POSITIVE_INFINITY : Date.now() + ttlMs(ttl)
  }

  /**
   * Returns the JSON of an entry. Removes the entry and notifies the listeners if it has expired.
   * @param {string} key
   */
  #find(key) {
    const entry = this.#entries.get(key)
    if (entry === undefined) return undefined
    if (entry.endMs > Date.now()) return entry.json
    this.#entries.delete(key)
    this.#expirations++
    for (const { event, listener } of this.#listeners) {
      if (event === 'expire') listener(key)
    }
    return undefined
  }
}

/** @param {Duration} ttl */
function ttlMs(ttl) {
  const ms = msOf(ttl)
  if (ms !== undefined) return ms
  const text = `ttl must be a duration such as '5m' or a number of milliseconds, not ${ttl}`
  throw refusal(text)
}
