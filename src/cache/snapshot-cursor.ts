import { type Engine, type Entry, type Kind, type Span, spanOf } from './engine.ts'

/** Receiver of a snapshot. Each entry is passed before its items. */
export type Visitor = {
  put(key: Span, value: Span, kind: Kind, expiryMs: number): void
  putItem(key: Span, item: Span, value: Span): void
}

/**
 * Iterates over a cache in small steps while the cache changes. A receiver that also applies all
 * concurrent changes in order ends up with a full copy: an entry may be visited twice, but is never
 * stale.
 */
export class SnapshotCursor {
  readonly #engine: Engine
  #cursor = 0
  #isAtEnd = false
  #isInProgress = false
  /** New keys of renamed entries, which the scan may already have passed. */
  readonly #renamedKeys: Span[] = []
  /** Entries with items left to visit, each with its last visited item. */
  readonly #collections: { readonly key: Span; last: Span | undefined }[] = []

  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Queues a renamed entry for a visit under its new key, since the scan may not have reached the
   * old key.
   */
  renamed({ bytes, start, end }: Span): void {
    if (!this.#isInProgress) return
    const keyCopy = new Uint8Array(bytes.subarray(start, end))
    this.#renamedKeys.push(spanOf(keyCopy))
  }

  /** Visits the next few entries or items. Returns false when the snapshot is complete. */
  next(visitor: Visitor): boolean {
    this.#isInProgress = true
    const collection = this.#collections.at(-1)
    if (collection !== undefined) {
      const hasMoreItems = this.#visitItems(collection, visitor)
      if (!hasMoreItems) this.#collections.pop()
      return true
    }
    const renamedKey = this.#renamedKeys.pop()
    if (renamedKey !== undefined) {
      const entry = this.#engine.peek(renamedKey)
      if (entry !== 0) this.#visitEntry(entry, visitor)
      return true
    }
    if (this.#isAtEnd) {
      this.#isInProgress = false
      return false
    }
    this.#cursor = this.#engine.scan(this.#cursor, (entry) => this.#visitEntry(entry, visitor))
    this.#isAtEnd = this.#cursor === 0
    return true
  }

  #visitEntry(entry: Entry, visitor: Visitor): void {
    const engine = this.#engine
    const key = spanOf(engine.keyOf(entry))
    const value = new Uint8Array(engine.valueSizeOf(entry))
    engine.copyValue(entry, value, 0)
    visitor.put(key, spanOf(value), engine.kindOf(entry), engine.expiryOf(entry))
    if (engine.itemCountOf(entry) > 0) this.#collections.push({ key, last: undefined })
  }

  /** Visits the next items of a collection. Returns false when no items are left. */
  #visitItems(collection: { readonly key: Span; last: Span | undefined }, visitor: Visitor) {
    const engine = this.#engine
    const { key, last } = collection
    const entry = engine.peek(key)
    if (entry === 0) return false
    let index = 0
    if (last !== undefined) {
      index = engine.placeOf(entry, last)
      const lastStillExists = engine.findItem(entry, last) !== 0
      if (lastStillExists) index++
    }
    for (const end = index + STEP_ITEMS; index < end; index++) {
      const item = engine.itemAt(entry, index)
      if (item === 0) return false
      collection.last = spanOf(engine.itemKeyOf(item))
      visitor.putItem(key, collection.last, spanOf(engine.itemValueOf(item)))
    }
    return true
  }
}

/** Items visited per step. The caller checks its size limit between steps. */
const STEP_ITEMS = 100
