import { textOfBytes } from '../../byte-text.ts'
import { decodeUtf8 } from '../values.ts'
import { parseDouble } from './number.ts'

/** A parsed Redis reply: a bulk string, number, null, boolean, status, error or array. */
export type ReplyValue =
  Uint8Array | number | bigint | null | boolean | Status | ReplyError | readonly ReplyValue[]

export type Status = { readonly status: string }

/** An error reply, with the server's message. */
export class ReplyError extends Error {
  override readonly name = 'ReplyError'
}

export type ParsedReply = {
  readonly value: ReplyValue
  readonly end: number
  readonly isPush: boolean
}

/**
 * Parses the reply at offset `start`. Returns undefined if it is incomplete. Bulk strings are views
 * of `bytes`, and maps become flat arrays of keys and values.
 */
export function readReply(bytes: Uint8Array, start: number): ParsedReply | undefined {
  const size = bytes.length
  const lineEnd = bytes.indexOf(CR, start)
  if (lineEnd < 0 || lineEnd + CRLF_BYTES > size) return undefined
  const type = String.fromCharCode(bytes[start] as number)
  const line = textOfBytes(bytes, start + 1, lineEnd)
  const end = lineEnd + CRLF_BYTES
  const scalar = (value: ReplyValue) => ({ value, end, isPush: false })
  if (type === '+') return scalar({ status: line })
  if (type === '-') {
    const message = decodeUtf8({ bytes, start: start + 1, end: lineEnd })
    return scalar(new ReplyError(message))
  }
  if (type === ':') {
    const number = Number(line)
    return scalar(Number.isSafeInteger(number) ? number : BigInt(line))
  }
  if (type === '_') return scalar(null)
  if (type === '#') return scalar(line === 't')
  if (type === ',') return scalar(parseDouble(line))
  const count = Number(line)
  if (count < 0) return scalar(null)
  if (type === '$') {
    const stringEnd = end + count
    if (stringEnd + CRLF_BYTES > size) return undefined
    return { value: bytes.subarray(end, stringEnd), end: stringEnd + CRLF_BYTES, isPush: false }
  }
  const values: ReplyValue[] = []
  let at = end
  const elementCount = type === '%' ? 2 * count : count
  for (let remaining = elementCount; remaining > 0; remaining--) {
    const item = readReply(bytes, at)
    if (item === undefined) return undefined
    values.push(item.value)
    at = item.end
  }
  return { value: values, end: at, isPush: type === '>' }
}

const CR = 0x0d
const CRLF_BYTES = 2
