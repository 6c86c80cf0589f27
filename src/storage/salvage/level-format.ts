/**
 * What LevelDB's tables and logs have in common. Its own reader cannot be used on damaged files:
 * through the binding it verifies no checksums, and it does not say what it has skipped.
 */

/** One version of a key. The one with the highest `sequence` counts. Without a value it is deleted. */
export type LevelWrite = {
  readonly key: Uint8Array
  readonly sequence: number
  readonly value: Uint8Array | undefined
}

/** Bytes of a file that fail their checksum. */
export type Gap = { readonly gapBytes: number }

/** Reads LevelDB's little-endian numbers. Throws a RangeError when bytes are missing. */
export class LevelReader {
  readonly #bytes: Uint8Array
  #offset = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  get isAtEnd(): boolean {
    return this.#offset === this.#bytes.length
  }

  bytes(size: number): Uint8Array {
    if (this.#offset + size > this.#bytes.length) throw new RangeError('bytes are missing')
    this.#offset += size
    return this.#bytes.subarray(this.#offset - size, this.#offset)
  }

  fixed(size: number): number {
    return littleEndian(this.bytes(size))
  }

  varint(): number {
    for (let value = 0, factor = 1; ; factor *= 128) {
      const byte = this.#bytes[this.#offset++]
      if (byte === undefined) throw new RangeError('bytes are missing')
      value += (byte & 127) * factor
      if (byte < 128) return value
    }
  }

  /** Bytes after their length. */
  sized(): Uint8Array {
    return this.bytes(this.varint())
  }
}

export function littleEndian(bytes: Uint8Array): number {
  let value = 0
  for (let at = bytes.length - 1; at >= 0; at--) value = value * 256 + (bytes[at] as number)
  return value
}

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let value = byte
  for (let bit = 0; bit < 8; bit++) value = (value >>> 1) ^ (value & 1 ? 0x82f6_3b78 : 0)
  return value
})

/** The CRC-32C of the bytes that gave `previous`, followed by `bytes`. */
export function crc32c(bytes: Uint8Array, previous = 0): number {
  let crc = ~previous
  for (let at = 0; at < bytes.length; at++) {
    crc = (crc >>> 8) ^ (CRC_TABLE[(crc ^ (bytes[at] as number)) & 255] as number)
  }
  return ~crc >>> 0
}

/** Whether the four bytes at `offset` are this CRC as LevelDB stores it: rotated and shifted. */
export function isStoredCrc(file: Uint8Array, offset: number, crc: number): boolean {
  const masked = (((crc >>> 15) | (crc << 17)) + 0xa282_ead8) >>> 0
  return offset + 4 <= file.length && littleEndian(file.subarray(offset, offset + 4)) === masked
}
