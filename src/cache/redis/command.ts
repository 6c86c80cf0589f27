import type { Span } from '../engine.ts'
import type { Client } from './server/client.ts'

export type Command = {
  /** How many arguments it takes with its name; negative: at least so many. */
  readonly arity: number
  /**
   * Where its keys are: the first, the last (negative: from the end), and the distance between
   * them.
   */
  readonly keys?: readonly [first: number, last: number, step: number]
  readonly isWrite?: true
  /** For clients that have not authenticated themselves too. */
  readonly isOpen?: true
  /** Needs no cache. */
  readonly isLocal?: true
  /** Concerns all databases. */
  readonly isForAll?: true
  /** Only for other processes of the caches. */
  readonly isPeerOnly?: true
  /** Scripts may use it, though it names no keys. */
  readonly isForScripts?: true
  /** Runs at once, also between MULTI and EXEC. */
  readonly isImmediate?: true
  /**
   * What the other processes are asked first, if anything. Their answers are in `peerAnswers` when
   * it runs, except in transactions and scripts.
   */
  peerRequest?(client: Client): readonly string[] | undefined
  /** Writes exactly one reply, unless it is about subscriptions. */
  run(client: Client): undefined
}

export type Commands = Readonly<Record<string, Command>>

/** What a value is, as the engine keeps it. */
export const STRING = 0
export const HASH = 1
export const LIST = 2
export const SET = 3
export const SORTED_SET = 4
export const STREAM = 5

export const WRONG_TYPE = 'WRONGTYPE Operation against a key holding the wrong kind of value'
export const SYNTAX = 'ERR syntax error'
export const NO_INTEGER = 'ERR value is not an integer or out of range'
export const NO_KEY = 'ERR no such key'

const decoder = new TextDecoder('utf-8')

export function textIn({ bytes, start, end }: Span): string {
  return decoder.decode(bytes.subarray(start, end))
}

export function spanOf(bytes: Uint8Array): Span {
  return { bytes, start: 0, end: bytes.length }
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
