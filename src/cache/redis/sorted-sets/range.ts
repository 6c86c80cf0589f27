import type { Span } from '../../engine.ts'
import { NO_INTEGER } from '../errors.ts'
import { decimalIn, integerIn } from '../protocol/number.ts'
import type { Scored, SortedSet } from './sorted-set.ts'

/** The property to which a range's bounds apply. */
export type Measure = 'rank' | 'score' | 'name'

/** Indexes from `start` up to but excluding `end`, in name order if `isByName`, else ranks. */
export type Range = { readonly start: number; readonly end: number; readonly isByName: boolean }

/** A function that resolves parsed bounds to a range in a given set. */
export type Finder = (set: SortedSet) => Range

/** Parses two bounds. Returns their finder or an error. */
export function finderOf(measure: Measure, low: Span, high: Span): Finder | string {
  if (measure === 'rank') return byRank(low, high)
  return measure === 'score' ? byScore(low, high) : byName(low, high)
}

/** Wraps a rank finder so that its ranks count from the highest member. */
export function reversed(find: Finder): Finder {
  return (set) => {
    const { start, end, isByName } = find(set)
    return { start: set.count - end, end: set.count - start, isByName }
  }
}

export function memberAt(set: SortedSet, index: number, { isByName }: Range): Scored | undefined {
  return isByName ? set.namedAt(index) : set.at(index)
}

/** Parses inclusive rank bounds. A negative rank counts from the end. */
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
  const isLowExclusive = low.bytes[low.start] === EXCLUSIVE
  const isHighExclusive = high.bytes[high.start] === EXCLUSIVE
  const first = decimalIn(isLowExclusive ? withoutPrefix(low) : low)
  const last = decimalIn(isHighExclusive ? withoutPrefix(high) : high)
  if (first === undefined || last === undefined) return 'ERR min or max is not a float'
  return (set) => {
    const start = set.countBelow(first, isLowExclusive)
    return rangeOf(start, set.countBelow(last, !isHighExclusive), false)
  }
}

function byName(low: Span, high: Span): Finder | string {
  const [first, last] = [nameBound(low, false), nameBound(high, true)]
  if (first === undefined || last === undefined) return 'ERR min or max not valid string range item'
  return (set) => rangeOf(first(set), last(set), true)
}

/**
 * Parses a BYLEX bound: `-`, `+`, `(name` or `[name`. Returns a function that gives the bound's
 * index in name order, or undefined if the bound is malformed.
 */
function nameBound(bound: Span, isHigh: boolean): ((set: SortedSet) => number) | undefined {
  const prefix = bound.bytes[bound.start]
  const name = withoutPrefix(bound)
  if (prefix === EXCLUSIVE) return (set) => set.countBefore(name, !isHigh)
  if (prefix === INCLUSIVE) return (set) => set.countBefore(name, isHigh)
  if (name.start !== name.end) return undefined
  if (prefix === MINUS) return () => 0
  return prefix === PLUS ? ({ count }) => count : undefined
}

function withoutPrefix({ bytes, start, end }: Span): Span {
  return { bytes, start: start + 1, end }
}

function rangeOf(start: number, end: number, isByName: boolean): Range {
  return { start, end: Math.max(start, end), isByName }
}

const EXCLUSIVE = 0x28
const INCLUSIVE = 0x5b
const MINUS = 0x2d
const PLUS = 0x2b
