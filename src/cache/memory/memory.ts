import { Arena } from './arena.ts'
import { allocateBlocks, freeBlocks, wordsOf } from './blocks.ts'
import type { Content } from './content.ts'
import { OWNER } from './entry.ts'
import { ExpiryQueue } from './expiry-queue.ts'
import { Items } from './items.ts'
import { KeyTable } from './key-table.ts'
import { HIGH_SHARE_MAX } from './priority.ts'

export type MemoryOptions = {
  /** For everything that all caches need together. */
  readonly bytesMax: number
  readonly nowMs: number
  /** 64 random bits, which keep anybody from making keys that collide. */
  readonly seed: readonly [number, number]
}

/**
 * The memory that the caches of this process share. When it is full, the largest one gives up
 * entries.
 */
export class Memory {
  readonly arena: Arena
  readonly keys: KeyTable
  readonly expiries: ExpiryQueue
  readonly items: Items
  readonly seed: readonly [number, number]
  /** An entry can be this large with its key. */
  readonly entryBytesMax: number
  /** What the items of an entry can take. */
  readonly itemsBytesMax: number
  readonly bytesMax: number
  /** The most that entries have taken at one time. */
  peakBytes = 0
  #usedBytes = 0
  nowMs: number
  /** Changes when the name of an entry may not hold any more. */
  generation = 0
  /** The contents by their numbers, which entries have. */
  readonly #contents: (Content | undefined)[] = []
  /** What caches had when they were cleared. */
  readonly #cleared: Content[] = []

  constructor({ bytesMax, nowMs, seed }: MemoryOptions) {
    const tableBytes = bytesMax / TABLE_PART
    this.arena = new Arena(bytesMax - tableBytes)
    this.keys = new KeyTable(this.arena.words, tableBytes)
    this.expiries = new ExpiryQueue(this.arena.words, nowMs)
    this.items = new Items(this.arena)
    this.seed = seed
    this.bytesMax = bytesMax
    this.entryBytesMax = bytesMax / ENTRY_PART
    this.itemsBytesMax = bytesMax / ITEMS_PART
    this.nowMs = nowMs
  }

  /** What the caches take that evict nothing. */
  get keptBytes(): number {
    let words = 0
    for (const content of this.#contents) if (content?.isKept) words += content.words
    return words * 4
  }

  /** Whether the caches that give nothing up have their share. */
  get isFull(): boolean {
    return this.keptBytes >= this.itemsBytesMax
  }

  /** Entries take so many words more, or fewer. */
  countWords(words: number): void {
    this.#usedBytes += words * 4
    if (this.#usedBytes > this.peakBytes) this.peakBytes = this.#usedBytes
  }

  /** Gives the content a number of its own. */
  register(make: (number: number) => Content): Content {
    const free = this.#contents.indexOf(undefined)
    const number = free < 0 ? this.#contents.length : free
    const content = make(number)
    this.#contents[number] = content
    return content
  }

  /** The content's entries are freed bit by bit, and never found again. */
  discard(content: Content): void {
    content.retire()
    this.#cleared.push(content)
  }

  /** Sets the clock, and frees some expired or cleared entries. True when more remain. */
  advance(nowMs: number): boolean {
    this.nowMs = Math.max(this.nowMs, nowMs)
    const isExpiring = this.expiries.advance(this.nowMs, STEP_ENTRIES, this.#expire)
    const isFreeing = this.items.free(STEP_ENTRIES)
    return (this.#freeCleared(STEP_ENTRIES) && this.#cleared.length > 0) || isExpiring || isFreeing
  }

  /** Blocks, for which entries other than `kept` are evicted if need be. 0 when none is left. */
  allocate(headWords: number, sizeBytes: number, kept = 0): number {
    for (;;) {
      const blocks = allocateBlocks(this.arena, headWords, sizeBytes)
      if (blocks !== 0) return blocks
      if (this.items.free(STEP_ITEMS) || this.#freeCleared(1)) continue
      if (!this.#evict(kept)) return 0
    }
  }

  /** Removes an entry from everything but the order of its cache. */
  free(entry: number): number {
    const words = wordsOf(this.arena, entry) + this.items.drop(entry)
    this.generation++
    this.keys.remove(entry)
    this.expiries.remove(entry)
    freeBlocks(this.arena, entry)
    return words
  }

  readonly #expire = (entry: number): void => {
    const number = (this.arena.words[entry + OWNER] as number) & 0xffff
    this.#contents[number]?.expire(entry)
  }

  /** Evicts from the cache that has most to give. False when there is nothing but `kept`. */
  #evict(kept: number): boolean {
    let [keptWords, highWords] = [0, 0]
    for (const content of this.#contents) {
      if (content?.isKept) keptWords += content.words
      else highWords += content?.highWords ?? 0
    }
    const sparesHigh = highWords <= (this.arena.words.length - keptWords) * HIGH_SHARE_MAX
    let largest: Content | undefined
    let most = 0
    for (const content of this.#contents) {
      if (content === undefined || content.isKept) continue
      const words = sparesHigh ? content.words - content.highWords : content.words
      if (words <= most) continue
      largest = content
      most = words
    }
    if (largest?.evict(kept, sparesHigh)) return true
    return this.#contents.some((content) => content?.evict(kept, sparesHigh))
  }

  /** False when there was nothing. */
  #freeCleared(most: number): boolean {
    for (let left = most; left > 0; left--) {
      const content = this.#cleared.at(-1)
      if (content === undefined) return left < most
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
 * What the table of keys may take: a word for each entry of 128 bytes, the smallest that are
 * common. Smaller ones share places.
 */
const TABLE_PART = 32
/** So that one entry never displaces nearly all others. */
const ENTRY_PART = 8
/**
 * So that there is always something else to evict. Caches that give nothing up have as much
 * together.
 */
const ITEMS_PART = 2

/** Some 100 µs of work, while requests wait. */
const STEP_ENTRIES = 1_000
/** While somebody waits for memory. */
const STEP_ITEMS = 10
