import { type Span, spanOf } from '../../engine.ts'
import type { Collection } from './collection.ts'

export type ListEnd = 'left' | 'right'

/**
 * A Redis list, stored as a collection whose item keys encode the order. An item key is an 8-byte
 * sequence number, which decreases for left pushes and increases for right pushes. An element
 * inserted between two others gets extra key bytes.
 */
export class List {
  readonly #items: Collection

  constructor(items: Collection) {
    this.#items = items
  }

  get count(): number {
    return this.#items.count
  }

  /** Returns the element at `index`, or undefined if the index is out of range. */
  at(index: number): Uint8Array | undefined {
    return this.#items.valueAt(index)
  }

  push(end: ListEnd, element: Span): void {
    const neighborKey = this.#items.keyAt(end === 'left' ? 0 : this.count - 1)
    const step = end === 'left' ? -1 : 1
    const sequence = neighborKey === undefined ? INITIAL_SEQUENCE : sequenceOf(neighborKey) + step
    this.#items.set(spanOf(itemKey(sequence)), element)
  }

  pop(end: ListEnd): Uint8Array | undefined {
    const index = end === 'left' ? 0 : this.count - 1
    const element = this.at(index)
    this.remove(index)
    return element
  }

  set(index: number, element: Span): void {
    const key = this.#items.keyAt(index)
    if (key !== undefined) this.#items.set(spanOf(key), element)
  }

  /** Inserts an element before the element at `index`. */
  insert(index: number, element: Span): void {
    const [before, after] = [this.#items.keyAt(index - 1), this.#items.keyAt(index)]
    if (before === undefined) this.push('left', element)
    else if (after === undefined) this.push('right', element)
    else {
      const key = keyBetween(before, after)
      this.#items.set(spanOf(key), element)
      if (key.length > KEY_BYTES_MAX) this.#renumber()
    }
  }

  remove(index: number): void {
    const key = this.#items.keyAt(index)
    if (key !== undefined) this.#items.delete(spanOf(key))
  }

  /** Gives all elements new 8-byte keys. Repeated insertions at one position make keys grow. */
  #renumber(): void {
    const { count } = this
    const lastSequence = sequenceOf(this.#items.keyAt(count - 1) as Uint8Array)
    // Move each element in turn from the front to the back, which keeps their order.
    for (let step = 1; step <= count; step++) {
      const element = this.at(0) as Uint8Array
      this.#items.set(spanOf(itemKey(lastSequence + step)), spanOf(element))
      this.remove(0)
    }
  }
}

/** Sequence number of the first element. It leaves equal room in both directions below 2^53. */
const INITIAL_SEQUENCE = 2 ** 52
/** Key size above which the list is renumbered. It takes about 200 insertions into one gap. */
const KEY_BYTES_MAX = 32

function itemKey(sequence: number): Uint8Array {
  const key = new Uint8Array(8)
  let rest = sequence
  for (let at = 7; at >= 0; at--) {
    key[at] = rest % 256
    rest = Math.floor(rest / 256)
  }
  return key
}

function sequenceOf(key: Uint8Array): number {
  let sequence = 0
  for (let at = 0; at < 8; at++) sequence = sequence * 256 + (key[at] as number)
  return sequence
}

/** Returns a key roughly halfway between two keys, treating them as base-256 fractions. */
function keyBetween(before: Uint8Array, after: Uint8Array): Uint8Array {
  const key: number[] = []
  // `after` limits the next byte only while the key so far is a prefix of `after`.
  let isBounded = true
  for (let at = 0; ; at++) {
    const low = before[at] ?? 0
    const high = isBounded ? (after[at] ?? 0) : 256
    if (high - low > 1) return Uint8Array.from([...key, (low + high) >> 1])
    key.push(low)
    if (low < high) isBounded = false
  }
}
