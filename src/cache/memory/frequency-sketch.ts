import type { Arena } from './arena.ts'

/**
 * Estimates how often keys were used of late, up to 15 times, in four of the bits of a few words
 * each (TinyLFU, Einziger et al., ACM ToS 2017). Ages by halving all counts after a number of uses.
 * The table lies in the arena.
 */
export class FrequencySketch {
  readonly #arena: Arena
  #table = 0
  /** Groups of `GROUP_WORDS`, minus one; a power of two. */
  #mask = -1
  #uses = 0
  #usesMax = 0

  constructor(arena: Arena) {
    this.#arena = arena
  }

  /**
   * Adapts to so many entries, of `capacity`. Without room for a larger table the smaller one goes
   * on, and estimates worse.
   */
  fit(entryCount: number, capacity: number): void {
    this.#usesMax = Math.max(capacity, ENTRIES_MIN) * USES_PER_ENTRY
    while ((this.#mask + 1) * ENTRIES_PER_GROUP < entryCount) if (!this.#double()) return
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
    let least = COUNT_MAX
    for (let row = 0; row < ROWS; row++) {
      const counter = (counters >>> (row * 8)) & 31
      const word = this.#arena.words[group + row * ROW_WORDS + (counter >> 3)] as number
      least = Math.min(least, (word >>> ((counter & 7) * 4)) & COUNT_MAX)
    }
    return least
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
      const place = group + row * ROW_WORDS + (counter >> 3)
      const shift = (counter & 7) * 4
      const word = words[place] as number
      if (((word >>> shift) & COUNT_MAX) === COUNT_MAX) continue
      words[place] = word + (1 << shift)
      isAdded = true
    }
    if (isAdded && ++this.#uses >= this.#usesMax) this.#age()
  }

  #age(): void {
    const { words } = this.#arena
    const end = this.#table + 1 + (this.#mask + 1) * GROUP_WORDS
    for (let place = this.#table + 1; place < end; place++) {
      words[place] = ((words[place] as number) >>> 1) & 0x77777777
    }
    this.#uses >>= 1
  }

  /**
   * Both halves of the new table get the old counts: one more bit of the hash distinguishes them
   * from now on.
   */
  #double(): boolean {
    const { words } = this.#arena
    const before = (this.#mask + 1) * GROUP_WORDS
    const size = Math.max(GROUP_WORDS, before * 2)
    const table = this.#arena.allocate(size)
    if (table === 0) return false
    if (before === 0) words.fill(0, table + 1, table + 1 + size)
    const old = this.#table + 1
    for (let at = 0; at < size && before > 0; at += before) {
      words.copyWithin(table + 1 + at, old, old + before)
    }
    if (before > 0) this.#arena.free(this.#table)
    this.#table = table
    this.#mask = size / GROUP_WORDS - 1
    return true
  }
}

/** 128 counters of four bits: 32 for each row. */
const GROUP_WORDS = 16
const ROWS = 4
/** Twice the memory that Caffeine takes, which brings half a point where estimates decide. */
const ENTRIES_PER_GROUP = 4
const ROW_WORDS = 4
const COUNT_MAX = 15

/** As measured by the authors; small caches need more, or chance decides. */
const USES_PER_ENTRY = 10
const ENTRIES_MIN = 256

/**
 * Two rounds of hash-prospector's functions, as Caffeine uses them, since the key table uses the
 * lowest bits of the hash too.
 */
function spread(hash: number): number {
  let mixed = hash ^ (hash >>> 17)
  mixed = Math.imul(mixed, 0xed5ad4bb)
  mixed ^= mixed >>> 11
  mixed = Math.imul(mixed, 0xac4c1b51)
  return mixed ^ (mixed >>> 15)
}

function respread(mixed: number): number {
  const more = Math.imul(mixed, 0x31848bab)
  return more ^ (more >>> 14)
}
