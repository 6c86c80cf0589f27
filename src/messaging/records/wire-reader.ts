/** Error thrown when untrusted input does not match the expected format. */
export class MalformedError extends Error {}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** Place value after ten groups of seven bits, the most that a 64-bit varint needs. */
const VARINT_FACTOR_LIMIT = 2 ** 70

/**
 * Reads the primitive types of Kafka's protocol. Throws a `MalformedError` if the input is
 * truncated. 64-bit integers are exact up to 2^53, which no offset or timestamp reaches.
 */
export class WireReader {
  position: number
  readonly #bytes: Uint8Array
  readonly #view: DataView

  constructor(bytes: Uint8Array, position = 0) {
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.position = position
  }

  get remaining(): number {
    return this.#bytes.length - this.position
  }

  int8(): number {
    return this.#view.getInt8(this.skip(1))
  }

  int16(): number {
    return this.#view.getInt16(this.skip(2))
  }

  int32(): number {
    return this.#view.getInt32(this.skip(4))
  }

  int64(): number {
    const at = this.skip(8)
    return this.#view.getInt32(at) * 2 ** 32 + this.#view.getUint32(at + 4)
  }

  /** Reads an unsigned varint: seven bits per byte, least significant group first. */
  unsignedVarint(): number {
    let value = 0
    for (let factor = 1; factor < VARINT_FACTOR_LIMIT; factor *= 128) {
      const byte = this.#view.getUint8(this.skip(1))
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
    throw new MalformedError('a varint has more than ten bytes')
  }

  /** Reads a zigzag-encoded varint or varlong. */
  varint(): number {
    const zigzag = this.unsignedVarint()
    return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2
  }

  /** Returns the next `size` bytes as a view, not a copy. */
  bytes(size: number): Uint8Array {
    const start = this.skip(size)
    return this.#bytes.subarray(start, this.position)
  }

  /** Reads `size` bytes as UTF-8. Invalid sequences become U+FFFD, as in Kafka. */
  text(size: number): string {
    return decoder.decode(this.bytes(size))
  }

  /** Advances by `size` bytes, and returns the previous position. */
  skip(size: number): number {
    if (size < 0 || size > this.remaining) {
      throw new MalformedError(
        `the declared length ${size} is invalid (${this.remaining} bytes are left)`,
      )
    }
    this.position += size
    return this.position - size
  }
}
