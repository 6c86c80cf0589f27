import { type Span, spanOf } from '../../engine.ts'
import { type Collection, EMPTY } from '../collections/collection.ts'

export type Scored = { readonly member: Span; readonly score: number }

/**
 * Members in the order of their scores, and of their bytes where these are equal. A collection has
 * two items for each: `m` and the member, with the score as its value, and `s`, the score and the
 * member. So the first half of the items is in the order of names.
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
    const value = this.#items.get(named(member))
    return value === undefined ? undefined : scoreIn(value)
  }

  rankOf(member: Span): number | undefined {
    const score = this.scoreOf(member)
    if (score === undefined) return undefined
    return this.#items.placeOf(ranked(score, member)) - this.count
  }

  /** The member after so many others. */
  at(rank: number): Scored | undefined {
    const key = this.#items.keyAt(this.count + rank)
    if (key === undefined) return undefined
    const member = { bytes: key, start: RANKED_BYTES, end: key.length }
    return { member, score: rankedScoreIn(key) }
  }

  /** The member after so many others in the order of names. */
  namedAt(place: number): Scored | undefined {
    const [key, value] = [this.#items.keyAt(place), this.#items.valueAt(place)]
    if (key === undefined || value === undefined) return undefined
    return { member: { bytes: key, start: 1, end: key.length }, score: scoreIn(value) }
  }

  /** How many members have smaller scores, or the same one if these are to be counted too. */
  countBelow(score: number, isWithEqual: boolean): number {
    const bound = ranked(score, EMPTY)
    if (isWithEqual) increment(bound.bytes)
    return this.#items.placeOf(bound) - this.count
  }

  /** How many members have smaller names, and this one if it is to be counted too. */
  countBefore(member: Span, isWithEqual: boolean): number {
    const name = named(member)
    return this.#items.placeOf(name) + (isWithEqual && this.#items.has(name) ? 1 : 0)
  }

  /** Give the score that the member has had, if it was just looked up. */
  set(member: Span, score: number, before = this.scoreOf(member)): void {
    if (before === score) return
    if (before !== undefined) this.#items.delete(ranked(before, member))
    // Without the sign that zero may have.
    VIEW.setFloat64(0, score + 0)
    this.#items.set(named(member), spanOf(SCORE))
    this.#items.set(ranked(score, member), EMPTY)
  }

  /** Whether it was there. */
  delete(member: Span): boolean {
    const score = this.scoreOf(member)
    if (score === undefined) return false
    this.#items.delete(ranked(score, member))
    return this.#items.delete(named(member))
  }
}

function named(member: Span): Span {
  return prefixedMember(NAMED, 1, member)
}

function ranked(score: number, member: Span): Span {
  const key = prefixedMember(RANKED, RANKED_BYTES, member)
  VIEW.setFloat64(0, score + 0)
  turn(score < 0)
  for (let at = 0; at < 8; at++) key.bytes[at + 1] = SCORE[at] as number
  return key
}

function rankedScoreIn(key: Uint8Array): number {
  for (let at = 0; at < 8; at++) SCORE[at] = key[at + 1] as number
  turn((SCORE[0] as number) < 0x80)
  return VIEW.getFloat64(0)
}

function scoreIn(value: Uint8Array): number {
  for (let at = 0; at < 8; at++) SCORE[at] = value[at] as number
  return VIEW.getFloat64(0)
}

/**
 * The bytes of positive numbers have the order of these but for the sign, and those of negative
 * ones the opposite order.
 */
function turn(isNegative: boolean): void {
  VIEW.setUint32(0, VIEW.getUint32(0) ^ (isNegative ? 0xffff_ffff : 0x8000_0000))
  if (isNegative) VIEW.setUint32(4, ~VIEW.getUint32(4))
}

/** A member behind a letter, with room between them. */
function prefixedMember(letter: number, headBytes: number, { bytes, start, end }: Span): Span {
  const key = new Uint8Array(headBytes + end - start)
  key[0] = letter
  for (let at = start; at < end; at++) key[headBytes + at - start] = bytes[at] as number
  return spanOf(key)
}

/** The bytes after the first one as a number. */
function increment(bytes: Uint8Array): void {
  for (let at = bytes.length - 1; at > 0; at--) {
    const next = ((bytes[at] as number) + 1) & 0xff
    bytes[at] = next
    if (next !== 0) return
  }
}

/** `m` and `s`. */
const NAMED = 0x6d
const RANKED = 0x73
/** In front of the member: the letter and the score. */
const RANKED_BYTES = 9

/**
 * For the score that is being read or written: a buffer for each would take longer than everything
 * else.
 */
const SCORE = new Uint8Array(8)
const VIEW = new DataView(SCORE.buffer)
