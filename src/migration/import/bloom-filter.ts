import { hash } from 'node:crypto'

/** Number of bits in the filter. */
const BIT_COUNT = 2 ** 27

/** Number of bits set per name: one for each 32-bit word of its SHA-256 digest. */
const POSITIONS_PER_NAME = 8
const WORD_BYTES = 4
const BITS_PER_BYTE = 8

/**
 * A probabilistic set of names with a fixed size of 16 MB. The false positive rate is below one in
 * a billion for a million names, and two in a thousand for ten million.
 */
export class BloomFilter {
  readonly #bytes = new Uint8Array(BIT_COUNT / BITS_PER_BYTE)

  add(name: string): void {
    for (const position of hashToPositions(name)) {
      const index = byteIndexOf(position)
      this.#bytes[index] = this.#byteAt(index) | maskOf(position)
    }
  }

  has(name: string): boolean {
    return hashToPositions(name).every((position) => {
      const byte = this.#byteAt(byteIndexOf(position))
      return (byte & maskOf(position)) !== 0
    })
  }

  #byteAt(index: number): number {
    return this.#bytes[index] ?? 0
  }
}

function byteIndexOf(position: number): number {
  return Math.floor(position / BITS_PER_BYTE)
}

function maskOf(position: number): number {
  return 1 << (position % BITS_PER_BYTE)
}

/** Hashes a name to its bit positions in the filter. */
function hashToPositions(name: string): readonly number[] {
  const digest = hash('sha256', name, 'buffer')
  return Array.from({ length: POSITIONS_PER_NAME }, (_, index) => {
    const word = digest.readUInt32LE(index * WORD_BYTES)
    return word % BIT_COUNT
  })
}
