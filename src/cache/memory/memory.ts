import { Arena, WORD_BYTES } from './arena.ts'
import { allocateBlocks, freeBlocks, wordsOf } from './blocks.ts'
import type { Content } from './content.ts'
import { CACHE_NUMBER_MASK, OWNER } from './entry.ts'
import { ExpiryQueue } from './expiry-queue.ts'
import { Items } from './items.ts'
import { KeyTable } from './key-table.ts'
import { HIGH_SHARE_MAX } from './priority.ts'

export type MemoryOptions = {
  /** Memory limit for all caches together, including their metadata. */
  readonly bytesMax: number
  readonly nowMs: number
  /** 64 random bits for the key hash, so that clients cannot construct colliding keys. */
  readonly seed: readonly [number, number]
}

/**
 * The memory that the caches of this process share. When it is full, entries are evicted from the
 * cache with the most evictable data.
 */
export class Memory {
  readonly arena: Arena
  readonly keys: KeyTable
  readonly expiries: ExpiryQueue
  readonly items: Items
  readonly seed: readonly [number, number]
  /** Maximum size of an entry's key and value together. */
  readonly entryBytesMax: number
  /** Maximum total size of one entry's items. */
  readonly itemsBytesMax: number
  readonly bytesMax: number
  /** Peak memory use of all entries. */
  peakBytes = 0
  #usedBytes = 0
  nowMs: number
  /** Changes whenever entry handles may have become invalid. */
  generation = 0
  /** Cache contents, indexed by the number that each entry stores in `OWNER`. */
  readonly #contents: (Content | undefined)[] = []
  /** Contents of cleared caches whose entries still have to be freed. */
  readonly #cleared: Content[] = []

  constructor({ bytesMax, nowMs, seed }: MemoryOptions) {
    const tableBytes = bytesMax / TABLE_DIVISOR
    this.arena = new Arena(bytesMax - tableBytes)
    this.keys = new KeyTable(this.arena.words, tableBytes)
    this.expiries = new ExpiryQueue(this.arena.words, nowMs)
    this.items = new Items(this.arena)
    this.seed = seed
    this.bytesMax = bytesMax
    this.entryBytesMax = bytesMax / ENTRY_DIVISOR
    this.itemsBytesMax = bytesMax / ITEMS_DIVISOR
    this.nowMs = nowMs
  }

  /** Memory used by the caches that never evict. */
  get unevictableBytes(): number {
    let words = 0
    for (const content of this.#contents) {
      if (content?.neverEvicts) words += content.words
    }
    return words * WORD_BYTES
  }

  /** How much of their share of the memory the caches that never evict have used. */
  get fillRatio(): number {
    return this.unevictableBytes / this.itemsBytesMax
  }

  /** Accounts for a change in memory use by `words`, which may be negative. */
  countWords(words: number): void {
    this.#usedBytes += words * WORD_BYTES
    if (this.#usedBytes > this.peakBytes) this.peakBytes = this.#usedBytes
  }

  /** Creates a content with an unused number, and registers it. */
  register(create: (number: number) => Content): Content {
    const free = this.#contents.indexOf(undefined)
    const number = free < 0 ? this.#contents.length : free
    const content = create(number)
    this.#contents[number] = content
    return content
  }

  /** Discards a content. Its entries can no longer be found, and are freed incrementally. */
  discard(content: Content): void {
    content.retire()
    this.#cleared.push(content)
  }

  /**
   * Advances the clock, and frees some expired or cleared entries and dropped items. Returns true
   * if more may remain.
   */
  advance(nowMs: number): boolean {
    this.nowMs = Math.max(this.nowMs, nowMs)
    const isExpiring = this.expiries.advance(this.nowMs, STEP_ENTRIES, this.#expire)
    const isFreeing = this.items.free(STEP_ENTRIES)
    const isClearing = this.#freeCleared(STEP_ENTRIES) && this.#cleared.length > 0
    return isClearing || isExpiring || isFreeing
  }

  /** Allocates blocks, evicting entries other than `kept` if necessary. Returns 0 on failure. */
  allocate(headWords: number, sizeBytes: number, kept = 0): number {
    for (;;) {
      const blocks = allocateBlocks(this.arena, headWords, sizeBytes)
      if (blocks !== 0) return blocks
      // Free discarded items and entries before evicting live entries.
      if (this.items.free(STEP_ITEMS) || this.#freeCleared(1)) continue
      if (!this.#evict(kept)) return 0
    }
  }

  /** Frees an entry and returns its size in words. The caller updates the eviction order. */
  free(entry: number): number {
    const words = wordsOf(this.arena, entry) + this.items.drop(entry)
    this.generation++
    this.keys.remove(entry)
    this.expiries.remove(entry)
    freeBlocks(this.arena, entry)
    return words
  }

  readonly #expire = (entry: number): void => {
    const number = (this.arena.words[entry + OWNER] as number) & CACHE_NUMBER_MASK
    this.#contents[number]?.expire(entry)
  }

  /**
   * Evicts one entry other than `kept`, preferably from the cache with the most evictable data.
   * Returns false if no cache has such an entry to evict.
   */
  #evict(kept: number): boolean {
    let unevictableWords = 0
    let highWords = 0
    for (const content of this.#contents) {
      if (content === undefined) continue
      if (content.neverEvicts) unevictableWords += content.words
      else highWords += content.highWords
    }
    const sparesHigh = highWords <= (this.arena.words.length - unevictableWords) * HIGH_SHARE_MAX
    let largest: Content | undefined
    let largestWords = 0
    for (const content of this.#contents) {
      if (content === undefined || content.neverEvicts) continue
      const words = sparesHigh ? content.words - content.highWords : content.words
      if (words <= largestWords) continue
      largest = content
      largestWords = words
    }
    if (largest?.evict(kept, sparesHigh)) return true
    return this.#contents.some((content) => content?.evict(kept, sparesHigh))
  }

  /** Frees up to `limit` entries of cleared caches. Returns false if there was nothing to free. */
  #freeCleared(limit: number): boolean {
    for (let remaining = limit; remaining > 0; remaining--) {
      const content = this.#cleared.at(-1)
      if (content === undefined) return remaining < limit
      if (content.count > 0) {
        content.drop()
        continue
      }
      this.#cleared.pop()
      this.#contents[content.number] = undefined
    }
    return true
  }
}

/**
 * The key table takes 1/32 of the memory: one word per 128 bytes, the smallest common entry size.
 * Smaller entries share buckets.
 */
const TABLE_DIVISOR = 32
/** An entry may take 1/8 of the memory, so that it never displaces nearly all other entries. */
const ENTRY_DIVISOR = 8
/**
 * One entry's items may take half of the memory, so that there is always something else to evict.
 * The caches that never evict have the same limit together.
 */
const ITEMS_DIVISOR = 2

/** Entries freed per cleanup step: about 100 µs of work, during which requests wait. */
const STEP_ENTRIES = 1_000
/** Items freed per step while an allocation waits for memory. */
const STEP_ITEMS = 10
