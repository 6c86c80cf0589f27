import { assert } from './assert.ts'
import { text, UTF8_BYTES_PER_UNIT } from './bytes.ts'
import { transientBytes } from './transient.ts'

const encoder = new TextEncoder()

/**
 * Returns a new array with the bytes that `write` writes. `BinaryReader` decodes them. Numbers are
 * big-endian, so the encoded bytes sort like the numbers.
 */
export function encodeBinary(write: (writer: BinaryWriter) => void): Uint8Array {
  return encode(write, (sizeBytes) => new Uint8Array(sizeBytes))
}

/** Encodes like `encodeBinary`, but allocates the result with `transientBytes`. */
export function encodeTransient(write: (writer: BinaryWriter) => void): Uint8Array {
  return encode(write, transientBytes)
}

function encode(
  write: (writer: BinaryWriter) => void,
  allocate: (sizeBytes: number) => Uint8Array,
): Uint8Array {
  const start = sharedWriter.size
  try {
    write(sharedWriter)
    const bytes = allocate(sharedWriter.size - start)
    sharedWriter.copyTo(bytes, start)
    return bytes
  } finally {
    sharedWriter.size = start
  }
}

/** The writer that `encodeBinary` passes to its callback. It is only valid during that call. */
export class BinaryWriter {
  size = 0
  #bytes = new Uint8Array(4_096)

  uint8(value: number): this {
    return this.#writeNumber(value, 1)
  }

  uint16(value: number): this {
    return this.#writeNumber(value, 2)
  }

  uint32(value: number): this {
    return this.#writeNumber(value, 4)
  }

  /** Writes a 48-bit number, which is large enough for counters that must never wrap. */
  uint48(value: number): this {
    return this.#writeNumber(value, 6)
  }

  /**
   * Writes `value` as UTF-8 with a four-byte length prefix, so that different lists of strings
   * never have the same encoding.
   */
  sizedText(value: string): this {
    const start = this.size
    // The encoded length is unknown until the text is written, so its prefix is filled in
    // afterwards.
    this.size += LENGTH_PREFIX_BYTES
    this.text(value)
    const end = this.size
    this.size = start
    this.uint32(end - start - LENGTH_PREFIX_BYTES)
    this.size = end
    return this
  }

  /** Writes `value` as UTF-8 without a length. Use it only where the length is known otherwise. */
  text(value: string): this {
    this.#reserve(value.length * UTF8_BYTES_PER_UNIT)
    const asciiBytes = this.#writeShortAscii(value)
    this.size += asciiBytes > 0 ? asciiBytes : this.#writeUtf8(value)
    return this
  }

  /** Writes `value` with a four-byte length prefix. */
  sizedBytes(value: Uint8Array): this {
    return this.uint32(value.length).bytes(value)
  }

  bytes(value: Uint8Array): this {
    this.#reserve(value.length)
    this.#bytes.set(value, this.size)
    this.size += value.length
    return this
  }

  /** Copies the bytes written since offset `start` into `target`. */
  copyTo(target: Uint8Array, start: number): void {
    target.set(this.#bytes.subarray(start, this.size))
  }

  /**
   * Writes a short ASCII string directly, and returns its length, or 0 for any other string. Most
   * strings are short names and numbers, for which `TextEncoder` and its subarray dominate the
   * cost.
   */
  #writeShortAscii(value: string): number {
    const { length } = value
    if (length > SHORT_TEXT_LENGTH_MAX) return 0
    for (let index = 0; index < length; index++) {
      const unit = value.charCodeAt(index)
      if (unit > ASCII_MAX) return 0
      this.#bytes[this.size + index] = unit
    }
    return length
  }

  #writeUtf8(value: string): number {
    return encoder.encodeInto(value, this.#bytes.subarray(this.size)).written
  }

  #writeNumber(value: number, size: number): this {
    const bitCount = 8 * size
    const isInRange = Number.isInteger(value) && value >= 0 && value < 2 ** bitCount
    assert(isInRange, 'the number does not fit in the given byte count')
    this.#reserve(size)
    let rest = value
    for (let position = this.size + size - 1; position >= this.size; position--) {
      // The array stores only the lowest byte of `rest`.
      this.#bytes[position] = rest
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
 * The writer for all encodings, shared because allocation dominates the cost. A nested encoding is
 * appended after the outer encoding's bytes.
 */
const sharedWriter = new BinaryWriter()

/** Decodes the output of `encodeBinary`. Throws a RangeError if the input is truncated. */
export class BinaryReader {
  readonly #bytes: Uint8Array
  #offset = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  uint8(): number {
    return this.#readNumber(1)
  }

  uint16(): number {
    return this.#readNumber(2)
  }

  uint32(): number {
    return this.#readNumber(4)
  }

  uint48(): number {
    return this.#readNumber(6)
  }

  sizedText(): string {
    return text(this.#take(this.uint32()))
  }

  /** Reads length-prefixed bytes. Returns a view, not a copy. */
  sizedBytes(): Uint8Array {
    return this.#take(this.uint32())
  }

  /** Whether all bytes have been read. */
  get isAtEnd(): boolean {
    return this.#offset === this.#bytes.length
  }

  /** Reads all remaining bytes. Returns a view, not a copy. */
  rest(): Uint8Array {
    return this.#take(this.#bytes.length - this.#offset)
  }

  #take(size: number): Uint8Array {
    const start = this.#skip(size)
    return this.#bytes.subarray(start, this.#offset)
  }

  #readNumber(size: number): number {
    let value = 0
    const start = this.#skip(size)
    for (let position = start; position < this.#offset; position++) {
      value = value * 256 + (this.#bytes[position] as number)
    }
    return value
  }

  /** Advances by `size` bytes, and returns the previous offset. */
  #skip(size: number): number {
    const start = this.#offset
    const missing = start + size - this.#bytes.length
    if (missing > 0) throw new RangeError(`${missing} bytes missing`)
    this.#offset = start + size
    return start
  }
}

/**
 * Length limit for the ASCII fast path. It covers request ids, keys and paths. For longer strings
 * `TextEncoder` is as fast.
 */
const SHORT_TEXT_LENGTH_MAX = 64
const ASCII_MAX = 0x7f
const LENGTH_PREFIX_BYTES = 4
