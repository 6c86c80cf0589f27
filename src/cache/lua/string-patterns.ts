import { badArgument, integerArg, textArg } from './arguments.ts'
import { call } from './calls.ts'
import { Match } from './match.ts'
import { textOfNumber } from './number-text.ts'
import { index } from './operators.ts'
import { type Part, parsePattern } from './pattern.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'
import { firstOf, isTrue, MultiValue, type Native, typeOf, type Value } from './values.ts'

/** The `string` functions that take patterns. */
export const PATTERN_FUNCTIONS: Readonly<Record<string, Native>> = {
  find: (run, args) => {
    const text = textArg(run, args, 0)
    const pattern = textArg(run, args, 1)
    const isPlain = isTrue(args[3]) || !SPECIAL_CHARACTER.test(pattern)
    if (!isPlain) return search(run, args, positionsAndCapturesOf)
    run.spend((text.length / CHARS_PER_STEP) * (1 + pattern.length / CHARS_PER_STEP))
    const at = text.indexOf(pattern, startOffset(run, text, args))
    return at < 0 ? undefined : new MultiValue([at + 1, at + pattern.length])
  },
  match: (run, args) => search(run, args, capturesOf),
  gmatch: (run, args) => {
    const text = textArg(run, args, 0)
    const match = new Match(run, text, compilePattern(run, textArg(run, args, 1)))
    let at = 0
    return () => {
      for (; at <= text.length; at++) {
        const start = at
        const end = match.endFrom(start)
        if (end < 0) continue
        at = end === start ? end + 1 : end
        return capturesOf(match, start, end)
      }
      return undefined
    }
  },
  gsub: (run, args) => substitute(run, args),
}

/**
 * Characters per step of a plain search. The cost assumes the worst case: repetitive text, in which
 * each position is compared with most of the search string.
 */
const CHARS_PER_STEP = 32
const SPECIAL_CHARACTER = /[\^$*+?.([%-]/

/**
 * Converts the one-based `init` argument, which may count from the end, to an offset in the text.
 */
function startOffset(run: Run, text: string, args: readonly Value[]): number {
  const start = integerArg(run, args, 2, 1)
  const offset = start < 0 ? text.length + start : start - 1
  return Math.min(Math.max(offset, 0), text.length)
}

function compilePattern(run: Run, pattern: string): readonly Part[] {
  const cached = run.patterns.get(pattern)
  if (cached !== undefined) return cached
  run.spend(pattern.length * STEPS_PER_PATTERN_CHAR)
  const parts = parsePattern(pattern)
  if (typeof parts === 'string') throw run.fault(parts)
  run.patterns.set(pattern, parts)
  return parts
}

/** Finds the first match of a pattern, and returns the values that `resultOf` derives from it. */
function search(
  run: Run,
  args: readonly Value[],
  resultOf: (match: Match, start: number, end: number) => MultiValue,
): MultiValue | undefined {
  const text = textArg(run, args, 0)
  const pattern = textArg(run, args, 1)
  const isAnchored = pattern.startsWith('^')
  const match = new Match(run, text, compilePattern(run, isAnchored ? pattern.slice(1) : pattern))
  const first = startOffset(run, text, args)
  const last = isAnchored ? first : text.length
  for (let start = first; start <= last; start++) {
    const end = match.endFrom(start)
    if (end >= 0) return resultOf(match, start, end)
  }
  return undefined
}

/** Returns the one-based positions of a match's first and last character, and its captures. */
function positionsAndCapturesOf(match: Match, start: number, end: number): MultiValue {
  return new MultiValue([start + 1, end, ...match.captures()])
}

/** Returns the captures, or the whole match if there are none. */
function capturesOf(match: Match, start: number, end: number): MultiValue {
  const captures = match.captures()
  return new MultiValue(captures.length > 0 ? captures : [match.capture(0, start, end)])
}

function substitute(run: Run, args: readonly Value[]): MultiValue {
  const text = textArg(run, args, 0)
  const pattern = textArg(run, args, 1)
  const isAnchored = pattern.startsWith('^')
  const match = new Match(run, text, compilePattern(run, isAnchored ? pattern.slice(1) : pattern))
  const replacement = compileReplacement(run, args[2], match)
  const countMax = integerArg(run, args, 3, text.length + 1)
  let result = ''
  let at = 0
  let count = 0
  while (count < countMax) {
    const end = match.endFrom(at)
    if (end >= 0) {
      count++
      const value = replacement(at, end)
      result = run.append(result, isTrue(value) ? replacementText(run, value) : text.slice(at, end))
    }
    if (end > at) {
      at = end
    } else if (at < text.length) {
      result = run.append(result, text[at] as string)
      at++
    } else {
      break
    }
    if (isAnchored) break
  }
  return new MultiValue([run.append(result, text.slice(at)), count])
}

function replacementText(run: Run, value: Value): string {
  if (typeof value === 'string') return value
  if (typeof value === 'number') return textOfNumber(value)
  throw run.fault(`invalid replacement value (a ${typeOf(value)})`)
}

/** Returns a function that computes a match's replacement. Nil or false keeps the match. */
function compileReplacement(
  run: Run,
  replacer: Value,
  match: Match,
): (start: number, end: number) => Value {
  if (typeof replacer === 'string' || typeof replacer === 'number') {
    // Even pieces are literal text, and odd pieces are the character after a percent sign.
    const pieces = replacementText(run, replacer).split(/%([\s\S]?)/)
    return (start, end) =>
      pieces.reduce((text, piece, at) => {
        const isCaptureNumber = at % 2 === 1 && /\d/.test(piece)
        if (!isCaptureNumber) return run.append(text, piece)
        const capture = match.capture(Number(piece), start, end)
        return run.append(text, replacementText(run, capture))
      }, '')
  }
  if (replacer instanceof Table) {
    return (start, end) => index(run, replacer, match.capture(1, start, end), UNKNOWN_OPERAND_SITE)
  }
  if (typeOf(replacer) === 'function') {
    return (start, end) => firstOf(call(run, replacer, capturesOf(match, start, end).values))
  }
  throw badArgument(run, 2, 'string/function/table expected')
}

const UNKNOWN_OPERAND_SITE = { line: 0, left: '', right: '' }

/** Cost of compiling one pattern character. A character set takes 256 bytes. */
const STEPS_PER_PATTERN_CHAR = 8
