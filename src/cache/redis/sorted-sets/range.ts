import type { Span } from '../../engine.ts'
import { withoutFirstByte } from '../../engine.ts'
import { NO_INTEGER } from '../errors.ts'
import { parseDecimal, parseInteger } from '../protocol/number.ts'
import type { Scored, SortedSet } from './sorted-set.ts'

/** The property to which a range's bounds apply. */
export type Measure = 'rank' | 'score' | 'name'

/**
 * Indexes from `start` up to but excluding `end`: in name order if `isByName`, and otherwise in
 * score order.
 */
export type Range = { readonly start: number; readonly end: number; readonly isByName: boolean }

/** A function that resolves parsed bounds to a range in a given set. */
export type Finder = (set: SortedSet) => Range

/** Parses two bounds. Returns their finder or an error. */
export function parseRange(measure: Measure, low: Span, high: Span): Finder | string {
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
  const [first, last] = [parseInteger(low), parseInteger(high)]
  if (first === undefined || last === undefined) return NO_INTEGER
  return ({ count }) => {
    const rankOf = (bound: number | bigint) => (bound < 0 ? count + Number(bound) : Number(bound))
    const start = Math.min(count, Math.max(0, rankOf(first)))
    return rangeOf(start, Math.min(count, rankOf(last) + 1), 'rank')
  }
}

function byScore(low: Span, high: Span): Finder | string {
  const isLowExclusive = low.bytes[low.start] === EXCLUSIVE
  const isHighExclusive = high.bytes[high.start] === EXCLUSIVE
  const first = parseDecimal(isLowExclusive ? withoutFirstByte(low) : low)
  const last = parseDecimal(isHighExclusive ? withoutFirstByte(high) : high)
  if (first === undefined || last === undefined) return 'ERR min or max is not a float'
  return (set) => {
    const start = isLowExclusive ? set.countAtOrBelow(first) : set.countBelow(first)
    const end = isHighExclusive ? set.countBelow(last) : set.countAtOrBelow(last)
    return rangeOf(start, end, 'score')
  }
}

function byName(low: Span, high: Span): Finder | string {
  const [first, last] = [parseNameBound(low, 'low'), parseNameBound(high, 'high')]
  if (first === undefined || last === undefined) return 'ERR min or max not valid string range item'
  return (set) => rangeOf(first(set), last(set), 'name')
}

/**
 * Parses a BYLEX bound: `-`, `+`, `(name` or `[name`. Returns a function that gives the bound's
 * index in name order, or undefined if the bound is malformed.
 */
function parseNameBound(
  bound: Span,
  side: 'low' | 'high',
): ((set: SortedSet) => number) | undefined {
  if (bound.start === bound.end) return undefined
  const prefix = bound.bytes[bound.start]
  const name = withoutFirstByte(bound)
  const beforeName = (set: SortedSet) => set.countBefore(name)
  const afterName = (set: SortedSet) => set.countAtOrBefore(name)
  if (prefix === EXCLUSIVE) return side === 'low' ? afterName : beforeName
  if (prefix === INCLUSIVE) return side === 'low' ? beforeName : afterName
  if (name.start !== name.end) return undefined
  if (prefix === MINUS) return () => 0
  return prefix === PLUS ? ({ count }) => count : undefined
}

function rangeOf(start: number, end: number, measure: Measure): Range {
  return { start, end: Math.max(start, end), isByName: measure === 'name' }
}

/** The prefixes `(`, `[`, `-` and `+`. */
const EXCLUSIVE = 0x28
const INCLUSIVE = 0x5b
const MINUS = 0x2d
const PLUS = 0x2b
