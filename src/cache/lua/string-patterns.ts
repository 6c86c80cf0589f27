import { badArgument, integerArg, textArg } from './arguments.ts'
import { call } from './calls.ts'
import { Match } from './match.ts'
import { textOfNumber } from './number-text.ts'
import { index } from './operators.ts'
import { type Part, partsOf } from './pattern.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'
import { firstOf, isTrue, type Native, Several, typeOf, type Value } from './values.ts'

/** The functions of `string` that take patterns. */
export const PATTERN_FUNCTIONS: Readonly<Record<string, Native>> = {
  find: (run, args) => {
    const text = textArg(run, args, 0)
    const pattern = textArg(run, args, 1)
    if (!isTrue(args[3]) && SPECIAL.test(pattern)) return search(run, args, true)
    run.spend((text.length / LETTERS_PER_STEP) * (1 + pattern.length / LETTERS_PER_STEP))
    const at = text.indexOf(pattern, startIn(run, text, args))
    return at < 0 ? undefined : new Several([at + 1, at + pattern.length])
  },
  match: (run, args) => search(run, args, false),
  gmatch: (run, args) => {
    const text = textArg(run, args, 0)
    const match = new Match(run, text, patternOf(run, textArg(run, args, 1)))
    let at = 0
    return () => {
      for (; at <= text.length; at++) {
        const start = at
        const end = match.endFrom(start)
        if (end < 0) continue
        at = end === start ? end + 1 : end
        return foundBy(match, start, end)
      }
      return undefined
    }
  },
  gsub: (run, args) => substitute(run, args),
}

/** Where nearly everything is alike, each place is compared with much of what is searched. */
const LETTERS_PER_STEP = 32
const SPECIAL = /[\^$*+?.([%-]/

/** As Lua cuts it: from 1, or from the end. */
function startIn(run: Run, text: string, args: readonly Value[]): number {
  const start = integerArg(run, args, 2, 1)
  const place = start < 0 ? text.length + start : start - 1
  return Math.min(Math.max(place, 0), text.length)
}

function patternOf(run: Run, pattern: string): readonly Part[] {
  const known = run.patterns.get(pattern)
  if (known !== undefined) return known
  run.spend(pattern.length * STEPS_PER_LETTER)
  const parts = partsOf(pattern)
  if (typeof parts === 'string') throw run.fault(parts)
  run.patterns.set(pattern, parts)
  return parts
}

function search(run: Run, args: readonly Value[], withPlaces: boolean): Several | undefined {
  const text = textArg(run, args, 0)
  const pattern = textArg(run, args, 1)
  const isAnchored = pattern.startsWith('^')
  const match = new Match(run, text, patternOf(run, isAnchored ? pattern.slice(1) : pattern))
  const first = startIn(run, text, args)
  const last = isAnchored ? first : text.length
  for (let start = first; start <= last; start++) {
    const end = match.endFrom(start)
    if (end < 0) continue
    if (!withPlaces) return foundBy(match, start, end)
    return new Several([start + 1, end, ...match.captures()])
  }
  return undefined
}

/** The captures, or all of it if there are none. */
function foundBy(match: Match, start: number, end: number): Several {
  const captures = match.captures()
  return new Several(captures.length > 0 ? captures : [match.capture(0, start, end)])
}

function substitute(run: Run, args: readonly Value[]): Several {
  const text = textArg(run, args, 0)
  const pattern = textArg(run, args, 1)
  const isAnchored = pattern.startsWith('^')
  const match = new Match(run, text, patternOf(run, isAnchored ? pattern.slice(1) : pattern))
  const replacement = replacementOf(run, args[2], match)
  const most = integerArg(run, args, 3, text.length + 1)
  let result = ''
  let at = 0
  let count = 0
  while (count < most) {
    const end = match.endFrom(at)
    if (end >= 0) {
      count++
      const value = replacement(at, end)
      result = run.append(result, isTrue(value) ? joinable(run, value) : text.slice(at, end))
    }
    if (end > at) at = end
    else if (at < text.length) result = run.append(result, text[at++] as string)
    else break
    if (isAnchored) break
  }
  return new Several([run.append(result, text.slice(at)), count])
}

function joinable(run: Run, value: Value): string {
  if (typeof value === 'string') return value
  if (typeof value === 'number') return textOfNumber(value)
  throw run.fault(`invalid replacement value (a ${typeOf(value)})`)
}

/** What replaces a match; without a value it stays. */
function replacementOf(run: Run, by: Value, match: Match): (start: number, end: number) => Value {
  if (typeof by === 'string' || typeof by === 'number') {
    const pieces = joinable(run, by).split(/%([\s\S]?)/)
    return (start, end) =>
      pieces.reduce((text, piece, at) => {
        if (at % 2 === 0 || !/\d/.test(piece)) return run.append(text, piece)
        const capture = match.capture(Number(piece), start, end)
        return run.append(text, joinable(run, capture))
      }, '')
  }
  const first = (start: number, end: number) => match.capture(1, start, end)
  if (by instanceof Table) return (start, end) => index(run, by, first(start, end), PLACE)
  if (typeOf(by) === 'function') {
    return (start, end) => firstOf(call(run, by, foundBy(match, start, end).values))
  }
  throw badArgument(run, 2, 'string/function/table expected')
}

const PLACE = { line: 0, left: '', right: '' }

/** A set of letters takes 256 bytes. */
const STEPS_PER_LETTER = 8
