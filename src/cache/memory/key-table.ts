import { WORD_BYTES } from './arena.ts'
import { reverseBits, topBit } from './bits.ts'
import { CHAIN, HASH } from './entry.ts'

/**
 * A hash table that finds entries by key hash. It grows by one bucket at a time (linear hashing,
 * Litwin, VLDB '80), so no request waits for a full rehash. Its memory is committed only when it is
 * used.
 */
export class KeyTable {
  readonly #words: Int32Array
  readonly #heads: Int32Array
  /** Buckets below `#split` use one more bit of the hash than `#mask` has. */
  #mask = BUCKETS_MIN - 1
  #split = 0
  #count = 0

  /** Creates a table of up to `sizeBytes` bytes for the entries in the arena `words`. */
  constructor(words: Int32Array, sizeBytes: number) {
    this.#words = words
    this.#heads = new Int32Array(Math.max(BUCKETS_MIN, Math.floor(sizeBytes / WORD_BYTES)))
  }

  /** Returns the first entry in the hash's bucket. The other entries are linked by `CHAIN`. */
  first(hash: number): number {
    return this.#heads[this.#bucketOf(hash)] as number
  }

  add(entry: number): void {
    this.#link(entry)
    this.#count++
    const bucketCount = this.#mask + 1 + this.#split
    if (this.#count > bucketCount && bucketCount < this.#heads.length) this.#grow()
  }

  remove(entry: number): void {
    this.#replaceLink(entry, this.#words[entry + CHAIN] as number)
    this.#count--
  }

  /** Replaces the link to `entry` in its bucket with a link to `next`. */
  #replaceLink(entry: number, next: number): void {
    const bucket = this.#bucketOf(this.#words[entry + HASH] as number)
    let previous = this.#heads[bucket] as number
    if (previous === entry) {
      this.#heads[bucket] = next
      return
    }
    while (this.#words[previous + CHAIN] !== entry) {
      previous = this.#words[previous + CHAIN] as number
    }
    this.#words[previous + CHAIN] = next
  }

  /**
   * Visits the entries of one bucket, and returns the next cursor, or 0 at the end. Buckets are
   * visited in the order of their reversed hash bits. A cursor survives growth, because the two
   * halves of a split bucket are adjacent in that order.
   */
  scan(cursor: number, visit: (entry: number) => void): number {
    const bucket = this.#bucketOf(reverseBits(cursor))
    let entry = this.#heads[bucket] as number
    while (entry !== 0) {
      const next = this.#words[entry + CHAIN] as number
      if (reverseBits(this.#words[entry + HASH] as number) >= cursor) visit(entry)
      entry = next
    }
    const isSplit = bucket < this.#split || bucket > this.#mask
    const hashBits = topBit(this.#mask + 1) + (isSplit ? 1 : 0)
    const cursorsPerBucket = 2 ** (32 - hashBits)
    const nextCursor = (Math.floor(cursor / cursorsPerBucket) + 1) * cursorsPerBucket
    return nextCursor >= 2 ** 32 ? 0 : nextCursor
  }

  #bucketOf(hash: number): number {
    const bucket = hash & this.#mask
    return bucket < this.#split ? hash & (this.#mask * 2 + 1) : bucket
  }

  #link(entry: number): void {
    const bucket = this.#bucketOf(this.#words[entry + HASH] as number)
    this.#words[entry + CHAIN] = this.#heads[bucket] as number
    this.#heads[bucket] = entry
  }

  #grow(): void {
    let entry = this.#heads[this.#split] as number
    this.#heads[this.#split] = 0
    this.#split++
    while (entry !== 0) {
      const next = this.#words[entry + CHAIN] as number
      this.#link(entry)
      entry = next
    }
    if (this.#split <= this.#mask) return
    this.#mask = this.#mask * 2 + 1
    this.#split = 0
  }
}

const BUCKETS_MIN = 16
