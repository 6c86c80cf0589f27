/** The kinds of values, and the bytes of arguments. */
import type { Span } from '../engine.ts'

/** What a value is, as the engine keeps it. */
export const STRING = 0
export const HASH = 1
export const LIST = 2
export const SET = 3
export const SORTED_SET = 4
export const STREAM = 5

const decoder = new TextDecoder('utf-8')

export function textIn({ bytes, start, end }: Span): string {
  return decoder.decode(bytes.subarray(start, end))
}

/** A copy that outlives the request. */
export function copyOf({ bytes, start, end }: Span): Uint8Array {
  // The `slice` of a Buffer would not copy.
  return new Uint8Array(bytes.subarray(start, end))
}

export function areSame(a: Span, b: Span): boolean {
  const size = a.end - a.start
  if (size !== b.end - b.start) return false
  for (let at = 0; at < size; at++)
    if (a.bytes[a.start + at] !== b.bytes[b.start + at]) return false
  return true
}
