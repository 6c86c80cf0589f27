/**
 * The CRC algorithms that S3 uses. All are reflected, and invert both the initial and the final
 * value. Multipart uploads need to continue a CRC and to combine two CRCs, and the libraries for
 * CRC-32C and CRC-64 do not support both.
 */

const WORD_MASK = 0xffff_ffffn

const TABLE_COUNT = 8
const TABLE_ENTRIES = 256
const WORDS_PER_ENTRY = 2

export class Crc {
  readonly sizeBytes: number
  readonly #polynomial: bigint
  readonly #ones: bigint
  /** The highest bit, which represents x⁰ in reflected form. */
  readonly #highestBit: bigint
  /** Eight lookup tables of 256 entries, laid out as `entryIndex` describes. Built on first use. */
  #tables: Int32Array | undefined

  /** `polynomial` must be in reflected form. */
  constructor(sizeBytes: 4 | 8, polynomial: bigint) {
    this.sizeBytes = sizeBytes
    this.#polynomial = polynomial
    const sizeBits = BigInt(8 * sizeBytes)
    this.#ones = (1n << sizeBits) - 1n
    this.#highestBit = 1n << (sizeBits - 1n)
  }

  /** Continues the CRC `previous` over `bytes`, using the slicing-by-8 algorithm. */
  update(bytes: Uint8Array, previous = 0n): bigint {
    this.#tables ??= this.#makeTables()
    const tables = this.#tables
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    // Keep the state in two 32-bit words, since bigint arithmetic is slow.
    const state = previous ^ this.#ones
    let low = Number(state & WORD_MASK) | 0
    let high = Number(state >> 32n) | 0
    let at = 0
    for (; at + 8 <= bytes.length; at += 8) {
      const first = low ^ view.getInt32(at, true)
      const second = high ^ view.getInt32(at + 4, true)
      low = 0
      high = 0
      // Each of the eight bytes is looked up in the table for the number of bytes that follow it.
      for (let byte = 0; byte < 4; byte++) {
        const firstEntry = entryIndex(7 - byte, byteAt(first, byte))
        const secondEntry = entryIndex(3 - byte, byteAt(second, byte))
        low ^= (tables[firstEntry] as number) ^ (tables[secondEntry] as number)
        high ^= (tables[firstEntry + 1] as number) ^ (tables[secondEntry + 1] as number)
      }
    }
    // Process the remaining bytes one by one: shift the state right by a byte, and apply table 0.
    for (; at < bytes.length; at++) {
      const entry = entryIndex(0, byteAt(low, 0) ^ view.getUint8(at))
      low = ((low >>> 8) | (high << 24)) ^ (tables[entry] as number)
      high = (high >>> 8) ^ (tables[entry + 1] as number)
    }
    return joinWords(high, low) ^ this.#ones
  }

  /** Computes the CRC of concatenated parts from only their CRCs and sizes. */
  combine(parts: readonly { readonly crc: bigint; readonly sizeBytes: number }[]): bigint {
    const shifts = new Map<number, bigint>()
    let combined = 0n
    for (const { crc, sizeBytes } of parts) {
      // Appending n bits to a message multiplies its CRC by x^n.
      const sizeBits = 8 * sizeBytes
      const shift = shifts.get(sizeBytes) ?? this.#powerOfX(sizeBits)
      shifts.set(sizeBytes, shift)
      combined = this.#multiply(shift, combined) ^ crc
    }
    return combined
  }

  /** Returns x^exponent modulo the polynomial, by repeated squaring. */
  #powerOfX(exponent: number): bigint {
    let power = this.#highestBit
    let square = power >> 1n
    for (let rest = exponent; rest > 0; rest = Math.floor(rest / 2)) {
      if (rest % 2 === 1) power = this.#multiply(power, square)
      square = this.#multiply(square, square)
    }
    return power
  }

  #multiply(a: bigint, b: bigint): bigint {
    let product = 0n
    let term = b
    for (let bit = this.#highestBit; bit > 0n; bit >>= 1n) {
      if (a & bit) product ^= term
      term = this.#timesX(term)
    }
    return product
  }

  #timesX(value: bigint): bigint {
    return value & 1n ? (value >> 1n) ^ this.#polynomial : value >> 1n
  }

  #makeTables(): Int32Array {
    const tables = new Int32Array(TABLE_COUNT * TABLE_ENTRIES * WORDS_PER_ENTRY)
    for (let byte = 0; byte < TABLE_ENTRIES; byte++) {
      let value = BigInt(byte)
      for (let table = 0; table < TABLE_COUNT; table++) {
        for (let bit = 0; bit < 8; bit++) value = this.#timesX(value)
        tables.set([Number(value & WORD_MASK), Number(value >> 32n)], entryIndex(table, byte))
      }
    }
    return tables
  }
}

/** Returns the index of a table entry's low word. Its high word follows at the next index. */
function entryIndex(table: number, byte: number): number {
  return (table * TABLE_ENTRIES + byte) * WORDS_PER_ENTRY
}

/** Returns one byte of a 32-bit word. Position 0 is the least significant byte. */
function byteAt(word: number, position: number): number {
  return (word >>> (8 * position)) & 0xff
}

function joinWords(high: number, low: number): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)
}

export const CRCS = {
  CRC32: new Crc(4, 0xedb8_8320n),
  CRC32C: new Crc(4, 0x82f6_3b78n),
  CRC64NVME: new Crc(8, 0x9a6c_9329_ac4b_c9b5n),
}
