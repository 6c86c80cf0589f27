import { type Engine, type Entry, type Kind, type Span, spanOf } from './engine.ts'

/** Takes entries, and after each the items that it has. */
export type Visitor = {
  put(key: Span, value: Span, kind: Kind, expiryMs: number): void
  putItem(key: Span, item: Span, value: Span): void
}

/**
 * Shows all entries of a cache, some at a time, while it changes. Whoever hears of every change in
 * between, in order, has everything in the end: an entry may be shown twice, and is never out of
 * date.
 */
export class SnapshotCursor {
  readonly #engine: Engine
  #cursor = 0
  #isAtEnd = false
  #isUnderWay = false
  /** Keys that the scan may have passed before they got their entries. */
  readonly #renamed: Span[] = []
  /** Entries whose items are still to be shown, with the last one that was. */
  readonly #collections: { readonly key: Span; last: Span | undefined }[] = []

  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * An entry has got this key. It is shown under it, since it may not have been shown under the old
   * one.
   */
  renamed({ bytes, start, end }: Span): void {
    if (this.#isUnderWay) this.#renamed.push(spanOf(new Uint8Array(bytes.subarray(start, end))))
  }

  /** Shows some more, at least one if there is one. False when there is nothing left. */
  next(visitor: Visitor): boolean {
    this.#isUnderWay = true
    const collection = this.#collections.at(-1)
    const renamed = collection === undefined ? this.#renamed.pop() : undefined
    if (collection !== undefined) {
      if (!this.#showItems(collection, visitor)) this.#collections.pop()
    } else if (renamed !== undefined) {
      const entry = this.#engine.peek(renamed)
      if (entry !== 0) this.#show(entry, visitor)
    } else if (this.#isAtEnd) {
      this.#isUnderWay = false
    } else {
      this.#cursor = this.#engine.scan(this.#cursor, (entry) => this.#show(entry, visitor))
      this.#isAtEnd = this.#cursor === 0
    }
    return this.#isUnderWay
  }

  #show(entry: Entry, visitor: Visitor): void {
    const engine = this.#engine
    const key = spanOf(engine.keyOf(entry))
    const value = new Uint8Array(engine.valueSizeOf(entry))
    engine.copyValue(entry, value, 0)
    visitor.put(key, spanOf(value), engine.kindOf(entry), engine.expiryOf(entry))
    if (engine.itemCountOf(entry) > 0) this.#collections.push({ key, last: undefined })
  }

  /** False when there are no more. */
  #showItems(collection: { readonly key: Span; last: Span | undefined }, visitor: Visitor) {
    const engine = this.#engine
    const { key, last } = collection
    const entry = engine.peek(key)
    if (entry === 0) return false
    let place = 0
    if (last !== undefined) {
      place = engine.placeOf(entry, last) + (engine.findItem(entry, last) === 0 ? 0 : 1)
    }
    for (const end = place + STEP_ITEMS; place < end; place++) {
      const item = engine.itemAt(entry, place)
      if (item === 0) return false
      collection.last = spanOf(engine.itemKeyOf(item))
      visitor.putItem(key, collection.last, spanOf(engine.itemValueOf(item)))
    }
    return true
  }
}

/** Items between two checks of the page's size. */
const STEP_ITEMS = 100
