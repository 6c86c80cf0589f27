import { assert } from './assert.ts'
import { text } from './bytes.ts'
import { transientBytes } from './transient.ts'

const encoder = new TextEncoder()

/**
 * Encodes what `write` writes into a new array; `BinaryReader` reads it back. Numbers are
 * big-endian, so bytes sort as the numbers do.
 */
export function encodeBinary(write: (writer: BinaryWriter) => void): Uint8Array {
  return encode(write, (sizeBytes) => new Uint8Array(sizeBytes))
}

/** The same in `transientBytes`. */
export function encodeTransient(write: (writer: BinaryWriter) => void): Uint8Array {
  return encode(write, transientBytes)
}

function encode(
  write: (writer: BinaryWriter) => void,
  allocate: (sizeBytes: number) => Uint8Array,
): Uint8Array {
  const start = shared.size
  try {
    write(shared)
    const bytes = allocate(shared.size - start)
    shared.copyTo(bytes, start)
    return bytes
  } finally {
    shared.size = start
  }
}

/** What `encodeBinary` lends to its caller. */
export class BinaryWriter {
  size = 0
  #bytes = new Uint8Array(4_096)

  uint8(value: number): this {
    return this.#number(value, 1)
  }

  uint16(value: number): this {
    return this.#number(value, 2)
  }

  uint32(value: number): this {
    return this.#number(value, 4)
  }

  /** For counters that never wrap. */
  uint48(value: number): this {
    return this.#number(value, 6)
  }

  /**
   * The UTF-8 bytes of `value` after their length in four bytes, so that two different lists never
   * have the same encoding.
   */
  sizedText(value: string): this {
    const start = this.size
    this.size += 4
    this.text(value)
    const end = this.size
    this.size = start
    this.uint32(end - start - 4)
    this.size = end
    return this
  }

  /** The UTF-8 bytes of `value` alone: only where their length is known otherwise. */
  text(value: string): this {
    this.#reserve(value.length * UTF8_BYTES_PER_UNIT)
    this.size += this.#shortText(value) || this.#anyText(value)
    return this
  }

  /** `value` behind its length in four bytes. */
  sizedBytes(value: Uint8Array): this {
    return this.uint32(value.length).bytes(value)
  }

  bytes(value: Uint8Array): this {
    this.#reserve(value.length)
    this.#bytes.set(value, this.size)
    this.size += value.length
    return this
  }

  /** All that has been written from `start` on. */
  copyTo(target: Uint8Array, start: number): void {
    target.set(this.#bytes.subarray(start, this.size))
  }

  /**
   * 0 when there is more to it: most texts are names and numbers, for which the encoder and its
   * view of the memory cost most.
   */
  #shortText(value: string): number {
    const { length } = value
    if (length > SHORT_UNITS) return 0
    for (let place = 0; place < length; place++) {
      const unit = value.charCodeAt(place)
      if (unit > ASCII_MAX) return 0
      this.#bytes[this.size + place] = unit
    }
    return length
  }

  #anyText(value: string): number {
    return encoder.encodeInto(value, this.#bytes.subarray(this.size)).written
  }

  #number(value: number, size: number): this {
    const isInRange = Number.isInteger(value) && value >= 0 && value < 2 ** (8 * size)
    assert(isInRange, 'the number does not fit in the given byte count')
    this.#reserve(size)
    let rest = value
    for (let at = this.size + size - 1; at >= this.size; at--) {
      this.#bytes[at] = rest
      rest = Math.floor(rest / 256)
    }
    this.size += size
    return this
  }

  #reserve(size: number): void {
    const needed = this.size + size
    if (needed <= this.#bytes.length) return
    const grown = new Uint8Array(Math.max(needed, 2 * this.#bytes.length))
    grown.set(this.#bytes)
    this.#bytes = grown
  }
}

/**
 * One buffer for all encodings, since allocating is what costs. A nested encoding is stacked on
 * top.
 */
const shared = new BinaryWriter()

/** Reads what `encodeBinary` wrote. Throws a RangeError when bytes are missing. */
export class BinaryReader {
  readonly #bytes: Uint8Array
  #offset = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  uint8(): number {
    return this.#number(1)
  }

  uint16(): number {
    return this.#number(2)
  }

  uint32(): number {
    return this.#number(4)
  }

  uint48(): number {
    return this.#number(6)
  }

  sizedText(): string {
    return text(this.#take(this.uint32()))
  }

  /** A view, not a copy. */
  sizedBytes(): Uint8Array {
    return this.#take(this.uint32())
  }

  /** Whether everything has been read. */
  get isAtEnd(): boolean {
    return this.#offset === this.#bytes.length
  }

  /** Everything not read yet: a view, not a copy. */
  rest(): Uint8Array {
    return this.#take(this.#bytes.length - this.#offset)
  }

  #take(size: number): Uint8Array {
    const start = this.#skip(size)
    return this.#bytes.subarray(start, this.#offset)
  }

  #number(size: number): number {
    let value = 0
    for (let at = this.#skip(size); at < this.#offset; at++) {
      value = value * 256 + (this.#bytes[at] as number)
    }
    return value
  }

  /** Gives where the skipped bytes begin. */
  #skip(size: number): number {
    const start = this.#offset
    const missing = start + size - this.#bytes.length
    if (missing > 0) throw new RangeError(`${missing} bytes missing`)
    this.#offset = start + size
    return start
  }
}

/** A request id, a key or a path; from here on the encoder is as fast. */
const SHORT_UNITS = 64
const ASCII_MAX = 0x7f

/** At most: a unit of UTF-16 becomes up to three bytes, a pair of them four. */
const UTF8_BYTES_PER_UNIT = 3
