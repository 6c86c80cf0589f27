/**
 * Encodings that LevelDB's tables and logs share. LevelDB's own reader is unsuitable for damaged
 * files: through the binding it verifies no checksums, and it does not report what it has skipped.
 */

/**
 * One version of a key. The version with the highest `sequence` wins. An undefined value is a
 * delete.
 */
export type LevelWrite = {
  readonly key: Uint8Array
  readonly sequence: number
  readonly value: Uint8Array | undefined
}

/** A range of a file that is damaged or cannot be decoded. */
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

  /** Reads an unsigned integer of `size` bytes. */
  fixed(size: number): number {
    return littleEndian(this.bytes(size))
  }

  /**
   * Reads an integer that has seven bits per byte, lowest bits first. The high bit of a byte means
   * that another byte follows.
   */
  varint(): number {
    let value = 0
    for (let factor = 1; ; factor *= 0x80) {
      const byte = this.#bytes[this.#offset]
      this.#offset++
      if (byte === undefined) throw new RangeError('bytes are missing')
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
  }

  /** Reads a byte string that is prefixed with its length. */
  sized(): Uint8Array {
    return this.bytes(this.varint())
  }
}

export function littleEndian(bytes: Uint8Array): number {
  let value = 0
  for (let i = bytes.length - 1; i >= 0; i--) value = value * 256 + (bytes[i] as number)
  return value
}

const CRC_BYTES = 4

/** The Castagnoli polynomial of CRC-32C, in reversed bit order. */
const CRC_POLYNOMIAL = 0x82f6_3b78

/** The constant that LevelDB adds to mask a CRC: `kMaskDelta` in its `util/crc32c.h`. */
const CRC_MASK_DELTA = 0xa282_ead8

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let value = byte
  for (let bit = 0; bit < 8; bit++) {
    const isLowBitSet = (value & 1) === 1
    value >>>= 1
    if (isLowBitSet) value ^= CRC_POLYNOMIAL
  }
  return value
})

/**
 * Returns the CRC-32C of `bytes`. Pass the CRC of the preceding bytes as `previous` to continue it.
 */
export function crc32c(bytes: Uint8Array, previous = 0): number {
  let crc = ~previous
  for (let i = 0; i < bytes.length; i++) {
    const tableIndex = (crc ^ (bytes[i] as number)) & 0xff
    crc = (crc >>> 8) ^ (CRC_TABLE[tableIndex] as number)
  }
  return ~crc >>> 0
}

/**
 * Reports whether the four bytes at `offset` are `crc` in LevelDB's masked form: rotated, plus a
 * constant.
 */
export function isStoredCrc(file: Uint8Array, offset: number, crc: number): boolean {
  const end = offset + CRC_BYTES
  if (end > file.length) return false
  const rotated = (crc >>> 15) | (crc << 17)
  const masked = (rotated + CRC_MASK_DELTA) >>> 0
  return littleEndian(file.subarray(offset, end)) === masked
}
