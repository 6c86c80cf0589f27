import type { Digest } from '../base/ids.ts'

/** Filter size: 8 MiB. With a million chunks (4 TB), the false positive rate is 1 in 10⁵. */
const FILTER_BITS_LOG2 = 26

/**
 * Bits set per digest. Each position comes from 8 hex digits of the digest, which are uniformly
 * distributed.
 */
const BITS_PER_DIGEST = 4

/**
 * A Bloom filter of digests (Bloom 1970): a fixed-size set with false positives, but no false
 * negatives.
 */
export class DigestFilter {
  readonly #bits = new Uint8Array(2 ** FILTER_BITS_LOG2 / 8)

  add(digest: Digest): void {
    for (let i = 0; i < BITS_PER_DIGEST; i++) {
      const position = positionOf(digest, i)
      const byte = this.#bits[position >>> 3] as number
      this.#bits[position >>> 3] = byte | bitMask(position)
    }
  }

  mayHave(digest: Digest): boolean {
    for (let i = 0; i < BITS_PER_DIGEST; i++) {
      const position = positionOf(digest, i)
      const byte = this.#bits[position >>> 3] as number
      if ((byte & bitMask(position)) === 0) return false
    }
    return true
  }
}

function bitMask(position: number): number {
  return 1 << (position & 7)
}

function positionOf(digest: Digest, i: number): number {
  return Number.parseInt(digest.slice(8 * i, 8 * i + 8), 16) >>> (32 - FILTER_BITS_LOG2)
}
