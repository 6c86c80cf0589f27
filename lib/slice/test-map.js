/** An in-memory durable map for unit tests. */
import { refusal } from './test-error.js'

/** @import { Condition, Entry } from './index-types.js' */

/** Size limits of an entry, as on a node. */
const VALUE_BYTES_MAX = 256 * 1_024
const KEY_BYTES_MAX = 1_024

export class MemoryMap {
  /** @type {Map<string, { json: string, version: string }>} */
  #entries = new Map()
  #version = 0

  /** @param {string} key */
  async get(key) {
    const entry = this.#entries.get(checkedKey(key))
    return entry && copyOf(entry)
  }

  /**
   * @param {string} key
   * @param {unknown} value
   * @param {Condition} [condition]
   */
  async set(key, value, condition) {
    const json = JSON.stringify(value)
    if (json === undefined || Buffer.byteLength(json) > VALUE_BYTES_MAX) {
      throw refusal(`the value must be JSON of at most ${VALUE_BYTES_MAX} bytes`)
    }
    if (!this.#meetsCondition(checkedKey(key), condition)) return undefined
    const version = `${++this.#version}`
    this.#entries.set(key, { json, version })
    return version
  }

  /**
   * @param {string} key
   * @param {Condition} [condition]
   */
  async delete(key, condition) {
    if (!this.#meetsCondition(checkedKey(key), condition)) return false
    this.#entries.delete(key)
    return true
  }

  async *list(prefix = '') {
    const keys = [...this.#entries.keys()].filter((key) => key.startsWith(prefix))
    keys.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    for (const key of keys) {
      const entry = this.#entries.get(key)
      if (entry !== undefined) yield { key, ...copyOf(entry) }
    }
  }

  /**
   * @param {string} key
   * @param {{ ifAbsent?: boolean, ifVersion?: string }} [condition]
   */
  #meetsCondition(key, { ifAbsent, ifVersion } = {}) {
    const current = this.#entries.get(key)?.version
    if (ifAbsent) return current === undefined
    return ifVersion === undefined || current === ifVersion
  }
}

/** @param {string} key */
function checkedKey(key) {
  if (typeof key === 'string' && key !== '' && Buffer.byteLength(key) <= KEY_BYTES_MAX) return key
  throw refusal(`the key must be a string of 1 to ${KEY_BYTES_MAX} bytes`)
}

/**
 * @param {{ json: string, version: string }} entry
 * @returns {Entry<unknown>}
 */
function copyOf(entry) {
  return { value: JSON.parse(entry.json), version: entry.version }
}
