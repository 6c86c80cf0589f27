import { type Entry, type Kind, type Span, spanOf } from '../../engine.ts'
import type { NamedCache } from '../../named-cache.ts'

/**
 * The items stored under one key, ordered by the bytes of their item keys. The cache entry is
 * created with the first item, and deleted with the last.
 */
export class Collection {
  readonly #cache: NamedCache
  readonly #key: Span
  readonly #kind: Kind
  readonly #nowMs: number
  #entry: Entry
  #generation: number
  /**
   * Whether a full cache evicted the new entry immediately, or had no room for an item. Further
   * calls of `set` are then ignored.
   */
  #isLost = false
  /** Whether the key's watchers have been notified. */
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

  /** Returns a copy of an item's value. */
  get(item: Span): Uint8Array | undefined {
    const { engine } = this.#cache
    const found = engine.findItem(this.#lookUp(), item)
    return found === 0 ? undefined : engine.itemValueOf(found)
  }

  /** Returns a copy of the item key at a zero-based index. */
  keyAt(index: number): Uint8Array | undefined {
    const { engine } = this.#cache
    const found = engine.itemAt(this.#lookUp(), index)
    return found === 0 ? undefined : engine.itemKeyOf(found)
  }

  valueAt(index: number): Uint8Array | undefined {
    const { engine } = this.#cache
    const found = engine.itemAt(this.#lookUp(), index)
    return found === 0 ? undefined : engine.itemValueOf(found)
  }

  /** Returns the number of items whose keys are smaller than `item`, which need not exist. */
  lowerBound(item: Span): number {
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
    const isStored = entry !== 0 && this.#cache.putItem(this.#key, entry, item, value)
    this.#isLost = !isStored
  }

  /** Deletes an item, and reports whether it existed. */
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

  /** Returns the entry, or 0. Looks it up again if its handle may have become invalid. */
  #lookUp(): Entry {
    const { engine } = this.#cache
    if (this.#generation !== engine.generation) {
      this.#entry = engine.peek(this.#key)
      this.#generation = engine.generation
    }
    return this.#entry
  }
}

/** The empty value, used for items that need only a key and for entries that hold items. */
export const EMPTY = spanOf(new Uint8Array(0))
