/**
 * A fixed-size buffer with an allocator. All caches of this process store everything in it, which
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

  /** The operating system commits the buffer's pages only when they are first used. */
  constructor(sizeBytes: number) {
    const size = Math.floor(sizeBytes / 8) * 2
    const buffer = new ArrayBuffer(size * 4)
    this.words = new Int32Array(buffer)
    this.bytes = new Uint8Array(buffer)
    // The first and the last two words are reserved: address 0 means "no block", and the end marker
    // stops blocks from merging past the end.
    this.#set(size - 2, 0)
    this.#insert(2, size - 4)
  }

  /** Allocates a block with at least `wordCount` words after its tag. Returns 0 if none fits. */
  allocate(wordCount: number): number {
    const size = Math.max(BLOCK_WORDS_MIN, (wordCount + 2) & ~1)
    const block = this.#find(size)
    if (block === 0) return 0
    this.#remove(block)
    const remainder = this.sizeOf(block) - size
    const afterFreeFlag = this.#word(block) & IS_AFTER_FREE
    if (remainder >= BLOCK_WORDS_MIN) {
      this.#set(block, size * 2 + afterFreeFlag)
      this.#insert(block + size, remainder)
    } else {
      this.#set(block, (size + remainder) * 2 + afterFreeFlag)
      this.#set(block + size + remainder, this.#word(block + size + remainder) & ~IS_AFTER_FREE)
    }
    return block
  }

  /** Allocates an entire free block from the largest size class. Returns 0 if none is free. */
  allocateLargest(): number {
    if (this.#levelBitmap === 0) return 0
    const level = topBit(this.#levelBitmap)
    const classIndex = topBit(this.#element(this.#classBitmaps, level))
    const block = this.#element(this.#heads, level * CLASSES_PER_LEVEL + classIndex)
    return this.allocate(this.sizeOf(block) - 1)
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
    return (this.#word(block) & ~3) / 2
  }

  #find(size: number): number {
    const exactClass = classOf(size)
    const candidate = this.#element(this.#heads, exactClass)
    // Sizes within a class vary slightly, but most allocations repeat a size that was freed.
    if (candidate !== 0 && this.sizeOf(candidate) >= size) return candidate
    let level = Math.floor(exactClass / CLASSES_PER_LEVEL)
    const classIndex = exactClass % CLASSES_PER_LEVEL
    // The last class is a special case, because a shift by 32 bits is a shift by 0.
    let classBits =
      classIndex === CLASSES_PER_LEVEL - 1
        ? 0
        : this.#element(this.#classBitmaps, level) & (-1 << (classIndex + 1))
    if (classBits === 0) {
      const higherLevels = this.#levelBitmap & (-1 << (level + 1))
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
    const sizeClass = classOf(size)
    const head = this.#element(this.#heads, sizeClass)
    this.#set(block, size * 2 + IS_FREE)
    this.#set(block + NEXT, head)
    this.#set(block + PREVIOUS, 0)
    this.#set(block + size - 1, size)
    this.#set(block + size, this.#word(block + size) | IS_AFTER_FREE)
    if (head !== 0) this.#set(head + PREVIOUS, block)
    this.#heads[sizeClass] = block
    const level = Math.floor(sizeClass / CLASSES_PER_LEVEL)
    this.#classBitmaps[level] =
      this.#element(this.#classBitmaps, level) | (1 << (sizeClass % CLASSES_PER_LEVEL))
    this.#levelBitmap |= 1 << level
    this.freeWords += size
  }

  #remove(block: number): void {
    const size = this.sizeOf(block)
    const next = this.#word(block + NEXT)
    const previous = this.#word(block + PREVIOUS)
    if (next !== 0) this.#set(next + PREVIOUS, previous)
    if (previous !== 0) this.#set(previous + NEXT, next)
    else this.#setHead(classOf(size), next)
    this.freeWords -= size
  }

  #setHead(sizeClass: number, next: number): void {
    this.#heads[sizeClass] = next
    if (next !== 0) return
    const level = Math.floor(sizeClass / CLASSES_PER_LEVEL)
    const classBits =
      this.#element(this.#classBitmaps, level) & ~(1 << (sizeClass % CLASSES_PER_LEVEL))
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

const IS_FREE = 1
const IS_AFTER_FREE = 2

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
/** Number of levels. They cover blocks of up to 2^30 words, the most that a tag can hold. */
const LEVELS = 26

/** Returns the size class for a block size, which is always even. */
function classOf(size: number): number {
  if (size < 2 * CLASSES_PER_LEVEL) return size >> 1
  const top = topBit(size)
  return (top - 5) * CLASSES_PER_LEVEL + ((size >> (top - 5)) & (CLASSES_PER_LEVEL - 1))
}

function topBit(bits: number): number {
  return 31 - Math.clz32(bits)
}

function lowBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits)
}
