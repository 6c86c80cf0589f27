import { type Entry, type Kind, type Span, spanOf } from '../../engine.ts'
import type { NamedCache } from '../../named-cache.ts'

/**
 * The items under one key, in the order of their bytes. The entry comes with its first item and
 * goes with the last one.
 */
export class Collection {
  readonly #cache: NamedCache
  readonly #key: Span
  readonly #kind: Kind
  readonly #nowMs: number
  #entry: Entry
  #generation: number
  /** The full cache has given it up at once, or had no room for an item. */
  #isLost = false
  /** The key's watchers have been notified. */
  #isTouched = false

  constructor(cache: NamedCache, key: Span, kind: Kind, nowMs: number) {
    this.#cache = cache
    this.#key = key
    this.#kind = kind
    this.#nowMs = nowMs
    this.#entry = cache.engine.peek(key)
    this.#generation = cache.engine.generation
  }

  get count(): number {
    return this.#cache.engine.itemCountOf(this.#lookUp())
  }

  has(item: Span): boolean {
    return this.#cache.engine.findItem(this.#lookUp(), item) !== 0
  }

  /** A copy of the value. */
  get(item: Span): Uint8Array | undefined {
    const { engine } = this.#cache
    const found = engine.findItem(this.#lookUp(), item)
    return found === 0 ? undefined : engine.itemValueOf(found)
  }

  /** A copy of the key of the item after so many others. */
  keyAt(place: number): Uint8Array | undefined {
    const { engine } = this.#cache
    const found = engine.itemAt(this.#lookUp(), place)
    return found === 0 ? undefined : engine.itemKeyOf(found)
  }

  valueAt(place: number): Uint8Array | undefined {
    const { engine } = this.#cache
    const found = engine.itemAt(this.#lookUp(), place)
    return found === 0 ? undefined : engine.itemValueOf(found)
  }

  /** How many items have smaller keys, whether there is one under this key or not. */
  placeOf(item: Span): number {
    return this.#cache.engine.placeOf(this.#lookUp(), item)
  }

  set(item: Span, value: Span): void {
    if (this.#isLost) return
    if (this.#lookUp() === 0) {
      const expiryMs = this.#cache.expiryFrom(this.#nowMs)
      if (!this.#cache.put(this.#key, EMPTY, this.#kind, expiryMs)) this.#cache.failForMemory()
    }
    const entry = this.#lookUp()
    this.#touch()
    this.#isLost = entry === 0 || !this.#cache.putItem(this.#key, entry, item, value)
  }

  /** Whether it was there. */
  delete(item: Span): boolean {
    const entry = this.#lookUp()
    if (entry === 0 || !this.#cache.deleteItem(this.#key, entry, item)) return false
    this.#touch()
    if (this.count === 0) this.#cache.delete(this.#key, entry)
    return true
  }

  #touch(): void {
    if (!this.#isTouched) this.#cache.touch(this.#key)
    this.#isTouched = true
  }

  #lookUp(): Entry {
    const { engine } = this.#cache
    if (this.#generation !== engine.generation) {
      this.#entry = engine.peek(this.#key)
      this.#generation = engine.generation
    }
    return this.#entry
  }
}

/** The value of an item whose key says everything, and of an entry with items. */
export const EMPTY = spanOf(new Uint8Array(0))
