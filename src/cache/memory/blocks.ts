/**
 * Stores bytes in the arena after a header of `headWords` words. If no single free block is large
 * enough, the bytes continue in a chain of blocks. In each block, word 0 is the arena's tag and
 * word 1 links to the next block.
 */
import type { Span } from '../engine.ts'
import { type Arena, TAG_WORDS, WORD_BYTES } from './arena.ts'

const NEXT_BLOCK = 1
/** Header size of the blocks after the first: the tag and the link. */
const LINK_WORDS = 2

/** Minimum useful size of a chained block. Smaller blocks would consist mostly of links. */
const PIECE_WORDS_MIN = 16

/**
 * Factor by which free memory must exceed the size of a chained allocation, since some fragments
 * are too small to use and links take space.
 */
const FRAGMENTATION_FACTOR = 1.25

/**
 * Allocates one block, or a chain of blocks, for a header and `sizeBytes` bytes. Returns the first
 * block, or 0 if there is not enough usable free memory.
 */
export function allocateBlocks(arena: Arena, headWords: number, sizeBytes: number): number {
  const words = headWords - TAG_WORDS + wordsFor(sizeBytes)
  const whole = arena.allocate(words)
  if (whole !== 0) {
    arena.words[whole + NEXT_BLOCK] = 0
    return whole
  }
  if (arena.freeWords < words * FRAGMENTATION_FACTOR) return 0
  const first = arena.allocateLargest()
  if (first === 0) return 0
  arena.words[first + NEXT_BLOCK] = 0
  let last = first
  let remainingBytes = sizeBytes - capacityOf(arena, first, headWords)
  while (remainingBytes > 0 && arena.sizeOf(last) >= PIECE_WORDS_MIN) {
    const neededWords = LINK_WORDS - TAG_WORDS + wordsFor(remainingBytes)
    const next = arena.allocate(neededWords) || arena.allocateLargest()
    if (next === 0) break
    arena.words[next + NEXT_BLOCK] = 0
    arena.words[last + NEXT_BLOCK] = next
    last = next
    remainingBytes -= capacityOf(arena, next, LINK_WORDS)
  }
  if (remainingBytes <= 0 && arena.sizeOf(first) > headWords) return first
  freeBlocks(arena, first)
  return 0
}

export function freeBlocks(arena: Arena, first: number): void {
  let block = first
  while (block !== 0) {
    const next = arena.words[block + NEXT_BLOCK] as number
    arena.free(block)
    block = next
  }
}

export function wordsOf(arena: Arena, first: number): number {
  let words = 0
  for (let block = first; block !== 0; block = arena.words[block + NEXT_BLOCK] as number) {
    words += arena.sizeOf(block)
  }
  return words
}

/** Reports whether the allocation is a single block that fits `sizeBytes` with little waste. */
export function fitsInPlace(
  arena: Arena,
  first: number,
  headWords: number,
  sizeBytes: number,
): boolean {
  const needed = headWords + wordsFor(sizeBytes)
  const size = arena.sizeOf(first)
  return arena.words[first + NEXT_BLOCK] === 0 && needed <= size && size - needed <= SPARE_WORDS
}

/** Waste that is tolerated in a reused block. A remainder this small could not hold an entry. */
const SPARE_WORDS = 8

/** Copies `from` into the blocks, starting `at` bytes after the header. */
export function writeInto(
  arena: Arena,
  first: number,
  headWords: number,
  at: number,
  from: Span,
): void {
  const { bytes, start, end } = from
  walk(arena, first, headWords, at, end - start, (byteOffset, bytesDone, size) => {
    copyBytes(bytes, start + bytesDone, arena.bytes, byteOffset, size)
  })
}

/** Copies `size` bytes, starting `at` bytes after the header, into `target` at offset `to`. */
export function readFrom(
  arena: Arena,
  first: number,
  headWords: number,
  at: number,
  size: number,
  target: Uint8Array,
  to: number,
): void {
  walk(arena, first, headWords, at, size, (byteOffset, bytesDone, pieceBytes) => {
    copyBytes(arena.bytes, byteOffset, target, to + bytesDone, pieceBytes)
  })
}

/**
 * Compares `key` lexicographically with the `size` bytes after the header. Returns a negative
 * number if `key` sorts first, 0 if they are equal, and otherwise a positive number.
 */
export function compareKey(
  arena: Arena,
  first: number,
  headWords: number,
  size: number,
  key: Span,
): number {
  let bytes = arena.bytes
  let byteOffset = (first + headWords) * WORD_BYTES
  if (size > capacityOf(arena, first, headWords)) {
    bytes = new Uint8Array(size)
    byteOffset = 0
    readFrom(arena, first, headWords, 0, size, bytes, 0)
  }
  const keySize = key.end - key.start
  const common = Math.min(size, keySize)
  for (let at = 0; at < common; at++) {
    const difference = (key.bytes[key.start + at] as number) - (bytes[byteOffset + at] as number)
    if (difference !== 0) return difference
  }
  return keySize - size
}

function capacityOf(arena: Arena, block: number, headWords: number): number {
  return (arena.sizeOf(block) - headWords) * WORD_BYTES
}

/** Converts bytes to words, rounding up. */
function wordsFor(sizeBytes: number): number {
  return (sizeBytes + 3) >> 2
}

/**
 * Calls `visit` for each contiguous piece of a range, with the number of bytes before that piece.
 */
function walk(
  arena: Arena,
  first: number,
  firstHeadWords: number,
  at: number,
  size: number,
  visit: (byteOffset: number, bytesDone: number, size: number) => void,
): void {
  let block = first
  let headWords = firstHeadWords
  let skip = at
  let bytesDone = 0
  while (bytesDone < size) {
    const capacity = capacityOf(arena, block, headWords)
    if (skip < capacity) {
      const pieceBytes = Math.min(capacity - skip, size - bytesDone)
      visit((block + headWords) * WORD_BYTES + skip, bytesDone, pieceBytes)
      bytesDone += pieceBytes
      skip = 0
    } else {
      skip -= capacity
    }
    block = arena.words[block + NEXT_BLOCK] as number
    headWords = LINK_WORDS
  }
}

/** Size up to which copying byte by byte is faster than creating a view. */
const LOOP_COPY_BYTES_MAX = 64

function copyBytes(
  from: Uint8Array,
  start: number,
  to: Uint8Array,
  at: number,
  size: number,
): void {
  if (size > LOOP_COPY_BYTES_MAX) {
    to.set(from.subarray(start, start + size), at)
    return
  }
  for (let index = 0; index < size; index++) to[at + index] = from[start + index] as number
}
