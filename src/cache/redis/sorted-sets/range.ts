import type { Span } from '../../engine.ts'
import { NO_INTEGER } from '../errors.ts'
import { decimalIn, integerIn } from '../protocol/number.ts'
import type { Scored, SortedSet } from './sorted-set.ts'

/** What the bounds of a range are. */
export type Measure = 'rank' | 'score' | 'name'

/** The members from `start` to before `end`: ranks, or places in the order of names. */
export type Range = { readonly start: number; readonly end: number; readonly isByName: boolean }

/** Where a range lies in a set. */
export type Finder = (set: SortedSet) => Range

/** The members between two bounds, or why these are none. */
export function finderOf(measure: Measure, low: Span, high: Span): Finder | string {
  if (measure === 'rank') return byRank(low, high)
  return measure === 'score' ? byScore(low, high) : byName(low, high)
}

/** Ranks count from the last member. */
export function reversed(find: Finder): Finder {
  return (set) => {
    const { start, end, isByName } = find(set)
    return { start: set.count - end, end: set.count - start, isByName }
  }
}

export function memberAt(set: SortedSet, place: number, { isByName }: Range): Scored | undefined {
  return isByName ? set.namedAt(place) : set.at(place)
}

/** Negative ones count from the end. Both bounds belong to the range. */
function byRank(low: Span, high: Span): Finder | string {
  const [first, last] = [integerIn(low), integerIn(high)]
  if (first === undefined || last === undefined) return NO_INTEGER
  return ({ count }) => {
    const rankOf = (given: number | bigint) => Number(given) + (given < 0 ? count : 0)
    const start = Math.min(count, Math.max(0, rankOf(first)))
    return rangeOf(start, Math.min(count, rankOf(last) + 1), false)
  }
}

function byScore(low: Span, high: Span): Finder | string {
  const [isAfter, isBefore] = [low, high].map((bound) => bound.bytes[bound.start] === OPEN)
  const first = decimalIn(isAfter ? rest(low) : low)
  const last = decimalIn(isBefore ? rest(high) : high)
  if (first === undefined || last === undefined) return 'ERR min or max is not a float'
  return (set) => {
    const start = set.countBelow(first, isAfter === true)
    return rangeOf(start, set.countBelow(last, isBefore !== true), false)
  }
}

function byName(low: Span, high: Span): Finder | string {
  const [first, last] = [nameBound(low, false), nameBound(high, true)]
  if (first === undefined || last === undefined) return 'ERR min or max not valid string range item'
  return (set) => rangeOf(first(set), last(set), true)
}

/** How many names are below a bound, which is `-`, `+`, `(name` or `[name`. */
function nameBound(bound: Span, isHigh: boolean): ((set: SortedSet) => number) | undefined {
  const letter = bound.bytes[bound.start]
  const name = rest(bound)
  if (letter === OPEN) return (set) => set.countBefore(name, !isHigh)
  if (letter === CLOSED) return (set) => set.countBefore(name, isHigh)
  if (name.start !== name.end) return undefined
  if (letter === MINUS) return () => 0
  return letter === PLUS ? ({ count }) => count : undefined
}

function rest({ bytes, start, end }: Span): Span {
  return { bytes, start: start + 1, end }
}

function rangeOf(start: number, end: number, isByName: boolean): Range {
  return { start, end: Math.max(start, end), isByName }
}

const OPEN = 0x28
const CLOSED = 0x5b
const MINUS = 0x2d
const PLUS = 0x2b
