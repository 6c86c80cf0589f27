import { hash } from 'node:crypto'

/**
 * A probabilistic set of names with a fixed size of 16 MB. The false positive rate is below one in
 * a billion for a million names, and two in a thousand for ten million.
 */
export class BloomFilter {
  readonly #bits = new Uint8Array(2 ** 24)

  add(name: string): void {
    for (const bit of bitsOf(name)) this.#bits[bit >> 3] = this.#byte(bit) | (1 << (bit & 7))
  }

  has(name: string): boolean {
    return bitsOf(name).every((bit) => (this.#byte(bit) & (1 << (bit & 7))) !== 0)
  }

  #byte(bit: number): number {
    return this.#bits[bit >> 3] ?? 0
  }
}

/** Hashes a name to eight bit positions of 27 bits each. */
function bitsOf(name: string): readonly number[] {
  const digest = hash('sha256', name, 'buffer')
  return Array.from({ length: 8 }, (_, index) => digest.readUInt32LE(4 * index) >>> 5)
}
