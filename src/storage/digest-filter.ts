import type { Digest } from '../base/ids.ts'

/** Filter size: 8 MiB. With a million chunks (4 TB), the false positive rate is 1 in 10⁵. */
const FILTER_BITS_LOG2 = 26

/**
 * Bits set per digest. Each bit position comes from a different part of the digest, which is
 * uniformly distributed.
 */
const BITS_PER_DIGEST = 4

/** Size of each part of a digest, as an integer and in hex digits. */
const PART_BITS = 32
const PART_HEX_DIGITS = PART_BITS / 4

/**
 * A Bloom filter of digests (Bloom 1970): a fixed-size set with false positives, but no false
 * negatives.
 */
export class DigestFilter {
  readonly #bits = new Uint8Array(2 ** FILTER_BITS_LOG2 / 8)

  add(digest: Digest): void {
    for (let i = 0; i < BITS_PER_DIGEST; i++) {
      const position = bitPosition(digest, i)
      const index = byteIndex(position)
      const byte = this.#bits[index] as number
      this.#bits[index] = byte | bitMask(position)
    }
  }

  mayHave(digest: Digest): boolean {
    for (let i = 0; i < BITS_PER_DIGEST; i++) {
      const position = bitPosition(digest, i)
      const byte = this.#bits[byteIndex(position)] as number
      if ((byte & bitMask(position)) === 0) return false
    }
    return true
  }
}

function byteIndex(position: number): number {
  return position >>> 3
}

function bitMask(position: number): number {
  return 1 << (position & 7)
}

/** Returns a bit position in the filter, from the high bits of one part of the digest. */
function bitPosition(digest: Digest, partIndex: number): number {
  const start = partIndex * PART_HEX_DIGITS
  const part = Number.parseInt(digest.slice(start, start + PART_HEX_DIGITS), 16)
  return part >>> (PART_BITS - FILTER_BITS_LOG2)
}
