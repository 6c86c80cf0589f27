import type { Span } from '../engine.ts'
import { copyOf } from './values.ts'

/** Returns a matcher for a Redis glob pattern with `*`, `?`, `[a-z]`, `[^a]` and `\`. */
export function compileGlob(span: Span): (key: Uint8Array) => boolean {
  const pattern = copyOf(span)
  return (key) => isMatch(pattern, key)
}

/** Matches a key. Backtracks only to the last star, so that no pattern takes exponential time. */
function isMatch(pattern: Uint8Array, key: Uint8Array): boolean {
  let at = 0
  let keyAt = 0
  let lastStarAt = -1
  let starMatchEnd = 0
  while (keyAt < key.length) {
    if (pattern[at] === STAR) {
      lastStarAt = at
      starMatchEnd = keyAt
      at++
      continue
    }
    const next = at < pattern.length ? matchOne(pattern, at, key[keyAt] as number) : -1
    if (next >= 0) {
      at = next
      keyAt++
    } else if (lastStarAt >= 0) {
      // Let the last star match one more byte, and continue after it.
      starMatchEnd++
      keyAt = starMatchEnd
      at = lastStarAt + 1
    } else {
      return false
    }
  }
  while (pattern[at] === STAR) at++
  return at === pattern.length
}

/** Matches one byte against the token at `at`. Returns the next pattern offset, or -1. */
function matchOne(pattern: Uint8Array, at: number, byte: number): number {
  const first = pattern[at]
  if (first === QUESTION) return at + 1
  if (first === OPEN_BRACKET) return matchSet(pattern, at + 1, byte)
  const isEscaped = first === ESCAPE && at + 1 < pattern.length
  const literalAt = isEscaped ? at + 1 : at
  return pattern[literalAt] === byte ? literalAt + 1 : -1
}

/** Matches one byte against a `[...]` class. Returns the pattern offset after it, or -1. */
function matchSet(pattern: Uint8Array, start: number, byte: number): number {
  const isNegated = pattern[start] === CARET
  let at = isNegated ? start + 1 : start
  let isFound = false
  for (; at < pattern.length && pattern[at] !== CLOSE_BRACKET; at++) {
    if (pattern[at] === ESCAPE && at + 1 < pattern.length) at++
    const from = pattern[at] as number
    const isRange = pattern[at + 1] === MINUS && at + 2 < pattern.length
    const to = isRange ? (pattern[at + 2] as number) : from
    if (isRange) at += 2
    isFound ||= byte >= Math.min(from, to) && byte <= Math.max(from, to)
  }
  const isAccepted = isNegated ? !isFound : isFound
  return isAccepted ? Math.min(at + 1, pattern.length) : -1
}

const STAR = 0x2a
const QUESTION = 0x3f
const OPEN_BRACKET = 0x5b
const CLOSE_BRACKET = 0x5d
const CARET = 0x5e
const MINUS = 0x2d
const ESCAPE = 0x5c
