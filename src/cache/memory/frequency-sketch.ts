import { type Arena, TAG_WORDS } from './arena.ts'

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
    const groupHash = spread(hash)
    const counterHash = respread(groupHash)
    const group = this.#groupAddress(groupHash)
    let min = COUNT_MAX
    for (let row = 0; row < ROWS; row++) {
      const counter = counterIndex(counterHash, row)
      const word = this.#arena.words[group + wordOffset(row, counter)] as number
      const count = (word >>> bitOffset(counter)) & COUNT_MAX
      min = Math.min(min, count)
    }
    return min
  }

  add(hash: number): void {
    if (this.#mask < 0) return
    const { words } = this.#arena
    const groupHash = spread(hash)
    const counterHash = respread(groupHash)
    const group = this.#groupAddress(groupHash)
    let isAdded = false
    for (let row = 0; row < ROWS; row++) {
      const counter = counterIndex(counterHash, row)
      const address = group + wordOffset(row, counter)
      const shift = bitOffset(counter)
      const word = words[address] as number
      if (((word >>> shift) & COUNT_MAX) === COUNT_MAX) continue
      words[address] = word + (1 << shift)
      isAdded = true
    }
    if (!isAdded) return
    this.#uses++
    if (this.#uses >= this.#usesMax) this.#halveCounters()
  }

  #groupAddress(groupHash: number): number {
    return this.#table + TAG_WORDS + (groupHash & this.#mask) * GROUP_WORDS
  }

  #halveCounters(): void {
    const { words } = this.#arena
    const start = this.#table + TAG_WORDS
    const end = start + (this.#mask + 1) * GROUP_WORDS
    for (let address = start; address < end; address++) {
      // The mask clears the bit that each counter has received from its neighbor.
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
    const start = table + TAG_WORDS
    if (oldSize === 0) {
      words.fill(0, start, start + size)
    } else {
      const oldStart = this.#table + TAG_WORDS
      words.copyWithin(start, oldStart, oldStart + oldSize)
      words.copyWithin(start + oldSize, oldStart, oldStart + oldSize)
      this.#arena.free(this.#table)
    }
    this.#table = table
    this.#mask = size / GROUP_WORDS - 1
    return true
  }
}

/** Size of a group: 128 four-bit counters, 32 for each row. */
const GROUP_WORDS = 16
const ROWS = 4
/**
 * Entries per counter group. This takes twice the memory of Caffeine's sketch, and improves the hit
 * ratio by half a percentage point in workloads that depend on the estimates.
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

/** Selects one of a row's 32 counters. Each row uses a different byte of the hash. */
function counterIndex(counterHash: number, row: number): number {
  return (counterHash >>> (row * 8)) & 31
}

/** Returns the offset of a counter's word within its group. A word holds eight counters. */
function wordOffset(row: number, counter: number): number {
  return row * ROW_WORDS + (counter >> 3)
}

/** Returns the position of a counter's four bits within its word. */
function bitOffset(counter: number): number {
  return (counter & 7) * 4
}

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
