import { type Span, spanOf } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'

/** How keys of one type are written, so that the order of the bytes is theirs. */
export type KeyForm<Key> = {
  sizeOf(key: Key): number
  write(key: Key, bytes: Uint8Array, at: number): void
  read(bytes: Uint8Array): Key
}

/**
 * The items of a collection whose keys begin with the same bytes. Their keys are given and returned
 * without these; their places are those in the whole collection, and change with every item that
 * comes or goes before them.
 */
export class Section<Key> {
  readonly #items: Collection
  readonly #head: Uint8Array
  readonly #form: KeyForm<Key>

  constructor(items: Collection, head: Uint8Array, form: KeyForm<Key>) {
    this.#items = items
    this.#head = head
    this.#form = form
  }

  /** The place of the first one. */
  get start(): number {
    return this.#items.placeOf(spanOf(this.#head))
  }

  /** The place after the last one. */
  get end(): number {
    let size = this.#head.length
    while (this.#head[size - 1] === BYTE_MAX) size--
    const next = this.#head.slice(0, size)
    next[size - 1] = (next[size - 1] as number) + 1
    return this.#items.placeOf(spanOf(next))
  }

  get count(): number {
    return this.end - this.start
  }

  has(key: Key): boolean {
    return this.#items.has(this.#spanOf(key))
  }

  get(key: Key): Uint8Array | undefined {
    return this.#items.get(this.#spanOf(key))
  }

  set(key: Key, value: Span): void {
    this.#items.set(this.#spanOf(key), value)
  }

  /** Whether it was there. */
  delete(key: Key): boolean {
    return this.#items.delete(this.#spanOf(key))
  }

  /** The place of the first one that is not before this key. */
  placeOf(key: Key): number {
    return this.#items.placeOf(this.#spanOf(key))
  }

  keyAt(place: number): Key | undefined {
    const key = this.#items.keyAt(place)
    return key === undefined ? undefined : this.#form.read(key.subarray(this.#head.length))
  }

  valueAt(place: number): Uint8Array | undefined {
    return this.#items.valueAt(place)
  }

  /** Deletes the first ones. */
  shorten(count: number): void {
    const { start } = this
    for (let left = count; left > 0; left--) {
      const key = this.#items.keyAt(start)
      if (key !== undefined) this.#items.delete(spanOf(key))
    }
  }

  #spanOf(key: Key): Span {
    const size = this.#head.length
    const bytes = new Uint8Array(size + this.#form.sizeOf(key))
    for (let at = 0; at < size; at++) bytes[at] = this.#head[at] as number
    this.#form.write(key, bytes, size)
    return spanOf(bytes)
  }
}

/** What keys begin with: a letter, and numbers of 32 bits. */
export function headOf(letter: string, ...numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(1 + numbers.length * NUMBER_BYTES)
  bytes[0] = letter.charCodeAt(0)
  numbers.forEach((number, at) => {
    NUMBER.write(number, bytes, 1 + at * NUMBER_BYTES)
  })
  return bytes
}

/** Names that users give. */
export const NAME: KeyForm<Uint8Array> = {
  sizeOf: (name) => name.length,
  write: (name, bytes, at) => bytes.set(name, at),
  read: (bytes) => bytes,
}

export const NUMBER: KeyForm<number> = {
  sizeOf: () => NUMBER_BYTES,
  write: (number, bytes, at) => {
    for (let place = 0; place < NUMBER_BYTES; place++) {
      bytes[at + place] = number >>> (8 * (NUMBER_BYTES - 1 - place))
    }
  },
  read: (bytes) => bytes.reduce((number, byte) => number * 256 + byte, 0),
}

const NUMBER_BYTES = 4
const BYTE_MAX = 0xff
