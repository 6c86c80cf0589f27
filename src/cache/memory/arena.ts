/**
 * One buffer that never grows, in which all caches of this process keep everything they need: the
 * cap holds because there is nothing else. Blocks are found by size class in constant time and
 * joined with free neighbours (two-level segregated fit, Masmano et al., ECRTS '04).
 *
 * A block is named by the place of its first word, the tag: twice its size, and in the two lowest
 * bits whether it and the block before it are free. A free block goes on with its neighbours in the
 * list of its class, and ends with its size.
 */
export class Arena {
  /** The same memory in words of four bytes and in bytes. Places are those of words. */
  readonly words: Int32Array
  readonly bytes: Uint8Array
  /** In all free blocks together. */
  freeWords = 0
  readonly #heads = new Int32Array(LEVELS * PARTS)
  /** Which levels, and which parts of each level, have free blocks. */
  #levels = 0
  readonly #parts = new Int32Array(LEVELS)

  /** The system gives the memory page by page when it is used. */
  constructor(sizeBytes: number) {
    const size = Math.floor(sizeBytes / 8) * 2
    const buffer = new ArrayBuffer(size * 4)
    this.words = new Int32Array(buffer)
    this.bytes = new Uint8Array(buffer)
    // The first and the last two words are no block: place 0 means none, and the end has no
    // neighbour.
    this.#set(size - 2, 0)
    this.#insert(2, size - 4)
  }

  /** A block for at least this many words besides its tag; 0 when no free one is that large. */
  allocate(wordCount: number): number {
    const size = Math.max(BLOCK_WORDS_MIN, (wordCount + 2) & ~1)
    const block = this.#find(size)
    if (block === 0) return 0
    this.#remove(block)
    const rest = this.sizeOf(block) - size
    const before = this.#at(block) & IS_AFTER_FREE
    if (rest >= BLOCK_WORDS_MIN) {
      this.#set(block, size * 2 + before)
      this.#insert(block + size, rest)
    } else {
      this.#set(block, (size + rest) * 2 + before)
      this.#set(block + size + rest, this.#at(block + size + rest) & ~IS_AFTER_FREE)
    }
    return block
  }

  /** The whole of the largest free block, or one of its class; 0 when there is none. */
  allocateLargest(): number {
    if (this.#levels === 0) return 0
    const level = topBit(this.#levels)
    const part = topBit(this.#at32(this.#parts, level))
    const block = this.#at32(this.#heads, level * PARTS + part)
    return this.allocate(this.sizeOf(block) - 1)
  }

  free(block: number): void {
    let first = block
    let size = this.sizeOf(block)
    const next = block + size
    if ((this.#at(next) & IS_FREE) !== 0) {
      this.#remove(next)
      size += this.sizeOf(next)
    }
    if ((this.#at(block) & IS_AFTER_FREE) !== 0) {
      const sizeBefore = this.#at(block - 1)
      first = block - sizeBefore
      this.#remove(first)
      size += sizeBefore
    }
    this.#insert(first, size)
  }

  /** In words, with the tag. */
  sizeOf(block: number): number {
    return (this.#at(block) & ~3) / 2
  }

  #find(size: number): number {
    const own = classOf(size)
    const fitting = this.#at32(this.#heads, own)
    // Blocks of a class differ a little. Most allocations repeat a size that was freed.
    if (fitting !== 0 && this.sizeOf(fitting) >= size) return fitting
    let level = Math.floor(own / PARTS)
    const part = own % PARTS
    // Shifts take the lowest five bits of their distance, so that 32 would be 0.
    let parts = part === PARTS - 1 ? 0 : this.#at32(this.#parts, level) & (-1 << (part + 1))
    if (parts === 0) {
      const above = this.#levels & (-1 << (level + 1))
      if (above === 0) return 0
      level = lowBit(above)
      parts = this.#at32(this.#parts, level)
    }
    return this.#at32(this.#heads, level * PARTS + lowBit(parts))
  }

  /**
   * Makes it a free block of this size. The block before it is never free: the two would be one.
   */
  #insert(block: number, size: number): void {
    const place = classOf(size)
    const head = this.#at32(this.#heads, place)
    this.#set(block, size * 2 + IS_FREE)
    this.#set(block + NEXT, head)
    this.#set(block + PREVIOUS, 0)
    this.#set(block + size - 1, size)
    this.#set(block + size, this.#at(block + size) | IS_AFTER_FREE)
    if (head !== 0) this.#set(head + PREVIOUS, block)
    this.#heads[place] = block
    const level = Math.floor(place / PARTS)
    this.#parts[level] = this.#at32(this.#parts, level) | (1 << (place % PARTS))
    this.#levels |= 1 << level
    this.freeWords += size
  }

  #remove(block: number): void {
    const size = this.sizeOf(block)
    const next = this.#at(block + NEXT)
    const previous = this.#at(block + PREVIOUS)
    if (next !== 0) this.#set(next + PREVIOUS, previous)
    if (previous !== 0) this.#set(previous + NEXT, next)
    else this.#behead(classOf(size), next)
    this.freeWords -= size
  }

  #behead(place: number, next: number): void {
    this.#heads[place] = next
    if (next !== 0) return
    const level = Math.floor(place / PARTS)
    const parts = this.#at32(this.#parts, level) & ~(1 << (place % PARTS))
    this.#parts[level] = parts
    if (parts === 0) this.#levels &= ~(1 << level)
  }

  #at(place: number): number {
    return this.words[place] as number
  }

  #set(place: number, value: number): void {
    this.words[place] = value
  }

  #at32(list: Int32Array, place: number): number {
    return list[place] as number
  }
}

const IS_FREE = 1
const IS_AFTER_FREE = 2

/** In a free block. */
const NEXT = 1
const PREVIOUS = 2

/** A tag, two neighbours and the size at the end. */
const BLOCK_WORDS_MIN = 4

/**
 * Blocks up to twice this many words have a class for each size, larger ones this many for each
 * doubling.
 */
const PARTS = 32
/** Up to 2^30 words, which a tag can hold. */
const LEVELS = 26

/** Sizes are even. */
function classOf(size: number): number {
  if (size < 2 * PARTS) return size >> 1
  const top = topBit(size)
  return (top - 5) * PARTS + ((size >> (top - 5)) & (PARTS - 1))
}

function topBit(bits: number): number {
  return 31 - Math.clz32(bits)
}

function lowBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits)
}
