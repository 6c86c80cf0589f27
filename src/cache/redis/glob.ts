import type { Span } from '../engine.ts'
import { copyOf } from './values.ts'

/** Whether a key matches a pattern with `*`, `?`, `[a-z]`, `[^a]` and `\`, as in Redis. */
export function globOf(span: Span): (key: Uint8Array) => boolean {
  const pattern = copyOf(span)
  return (key) => isMatch(pattern, key)
}

/** Goes back to the last star only, so that no pattern takes long. */
function isMatch(pattern: Uint8Array, key: Uint8Array): boolean {
  let at = 0
  let place = 0
  let star = -1
  let starPlace = 0
  while (place < key.length) {
    if (pattern[at] === STAR) {
      star = at++
      starPlace = place
      continue
    }
    const next = at < pattern.length ? matchOne(pattern, at, key[place] as number) : -1
    if (next >= 0) {
      at = next
      place++
    } else if (star >= 0) {
      at = star + 1
      place = ++starPlace
    } else {
      return false
    }
  }
  while (pattern[at] === STAR) at++
  return at === pattern.length
}

/** Where the pattern goes on after one byte, or -1. */
function matchOne(pattern: Uint8Array, at: number, byte: number): number {
  const first = pattern[at]
  if (first === QUESTION) return at + 1
  if (first === OPEN) return matchSet(pattern, at + 1, byte)
  const isEscaped = first === ESCAPE && at + 1 < pattern.length
  return pattern[isEscaped ? at + 1 : at] === byte ? at + (isEscaped ? 2 : 1) : -1
}

function matchSet(pattern: Uint8Array, start: number, byte: number): number {
  const isNot = pattern[start] === NOT
  let at = isNot ? start + 1 : start
  let isFound = false
  for (; at < pattern.length && pattern[at] !== CLOSE; at++) {
    if (pattern[at] === ESCAPE && at + 1 < pattern.length) at++
    const from = pattern[at] as number
    const isRange = pattern[at + 1] === MINUS && at + 2 < pattern.length
    const to = isRange ? (pattern[at + 2] as number) : from
    if (isRange) at += 2
    isFound ||= byte >= Math.min(from, to) && byte <= Math.max(from, to)
  }
  return isFound === isNot ? -1 : Math.min(at + 1, pattern.length)
}

const STAR = 0x2a
const QUESTION = 0x3f
const OPEN = 0x5b
const CLOSE = 0x5d
const NOT = 0x5e
const MINUS = 0x2d
const ESCAPE = 0x5c
