import type { Arena } from './arena.ts'

/**
 * Estimates how often each key was used recently, up to 15 times, with four-bit counters (TinyLFU,
 * Einziger et al., ACM ToS 2017). All counters are halved after a number of uses. The table is
 * stored in the arena.
 */
export class FrequencySketch {
  readonly #arena: Arena
  #table = 0
  /** Number of counter groups minus one. The number of groups is a power of two. */
  #mask = -1
  #uses = 0
  #usesMax = 0

  constructor(arena: Arena) {
    this.#arena = arena
  }

  /**
   * Sizes the sketch for `entryCount` entries in a cache that can hold `capacity`. If there is no
   * memory for a larger table, the current table stays in use and its estimates are less accurate.
   */
  fit(entryCount: number, capacity: number): void {
    this.#usesMax = Math.max(capacity, ENTRIES_MIN) * USES_PER_ENTRY
    while ((this.#mask + 1) * ENTRIES_PER_GROUP < entryCount) {
      if (!this.#double()) return
    }
  }

  release(): void {
    if (this.#table !== 0) this.#arena.free(this.#table)
    this.#table = 0
    this.#mask = -1
  }

  frequencyOf(hash: number): number {
    if (this.#mask < 0) return 0
    const block = spread(hash)
    const counters = respread(block)
    const group = this.#table + 1 + (block & this.#mask) * GROUP_WORDS
    let min = COUNT_MAX
    for (let row = 0; row < ROWS; row++) {
      const counter = (counters >>> (row * 8)) & 31
      const word = this.#arena.words[group + row * ROW_WORDS + (counter >> 3)] as number
      min = Math.min(min, (word >>> ((counter & 7) * 4)) & COUNT_MAX)
    }
    return min
  }

  add(hash: number): void {
    if (this.#mask < 0) return
    const { words } = this.#arena
    const block = spread(hash)
    const counters = respread(block)
    const group = this.#table + 1 + (block & this.#mask) * GROUP_WORDS
    let isAdded = false
    for (let row = 0; row < ROWS; row++) {
      const counter = (counters >>> (row * 8)) & 31
      const address = group + row * ROW_WORDS + (counter >> 3)
      const shift = (counter & 7) * 4
      const word = words[address] as number
      if (((word >>> shift) & COUNT_MAX) === COUNT_MAX) continue
      words[address] = word + (1 << shift)
      isAdded = true
    }
    if (!isAdded) return
    this.#uses++
    if (this.#uses >= this.#usesMax) this.#age()
  }

  #age(): void {
    const { words } = this.#arena
    const end = this.#table + 1 + (this.#mask + 1) * GROUP_WORDS
    for (let address = this.#table + 1; address < end; address++) {
      words[address] = ((words[address] as number) >>> 1) & 0x77777777
    }
    this.#uses >>= 1
  }

  /**
   * Doubles the table, and returns false if there is no memory. Both halves start with the old
   * counters, and one more bit of the hash selects between them.
   */
  #double(): boolean {
    const { words } = this.#arena
    const oldSize = (this.#mask + 1) * GROUP_WORDS
    const size = Math.max(GROUP_WORDS, oldSize * 2)
    const table = this.#arena.allocate(size)
    if (table === 0) return false
    if (oldSize === 0) words.fill(0, table + 1, table + 1 + size)
    const old = this.#table + 1
    for (let at = 0; at < size && oldSize > 0; at += oldSize) {
      words.copyWithin(table + 1 + at, old, old + oldSize)
    }
    if (oldSize > 0) this.#arena.free(this.#table)
    this.#table = table
    this.#mask = size / GROUP_WORDS - 1
    return true
  }
}

/** Size of a group: 128 four-bit counters, 32 for each row. */
const GROUP_WORDS = 16
const ROWS = 4
/**
 * This takes twice Caffeine's memory, and gains half a point of hit ratio where estimates matter.
 */
const ENTRIES_PER_GROUP = 4
const ROW_WORDS = 4
const COUNT_MAX = 15

/**
 * Uses per entry between two halvings, as measured by the TinyLFU authors. Small caches count as
 * `ENTRIES_MIN` entries, or their estimates would be mostly noise.
 */
const USES_PER_ENTRY = 10
const ENTRIES_MIN = 256

/**
 * Rehashes a key's hash, since the key table also uses its lowest bits. These are the two rounds of
 * hash-prospector functions that Caffeine uses.
 */
function spread(hash: number): number {
  let mixed = hash ^ (hash >>> 17)
  mixed = Math.imul(mixed, 0xed5ad4bb)
  mixed ^= mixed >>> 11
  mixed = Math.imul(mixed, 0xac4c1b51)
  return mixed ^ (mixed >>> 15)
}

function respread(mixed: number): number {
  const remixed = Math.imul(mixed, 0x31848bab)
  return remixed ^ (remixed >>> 14)
}
