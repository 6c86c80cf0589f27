import { type Span, spanOf } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'

/** An encoding of keys whose byte order matches the order of the keys. */
export type KeyCodec<Key> = {
  sizeOf(key: Key): number
  write(key: Key, bytes: Uint8Array, at: number): void
  read(bytes: Uint8Array): Key
}

/**
 * The items of a collection whose keys share a prefix. Methods take and return keys without the
 * prefix. Indexes refer to the whole collection, so they shift whenever an earlier item is added or
 * deleted.
 */
export class Section<Key> {
  readonly #items: Collection
  readonly #prefix: Uint8Array
  readonly #codec: KeyCodec<Key>

  constructor(items: Collection, prefix: Uint8Array, codec: KeyCodec<Key>) {
    this.#items = items
    this.#prefix = prefix
    this.#codec = codec
  }

  /** Index of the first item. */
  get start(): number {
    return this.#items.lowerBound(spanOf(this.#prefix))
  }

  /** Index after the last item. */
  get end(): number {
    // Find the smallest key after all keys with the prefix, by incrementing the prefix as a number.
    let size = this.#prefix.length
    while (this.#prefix[size - 1] === BYTE_MAX) size--
    const next = this.#prefix.slice(0, size)
    next[size - 1] = (next[size - 1] as number) + 1
    return this.#items.lowerBound(spanOf(next))
  }

  get count(): number {
    return this.end - this.start
  }

  has(key: Key): boolean {
    return this.#items.has(this.#encodeKey(key))
  }

  get(key: Key): Uint8Array | undefined {
    return this.#items.get(this.#encodeKey(key))
  }

  set(key: Key, value: Span): void {
    this.#items.set(this.#encodeKey(key), value)
  }

  /** Deletes an item, and reports whether it existed. */
  delete(key: Key): boolean {
    return this.#items.delete(this.#encodeKey(key))
  }

  /** Returns the index of the first item whose key is not less than `key`. */
  lowerBound(key: Key): number {
    return this.#items.lowerBound(this.#encodeKey(key))
  }

  /** Returns the key at `index`. Does not check that the index is within this section. */
  keyAt(index: number): Key | undefined {
    const key = this.#items.keyAt(index)
    return key === undefined ? undefined : this.#codec.read(key.subarray(this.#prefix.length))
  }

  valueAt(index: number): Uint8Array | undefined {
    return this.#items.valueAt(index)
  }

  /** Deletes the first `count` items. */
  deleteFirst(count: number): void {
    const { start } = this
    for (let remaining = count; remaining > 0; remaining--) {
      const key = this.#items.keyAt(start)
      if (key !== undefined) this.#items.delete(spanOf(key))
    }
  }

  #encodeKey(key: Key): Span {
    const size = this.#prefix.length
    const bytes = new Uint8Array(size + this.#codec.sizeOf(key))
    for (let at = 0; at < size; at++) bytes[at] = this.#prefix[at] as number
    this.#codec.write(key, bytes, size)
    return spanOf(bytes)
  }
}

/** Builds a key prefix from a letter and 32-bit numbers. */
export function prefixOf(letter: string, ...numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(1 + numbers.length * NUMBER_BYTES)
  bytes[0] = letter.charCodeAt(0)
  numbers.forEach((number, at) => {
    NUMBER.write(number, bytes, 1 + at * NUMBER_BYTES)
  })
  return bytes
}

/** Encoding for user-defined names, which are stored unchanged. */
export const NAME: KeyCodec<Uint8Array> = {
  sizeOf: (name) => name.length,
  write: (name, bytes, at) => bytes.set(name, at),
  read: (bytes) => bytes,
}

/** Big-endian encoding for unsigned 32-bit numbers. */
export const NUMBER: KeyCodec<number> = {
  sizeOf: () => NUMBER_BYTES,
  write: (number, bytes, at) => {
    for (let index = 0; index < NUMBER_BYTES; index++) {
      const bytesAfter = NUMBER_BYTES - 1 - index
      bytes[at + index] = number >>> (bytesAfter * BITS_PER_BYTE)
    }
  },
  read: (bytes) => bytes.reduce((number, byte) => number * 256 + byte, 0),
}

const NUMBER_BYTES = 4
const BITS_PER_BYTE = 8
const BYTE_MAX = 0xff
