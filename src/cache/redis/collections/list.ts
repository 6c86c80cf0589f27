import { type Span, spanOf } from '../../engine.ts'
import type { Collection } from './collection.ts'

export type End = 'left' | 'right'

/**
 * The elements under a key. Each is an item whose key says only where it is: eight bytes with a
 * number that counts on at both ends, and more bytes where an element was inserted between two
 * others.
 */
export class List {
  readonly #items: Collection

  constructor(items: Collection) {
    this.#items = items
  }

  get count(): number {
    return this.#items.count
  }

  /** Undefined where there is none. */
  at(place: number): Uint8Array | undefined {
    return this.#items.valueAt(place)
  }

  push(end: End, element: Span): void {
    const next = this.#items.keyAt(end === 'left' ? 0 : this.count - 1)
    const number = next === undefined ? MIDDLE : numberIn(next) + (end === 'left' ? -1 : 1)
    this.#items.set(spanOf(itemKey(number)), element)
  }

  pop(end: End): Uint8Array | undefined {
    const place = end === 'left' ? 0 : this.count - 1
    const element = this.at(place)
    this.remove(place)
    return element
  }

  set(place: number, element: Span): void {
    const key = this.#items.keyAt(place)
    if (key !== undefined) this.#items.set(spanOf(key), element)
  }

  /** Before the element with this place. */
  insert(place: number, element: Span): void {
    const [before, after] = [this.#items.keyAt(place - 1), this.#items.keyAt(place)]
    if (before === undefined) this.push('left', element)
    else if (after === undefined) this.push('right', element)
    else {
      const key = keyBetween(before, after)
      this.#items.set(spanOf(key), element)
      if (key.length > KEY_BYTES_MAX) this.#renumber()
    }
  }

  remove(place: number): void {
    const key = this.#items.keyAt(place)
    if (key !== undefined) this.#items.delete(spanOf(key))
  }

  /** Where many were inserted at one place, keys have become long. */
  #renumber(): void {
    const last = numberIn(this.#items.keyAt(this.count - 1) as Uint8Array)
    for (let left = this.count, number = last + 1; left > 0; left--, number++) {
      const element = this.at(0) as Uint8Array
      this.#items.set(spanOf(itemKey(number)), spanOf(element))
      this.remove(0)
    }
  }
}

/** Numbers below 2^53 go on from here in both directions. */
const MIDDLE = 2 ** 52
/** After some 200 insertions into one gap. */
const KEY_BYTES_MAX = 32

function itemKey(number: number): Uint8Array {
  const key = new Uint8Array(8)
  let rest = number
  for (let at = 7; at >= 0; at--) {
    key[at] = rest % 256
    rest = Math.floor(rest / 256)
  }
  return key
}

function numberIn(key: Uint8Array): number {
  let number = 0
  for (let at = 0; at < 8; at++) number = number * 256 + (key[at] as number)
  return number
}

/** Halves the gap as if the keys were fractions in base 256. */
function keyBetween(before: Uint8Array, after: Uint8Array): Uint8Array {
  const key: number[] = []
  let isBounded = true
  for (let at = 0; ; at++) {
    const low = before[at] ?? 0
    const high = isBounded ? (after[at] ?? 0) : 256
    if (high - low > 1) return Uint8Array.from([...key, (low + high) >> 1])
    key.push(low)
    if (low < high) isBounded = false
  }
}
