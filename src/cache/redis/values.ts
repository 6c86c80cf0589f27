/** Redis value types, and functions for the bytes of command arguments. */
import type { Span } from '../engine.ts'

/** Value types, stored by the engine as an entry's kind. */
export const STRING = 0
export const HASH = 1
export const LIST = 2
export const SET = 3
export const SORTED_SET = 4
export const STREAM = 5

const decoder = new TextDecoder('utf-8')

export function decodeUtf8({ bytes, start, end }: Span): string {
  return decoder.decode(bytes.subarray(start, end))
}

/** Returns a copy of the bytes that stays valid after the request. */
export function copyOf({ bytes, start, end }: Span): Uint8Array {
  // `Buffer.slice` would return a view instead of a copy.
  return new Uint8Array(bytes.subarray(start, end))
}

export function areSame(a: Span, b: Span): boolean {
  const size = a.end - a.start
  if (size !== b.end - b.start) return false
  for (let at = 0; at < size; at++) {
    if (a.bytes[a.start + at] !== b.bytes[b.start + at]) return false
  }
  return true
}
