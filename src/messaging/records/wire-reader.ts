/** Bytes from outside do not have the form that they claim. */
export class MalformedError extends Error {}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/**
 * Reads the primitive types of Kafka's protocol. Throws a `MalformedError` when bytes are missing.
 * Numbers of 64 bits are exact up to 2^53, which no offset or time reaches.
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

  /** Seven bits in each byte, the lowest first. */
  unsignedVarint(): number {
    let value = 0
    for (let factor = 1; factor < 2 ** 70; factor *= 128) {
      const byte = this.#view.getUint8(this.skip(1))
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
    throw new MalformedError('a varint has more than ten bytes')
  }

  /** A varint or varlong in zigzag encoding. */
  varint(): number {
    const zigzag = this.unsignedVarint()
    return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2
  }

  /** A view, not a copy. */
  bytes(size: number): Uint8Array {
    return this.#bytes.subarray(this.skip(size), this.position)
  }

  /** Invalid UTF-8 becomes U+FFFD, as in Kafka. */
  text(size: number): string {
    return decoder.decode(this.bytes(size))
  }

  /** Gives where the skipped bytes begin. */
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
