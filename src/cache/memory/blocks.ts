/**
 * Bytes in the arena behind a head of some words. Where no free block was large enough they go on
 * in further blocks. Word 0 of each is the arena's tag, word 1 leads to the next one.
 */
import type { Span } from '../engine.ts'
import type { Arena } from './arena.ts'

const MORE = 1
const LINK_WORDS = 2

/** Smaller blocks would be nearly all links. */
const PIECE_WORDS_MIN = 16

/** Of free memory that lies in pieces, some is too small and some goes into links. */
const SCATTERED_PART = 1.25

/**
 * Blocks for a head and so many bytes, chained in order; 0 when there is too little free memory in
 * useful pieces.
 */
export function allocateBlocks(arena: Arena, headWords: number, sizeBytes: number): number {
  const words = headWords - 1 + ((sizeBytes + 3) >> 2)
  const whole = arena.allocate(words)
  if (whole !== 0) arena.words[whole + MORE] = 0
  if (whole !== 0 || arena.freeWords < words * SCATTERED_PART) return whole
  const first = arena.allocateLargest()
  if (first === 0) return 0
  arena.words[first + MORE] = 0
  let last = first
  let left = sizeBytes - capacityOf(arena, first, headWords)
  while (left > 0 && arena.sizeOf(last) >= PIECE_WORDS_MIN) {
    const wanted = LINK_WORDS - 1 + ((left + 3) >> 2)
    const next = arena.allocate(wanted) || arena.allocateLargest()
    if (next === 0) break
    arena.words[next + MORE] = 0
    arena.words[last + MORE] = next
    last = next
    left -= capacityOf(arena, next, LINK_WORDS)
  }
  if (left <= 0 && arena.sizeOf(first) > headWords) return first
  freeBlocks(arena, first)
  return 0
}

export function freeBlocks(arena: Arena, first: number): void {
  let block = first
  while (block !== 0) {
    const next = arena.words[block + MORE] as number
    arena.free(block)
    block = next
  }
}

export function wordsOf(arena: Arena, first: number): number {
  let words = 0
  for (let block = first; block !== 0; block = arena.words[block + MORE] as number) {
    words += arena.sizeOf(block)
  }
  return words
}

/** Whether there is one block, with room for so many bytes and little more. */
export function isFitting(
  arena: Arena,
  first: number,
  headWords: number,
  sizeBytes: number,
): boolean {
  const needed = headWords + ((sizeBytes + 3) >> 2)
  const size = arena.sizeOf(first)
  return arena.words[first + MORE] === 0 && needed <= size && size - needed <= SPARE_WORDS
}

/** What the smallest entry takes would not be worth a block of its own. */
const SPARE_WORDS = 8

/** Copies `from` to `at` bytes after the head. */
export function writeInto(
  arena: Arena,
  first: number,
  headWords: number,
  at: number,
  from: Span,
): void {
  const { bytes, start, end } = from
  walk(arena, first, headWords, at, end - start, (place, done, size) => {
    copyBytes(bytes, start + done, arena.bytes, place, size)
  })
}

/** Copies `size` bytes, from `at` bytes after the head on. */
export function readFrom(
  arena: Arena,
  first: number,
  headWords: number,
  at: number,
  size: number,
  target: Uint8Array,
  to: number,
): void {
  walk(arena, first, headWords, at, size, (place, done, part) => {
    copyBytes(arena.bytes, place, target, to + done, part)
  })
}

/**
 * Compares the key with the `size` bytes after the head, as texts are compared in a dictionary:
 * negative when it comes before them, 0 when they are the same.
 */
export function compareKey(
  arena: Arena,
  first: number,
  headWords: number,
  size: number,
  key: Span,
): number {
  let bytes = arena.bytes
  let place = (first + headWords) * 4
  if (size > capacityOf(arena, first, headWords)) {
    bytes = new Uint8Array(size)
    place = 0
    readFrom(arena, first, headWords, 0, size, bytes, 0)
  }
  const keySize = key.end - key.start
  const common = Math.min(size, keySize)
  for (let at = 0; at < common; at++) {
    const difference = (key.bytes[key.start + at] as number) - (bytes[place + at] as number)
    if (difference !== 0) return difference
  }
  return keySize - size
}

function capacityOf(arena: Arena, block: number, headWords: number): number {
  return (arena.sizeOf(block) - headWords) * 4
}

/** Calls `visit` with each run of bytes, and how many came before it. */
function walk(
  arena: Arena,
  first: number,
  firstHeadWords: number,
  at: number,
  size: number,
  visit: (place: number, done: number, size: number) => void,
): void {
  let block = first
  let headWords = firstHeadWords
  let skip = at
  let done = 0
  while (done < size) {
    const capacity = capacityOf(arena, block, headWords)
    if (skip < capacity) {
      const part = Math.min(capacity - skip, size - done)
      visit((block + headWords) * 4 + skip, done, part)
      done += part
      skip = 0
    } else {
      skip -= capacity
    }
    block = arena.words[block + MORE] as number
    headWords = LINK_WORDS
  }
}

/** A view of the memory costs as much as copying this many bytes one by one. */
const FEW_BYTES = 64

function copyBytes(
  from: Uint8Array,
  start: number,
  to: Uint8Array,
  at: number,
  size: number,
): void {
  if (size > FEW_BYTES) to.set(from.subarray(start, start + size), at)
  else for (let place = 0; place < size; place++) to[at + place] = from[start + place] as number
}
