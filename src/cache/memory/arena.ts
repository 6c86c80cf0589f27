import { bitsAbove, lowBit, topBit } from './bits.ts'

/**
 * A fixed-size buffer with an allocator. All caches of this process store their data in it, which
 * enforces the memory limit. Free blocks are found by size class in constant time, and are merged
 * with free neighbors (two-level segregated fit, Masmano et al., ECRTS '04).
 *
 * A block is addressed by the index of its first word, the tag. The tag holds twice the block's
 * size, and its two lowest bits say whether the block and the preceding block are free. In a free
 * block, the next two words link the free list of its size class, and the last word repeats its
 * size.
 */
export class Arena {
  /** Views of the buffer as four-byte words and as bytes. Addresses are word indexes. */
  readonly words: Int32Array
  readonly bytes: Uint8Array
  /** Total size of all free blocks. */
  freeWords = 0
  readonly #heads = new Int32Array(LEVELS * CLASSES_PER_LEVEL)
  /** Bitmaps of the levels, and of the size classes within each level, that have free blocks. */
  #levelBitmap = 0
  readonly #classBitmaps = new Int32Array(LEVELS)

  /** Allocates the buffer. The operating system commits its pages only when they are first used. */
  constructor(sizeBytes: number) {
    // Block sizes are even, so the buffer has an even number of words.
    const size = Math.floor(sizeBytes / (2 * WORD_BYTES)) * 2
    const buffer = new ArrayBuffer(size * WORD_BYTES)
    this.words = new Int32Array(buffer)
    this.bytes = new Uint8Array(buffer)
    // Two words at each end are reserved: address 0 means "no block", and the end marker stops
    // blocks from merging past the end.
    this.#set(size - 2, 0)
    this.#insert(2, size - 4)
  }

  /**
   * Allocates a block with at least `wordCount` words after its tag. Returns 0 if none is found.
   */
  allocate(wordCount: number): number {
    const size = Math.max(BLOCK_WORDS_MIN, roundUpToEven(TAG_WORDS + wordCount))
    const block = this.#findFreeBlock(size)
    if (block === 0) return 0
    this.#remove(block)
    const remainder = this.sizeOf(block) - size
    const afterFreeFlag = this.#word(block) & IS_AFTER_FREE
    if (remainder >= BLOCK_WORDS_MIN) {
      this.#set(block, tagOf(size, afterFreeFlag))
      this.#insert(block + size, remainder)
    } else {
      const next = block + size + remainder
      this.#set(block, tagOf(size + remainder, afterFreeFlag))
      this.#set(next, this.#word(next) & ~IS_AFTER_FREE)
    }
    return block
  }

  /** Allocates an entire free block from the largest size class. Returns 0 if none is free. */
  allocateLargest(): number {
    if (this.#levelBitmap === 0) return 0
    const level = topBit(this.#levelBitmap)
    const classIndex = topBit(this.#element(this.#classBitmaps, level))
    const block = this.#element(this.#heads, level * CLASSES_PER_LEVEL + classIndex)
    return this.allocate(this.sizeOf(block) - TAG_WORDS)
  }

  free(block: number): void {
    let first = block
    let size = this.sizeOf(block)
    const next = block + size
    if ((this.#word(next) & IS_FREE) !== 0) {
      this.#remove(next)
      size += this.sizeOf(next)
    }
    if ((this.#word(block) & IS_AFTER_FREE) !== 0) {
      const sizeBefore = this.#word(block - 1)
      first = block - sizeBefore
      this.#remove(first)
      size += sizeBefore
    }
    this.#insert(first, size)
  }

  /** Returns a block's size in words, including its tag. */
  sizeOf(block: number): number {
    return (this.#word(block) & ~FLAGS) / 2
  }

  #findFreeBlock(size: number): number {
    const exactClass = sizeClassOf(size)
    const candidate = this.#element(this.#heads, exactClass)
    // Only the first block of the exact class is tried. It may be too small, since sizes within a
    // class vary, but most allocations repeat a size that was freed.
    if (candidate !== 0 && this.sizeOf(candidate) >= size) return candidate
    let level = Math.floor(exactClass / CLASSES_PER_LEVEL)
    const classIndex = exactClass % CLASSES_PER_LEVEL
    let classBits = bitsAbove(this.#element(this.#classBitmaps, level), classIndex)
    if (classBits === 0) {
      const higherLevels = bitsAbove(this.#levelBitmap, level)
      if (higherLevels === 0) return 0
      level = lowBit(higherLevels)
      classBits = this.#element(this.#classBitmaps, level)
    }
    return this.#element(this.#heads, level * CLASSES_PER_LEVEL + lowBit(classBits))
  }

  /**
   * Marks a block as free and adds it to its free list. The preceding block must not be free, since
   * adjacent free blocks are always merged.
   */
  #insert(block: number, size: number): void {
    const sizeClass = sizeClassOf(size)
    const head = this.#element(this.#heads, sizeClass)
    this.#set(block, tagOf(size, IS_FREE))
    this.#set(block + NEXT, head)
    this.#set(block + PREVIOUS, 0)
    this.#set(block + size - 1, size)
    this.#set(block + size, this.#word(block + size) | IS_AFTER_FREE)
    if (head !== 0) this.#set(head + PREVIOUS, block)
    this.#heads[sizeClass] = block
    const level = Math.floor(sizeClass / CLASSES_PER_LEVEL)
    const classBit = 1 << (sizeClass % CLASSES_PER_LEVEL)
    this.#classBitmaps[level] = this.#element(this.#classBitmaps, level) | classBit
    this.#levelBitmap |= 1 << level
    this.freeWords += size
  }

  #remove(block: number): void {
    const size = this.sizeOf(block)
    const next = this.#word(block + NEXT)
    const previous = this.#word(block + PREVIOUS)
    if (next !== 0) this.#set(next + PREVIOUS, previous)
    if (previous !== 0) this.#set(previous + NEXT, next)
    else this.#setHead(sizeClassOf(size), next)
    this.freeWords -= size
  }

  #setHead(sizeClass: number, next: number): void {
    this.#heads[sizeClass] = next
    if (next !== 0) return
    const level = Math.floor(sizeClass / CLASSES_PER_LEVEL)
    const classBit = 1 << (sizeClass % CLASSES_PER_LEVEL)
    const classBits = this.#element(this.#classBitmaps, level) & ~classBit
    this.#classBitmaps[level] = classBits
    if (classBits === 0) this.#levelBitmap &= ~(1 << level)
  }

  #word(address: number): number {
    return this.words[address] as number
  }

  #set(address: number, value: number): void {
    this.words[address] = value
  }

  #element(list: Int32Array, index: number): number {
    return list[index] as number
  }
}

export const WORD_BYTES = 4
export const TAG_WORDS = 1

/** Flags in the two lowest bits of a tag. */
const IS_FREE = 1
const IS_AFTER_FREE = 2
const FLAGS = IS_FREE | IS_AFTER_FREE

/** Offsets of the free-list links in a free block. */
const NEXT = 1
const PREVIOUS = 2

/** Minimum block size: a tag, two free-list links and the trailing size. */
const BLOCK_WORDS_MIN = 4

/**
 * Size classes per level, where each level doubles the size. Blocks below twice this many words
 * have one class for each size.
 */
const CLASSES_PER_LEVEL = 32
/** Number of bits that select a size class within a level. */
const CLASS_BITS = 5
/** Number of levels. They cover blocks of up to 2^30 words, the most that a tag can hold. */
const LEVELS = 26

/** Returns the size class for a block size, which is always even. */
function sizeClassOf(size: number): number {
  if (size < 2 * CLASSES_PER_LEVEL) return size >> 1
  // The highest bit of the size selects the level, and the bits after it select the class.
  const level = topBit(size) - CLASS_BITS
  const classIndex = (size >> level) & (CLASSES_PER_LEVEL - 1)
  return level * CLASSES_PER_LEVEL + classIndex
}

function tagOf(size: number, flags: number): number {
  return size * 2 + flags
}

function roundUpToEven(size: number): number {
  return (size + 1) & ~1
}
