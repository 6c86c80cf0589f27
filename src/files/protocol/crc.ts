/**
 * The CRC algorithms that S3 uses. All are reflected, and invert both the initial and the final
 * value. Multipart uploads need to continue a CRC and to combine two CRCs, and the libraries for
 * CRC-32C and CRC-64 do not support both.
 */

const WORD_MASK = 0xffff_ffffn

export class Crc {
  readonly sizeBytes: number
  readonly #polynomial: bigint
  readonly #ones: bigint
  /** Eight lookup tables of 256 entries, each with a low and a high word. Built on first use. */
  #tables: Int32Array | undefined

  /** `polynomial` must be in reflected form. */
  constructor(sizeBytes: 4 | 8, polynomial: bigint) {
    this.sizeBytes = sizeBytes
    this.#polynomial = polynomial
    this.#ones = (1n << BigInt(8 * sizeBytes)) - 1n
  }

  /** Continues the CRC `previous` over `bytes`, using the slicing-by-8 algorithm. */
  update(bytes: Uint8Array, previous = 0n): bigint {
    this.#tables ??= this.#makeTables()
    const tables = this.#tables
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    let low = Number((previous ^ this.#ones) & WORD_MASK) | 0
    let high = Number((previous ^ this.#ones) >> 32n) | 0
    let at = 0
    for (; at + 8 <= bytes.length; at += 8) {
      const first = low ^ view.getInt32(at, true)
      const second = high ^ view.getInt32(at + 4, true)
      low = 0
      high = 0
      for (let byte = 0; byte < 4; byte++) {
        const a = (((7 - byte) << 8) | ((first >>> (8 * byte)) & 255)) << 1
        const b = (((3 - byte) << 8) | ((second >>> (8 * byte)) & 255)) << 1
        low ^= (tables[a] as number) ^ (tables[b] as number)
        high ^= (tables[a + 1] as number) ^ (tables[b + 1] as number)
      }
    }
    for (; at < bytes.length; at++) {
      const entry = ((low ^ view.getUint8(at)) & 255) << 1
      low = ((low >>> 8) | (high << 24)) ^ (tables[entry] as number)
      high = (high >>> 8) ^ (tables[entry + 1] as number)
    }
    return ((BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)) ^ this.#ones
  }

  /** Computes the CRC of concatenated parts from only their CRCs and sizes. */
  combine(parts: readonly { readonly crc: bigint; readonly sizeBytes: number }[]): bigint {
    const shifts = new Map<number, bigint>()
    let combined = 0n
    for (const { crc, sizeBytes } of parts) {
      const shift = shifts.get(sizeBytes) ?? this.#powerOfX(8 * sizeBytes)
      shifts.set(sizeBytes, shift)
      combined = this.#multiply(shift, combined) ^ crc
    }
    return combined
  }

  /** Returns x^exponent modulo the polynomial. The highest bit represents x⁰. */
  #powerOfX(exponent: number): bigint {
    let power = this.#ones ^ (this.#ones >> 1n)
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
    for (let bit = this.#ones ^ (this.#ones >> 1n); bit > 0n; bit >>= 1n) {
      if (a & bit) product ^= term
      term = this.#timesX(term)
    }
    return product
  }

  #timesX(value: bigint): bigint {
    return value & 1n ? (value >> 1n) ^ this.#polynomial : value >> 1n
  }

  #makeTables(): Int32Array {
    const tables = new Int32Array(8 * 256 * 2)
    for (let byte = 0; byte < 256; byte++) {
      let value = BigInt(byte)
      for (let table = 0; table < 8; table++) {
        for (let bit = 0; bit < 8; bit++) value = this.#timesX(value)
        tables.set([Number(value & WORD_MASK), Number(value >> 32n)], (table * 256 + byte) * 2)
      }
    }
    return tables
  }
}

export const CRCS = {
  CRC32: new Crc(4, 0xedb8_8320n),
  CRC32C: new Crc(4, 0x82f6_3b78n),
  CRC64NVME: new Crc(8, 0x9a6c_9329_ac4b_c9b5n),
}
