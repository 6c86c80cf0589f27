import { type Span, spanOf } from '../../engine.ts'
import { type Collection, EMPTY } from '../collections/collection.ts'

export type Scored = { readonly member: Span; readonly score: number }

/**
 * A sorted set: members ordered by score, and then by their bytes. Each member has two items in the
 * collection:
 * - The key `m<member>`, with the score as its value.
 * - The key `s<score><member>`, with an empty value.
 *
 * The first half of the items is therefore in name order, and the second half in score order.
 */
export class SortedSet {
  readonly #items: Collection

  constructor(items: Collection) {
    this.#items = items
  }

  get count(): number {
    return this.#items.count / 2
  }

  scoreOf(member: Span): number | undefined {
    const value = this.#items.get(nameKey(member))
    return value === undefined ? undefined : decodeValueScore(value)
  }

  rankOf(member: Span): number | undefined {
    const score = this.scoreOf(member)
    if (score === undefined) return undefined
    return this.#items.lowerBound(scoreKey(score, member)) - this.count
  }

  /** Returns the member with a zero-based rank. */
  at(rank: number): Scored | undefined {
    const key = this.#items.keyAt(this.count + rank)
    if (key === undefined) return undefined
    const member = { bytes: key, start: SCORE_KEY_HEAD_BYTES, end: key.length }
    return { member, score: decodeKeyScore(key) }
  }

  /** Returns the member at a zero-based index in name order. */
  namedAt(index: number): Scored | undefined {
    const [key, value] = [this.#items.keyAt(index), this.#items.valueAt(index)]
    if (key === undefined || value === undefined) return undefined
    return { member: { bytes: key, start: 1, end: key.length }, score: decodeValueScore(value) }
  }

  /** Returns the number of members with a lower score. */
  countBelow(score: number): number {
    return this.#items.lowerBound(scoreKey(score, EMPTY)) - this.count
  }

  /** Returns the number of members with a lower or equal score. */
  countAtOrBelow(score: number): number {
    const bound = scoreKey(score, EMPTY)
    increment(bound.bytes)
    return this.#items.lowerBound(bound) - this.count
  }

  /** Returns the number of members with a smaller name. */
  countBefore(member: Span): number {
    return this.#items.lowerBound(nameKey(member))
  }

  /** Returns the number of members with a smaller or equal name. */
  countAtOrBefore(member: Span): number {
    const name = nameKey(member)
    const smallerCount = this.#items.lowerBound(name)
    return this.#items.has(name) ? smallerCount + 1 : smallerCount
  }

  /** Sets a member's score. Pass its current score as `oldScore` to save a lookup. */
  set(member: Span, score: number, oldScore = this.scoreOf(member)): void {
    if (oldScore === score) return
    if (oldScore !== undefined) this.#items.delete(scoreKey(oldScore, member))
    // Adding 0 turns -0 into 0.
    VIEW.setFloat64(0, score + 0)
    this.#items.set(nameKey(member), spanOf(SCORE))
    this.#items.set(scoreKey(score, member), EMPTY)
  }

  /** Deletes a member, and reports whether it existed. */
  delete(member: Span): boolean {
    const score = this.scoreOf(member)
    if (score === undefined) return false
    this.#items.delete(scoreKey(score, member))
    return this.#items.delete(nameKey(member))
  }
}

function nameKey(member: Span): Span {
  return prefixedMember(NAME_PREFIX, 1, member)
}

function scoreKey(score: number, member: Span): Span {
  const key = prefixedMember(SCORE_PREFIX, SCORE_KEY_HEAD_BYTES, member)
  VIEW.setFloat64(0, score + 0)
  toggleSortableEncoding(score < 0)
  for (let at = 0; at < SCORE_BYTES; at++) key.bytes[at + 1] = SCORE[at] as number
  return key
}

function decodeKeyScore(key: Uint8Array): number {
  for (let at = 0; at < SCORE_BYTES; at++) SCORE[at] = key[at + 1] as number
  // The encoding inverts the sign bit, so it is clear for a negative score.
  const isNegative = VIEW.getUint8(0) < 0x80
  toggleSortableEncoding(isNegative)
  return VIEW.getFloat64(0)
}

function decodeValueScore(value: Uint8Array): number {
  for (let at = 0; at < SCORE_BYTES; at++) SCORE[at] = value[at] as number
  return VIEW.getFloat64(0)
}

/**
 * Converts the score in `SCORE` to or from an encoding whose byte order is the numeric order. Flips
 * all bits of a negative score, and only the sign bit of any other score.
 */
function toggleSortableEncoding(isNegative: boolean): void {
  VIEW.setUint32(0, VIEW.getUint32(0) ^ (isNegative ? 0xffff_ffff : 0x8000_0000))
  if (isNegative) VIEW.setUint32(4, ~VIEW.getUint32(4))
}

/** Returns a key that begins with `prefix`, and has the member at offset `headBytes`. */
function prefixedMember(prefix: number, headBytes: number, { bytes, start, end }: Span): Span {
  const key = new Uint8Array(headBytes + end - start)
  key[0] = prefix
  for (let at = start; at < end; at++) key[headBytes + at - start] = bytes[at] as number
  return spanOf(key)
}

/** Increments the big-endian number that follows the prefix byte. */
function increment(bytes: Uint8Array): void {
  for (let at = bytes.length - 1; at > 0; at--) {
    const next = ((bytes[at] as number) + 1) & 0xff
    bytes[at] = next
    if (next !== 0) return
  }
}

/** Key prefixes `m` and `s`. */
const NAME_PREFIX = 0x6d
const SCORE_PREFIX = 0x73
const SCORE_BYTES = 8
/** Bytes before the member in a score-ordered key: the prefix and the score. */
const SCORE_KEY_HEAD_BYTES = 1 + SCORE_BYTES

/** Shared scratch buffer for a score. Allocating a buffer per score would dominate the run time. */
const SCORE = new Uint8Array(SCORE_BYTES)
const VIEW = new DataView(SCORE.buffer)
