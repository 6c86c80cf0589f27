import { textOfBytes } from '../../byte-text.ts'
import { textIn } from '../values.ts'
import { doubleIn } from './number.ts'

/**
 * A reply of a Redis server: bytes, a number, a single word, null, an error, or several of these.
 */
export type ReplyValue =
  | Uint8Array
  | number
  | bigint
  | null
  | boolean
  | Status
  | ReplyError
  | readonly ReplyValue[]

export type Status = { readonly status: string }

/** What the server has refused, in its words. */
export class ReplyError extends Error {
  override readonly name = 'ReplyError'
}

export type ReadReply = {
  readonly value: ReplyValue
  readonly end: number
  readonly isPush: boolean
}

/**
 * The reply that begins at `start`; undefined while it is not whole. Bytes are views of `bytes`.
 * Maps are lists of keys and values.
 */
export function readReply(bytes: Uint8Array, start: number): ReadReply | undefined {
  const size = bytes.length
  const lineEnd = bytes.indexOf(CR, start)
  if (lineEnd < 0 || lineEnd + 2 > size) return undefined
  const letter = String.fromCharCode(bytes[start] as number)
  const line = textOfBytes(bytes, start + 1, lineEnd)
  const end = lineEnd + 2
  const single = (value: ReplyValue) => ({ value, end, isPush: false })
  if (letter === '+') return single({ status: line })
  if (letter === '-')
    return single(new ReplyError(textIn({ bytes, start: start + 1, end: lineEnd })))
  if (letter === ':') {
    const number = Number(line)
    return single(Number.isSafeInteger(number) ? number : BigInt(line))
  }
  if (letter === '_') return single(null)
  if (letter === '#') return single(line === 't')
  if (letter === ',') return single(doubleIn(line))
  const count = Number(line)
  if (count < 0) return single(null)
  if (letter === '$') {
    if (end + count + 2 > size) return undefined
    return { value: bytes.subarray(end, end + count), end: end + count + 2, isPush: false }
  }
  const values: ReplyValue[] = []
  let at = end
  for (let left = letter === '%' ? 2 * count : count; left > 0; left--) {
    const item = readReply(bytes, at)
    if (item === undefined) return undefined
    values.push(item.value)
    at = item.end
  }
  return { value: values, end: at, isPush: letter === '>' }
}

const CR = 0x0d
