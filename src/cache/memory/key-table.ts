import { CHAIN, HASH } from './entry.ts'

/**
 * Finds entries by the hash of their keys. Grows by one place at a time (linear hashing, Litwin,
 * VLDB '80), so that no request waits until a table was copied. Its memory is taken when it is
 * used.
 */
export class KeyTable {
  readonly #words: Int32Array
  readonly #heads: Int32Array
  /** Buckets below `#split` use one more bit of the hash than `#mask` has. */
  #mask = PLACES_MIN - 1
  #split = 0
  #count = 0

  /** `words` has the entries. */
  constructor(words: Int32Array, sizeBytes: number) {
    this.#words = words
    this.#heads = new Int32Array(Math.max(PLACES_MIN, Math.floor(sizeBytes / 4)))
  }

  /** The first entry at the place of this hash; the others follow by `CHAIN`. */
  first(hash: number): number {
    return this.#heads[this.#placeOf(hash)] as number
  }

  add(entry: number): void {
    this.#link(entry)
    this.#count++
    const placeCount = this.#mask + 1 + this.#split
    if (this.#count > placeCount && placeCount < this.#heads.length) this.#grow()
  }

  remove(entry: number): void {
    this.replace(entry, this.#words[entry + CHAIN] as number)
    this.#count--
  }

  /** Puts what follows `entry` in its place. */
  replace(entry: number, next: number): void {
    const place = this.#placeOf(this.#words[entry + HASH] as number)
    let before = this.#heads[place] as number
    if (before === entry) {
      this.#heads[place] = next
      return
    }
    while (this.#words[before + CHAIN] !== entry) before = this.#words[before + CHAIN] as number
    this.#words[before + CHAIN] = next
  }

  /**
   * Visits the entries of one bucket. Buckets are ordered by their reversed hash bits, which stays
   * valid when the table grows: a bucket splits into two adjacent ones.
   */
  scan(cursor: number, visit: (entry: number) => void): number {
    const place = this.#placeOf(reversed(cursor))
    let entry = this.#heads[place] as number
    while (entry !== 0) {
      const next = this.#words[entry + CHAIN] as number
      if (reversed(this.#words[entry + HASH] as number) >= cursor) visit(entry)
      entry = next
    }
    const isSplit = place < this.#split || place > this.#mask
    const width = 2 ** (32 - topBit(this.#mask + 1) - (isSplit ? 1 : 0))
    const next = (Math.floor(cursor / width) + 1) * width
    return next >= 2 ** 32 ? 0 : next
  }

  #placeOf(hash: number): number {
    const place = hash & this.#mask
    return place < this.#split ? hash & (this.#mask * 2 + 1) : place
  }

  #link(entry: number): void {
    const place = this.#placeOf(this.#words[entry + HASH] as number)
    this.#words[entry + CHAIN] = this.#heads[place] as number
    this.#heads[place] = entry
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

const PLACES_MIN = 16

function topBit(bits: number): number {
  return 31 - Math.clz32(bits)
}

/** The 32 bits in the opposite order, without a sign. */
function reversed(bits: number): number {
  let turned = ((bits >>> 1) & 0x55555555) | ((bits & 0x55555555) << 1)
  turned = ((turned >>> 2) & 0x33333333) | ((turned & 0x33333333) << 2)
  turned = ((turned >>> 4) & 0x0f0f0f0f) | ((turned & 0x0f0f0f0f) << 4)
  turned = ((turned >>> 8) & 0x00ff00ff) | ((turned & 0x00ff00ff) << 8)
  return ((turned >>> 16) | (turned << 16)) >>> 0
}
