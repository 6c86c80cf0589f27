import type { Span } from '../../engine.ts'
import { withoutFirstByte } from '../../engine.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import type { KeyCodec } from './section.ts'

/**
 * A 128-bit entry id: milliseconds in the upper half, and a sequence number in the lower half.
 * Adding 1 gives the next possible id.
 */
export type StreamId = bigint

export const ID_MAX: StreamId = 2n ** 128n - 1n

export const INVALID_ID = 'ERR Invalid stream ID specified as stream command argument'

/** Parses an id of the form `ms` or `ms-sequence`. Returns undefined if it is malformed. */
export function parseId(span: Span, defaultSequence = 0n): StreamId | undefined {
  if (span.end - span.start > ID_TEXT_LENGTH_MAX) return undefined
  const [, ms, sequence] = /^(\d{1,20})(?:-(\d{1,20}))?$/.exec(decodeLatin1(span)) ?? []
  if (ms === undefined) return undefined
  return idOf(BigInt(ms), sequence === undefined ? defaultSequence : BigInt(sequence))
}

/**
 * Parses all ids from argument `first` on. Replies with an error and returns undefined if any id is
 * malformed, so that the command applies to none of them.
 */
export function parseIds(client: Client, first: number): readonly StreamId[] | undefined {
  const ids: StreamId[] = []
  for (let at = first; at < client.count; at++) {
    const id = parseId(client.arg(at))
    if (id === undefined) return client.reply.error(INVALID_ID)
    ids.push(id)
  }
  return ids
}

/** Builds an id. Returns undefined if either part exceeds 64 bits. */
export function idOf(ms: bigint, sequence: bigint): StreamId | undefined {
  return ms > HALF_MAX || sequence > HALF_MAX ? undefined : (ms << 64n) | sequence
}

/**
 * Parses the start of a range: an id, `-`, `+`, or an exclusive `(id`. Returns the first included
 * id or an error.
 */
export function parseRangeStart(span: Span): StreamId | string {
  if (!isExclusive(span)) return parseBound(span, 0n) ?? INVALID_ID
  const id = parseId(withoutFirstByte(span))
  if (id === undefined) return INVALID_ID
  if (id === ID_MAX) return 'ERR invalid start ID for the interval'
  return id + 1n
}

/** Parses the end of a range, like `parseRangeStart`. Returns the last included id or an error. */
export function parseRangeEnd(span: Span): StreamId | string {
  if (!isExclusive(span)) return parseBound(span, HALF_MAX) ?? INVALID_ID
  const id = parseId(withoutFirstByte(span), HALF_MAX)
  if (id === undefined) return INVALID_ID
  if (id === 0n) return 'ERR invalid end ID for the interval'
  return id - 1n
}

/** Parses an id, or `-` for the smallest id, or `+` for the greatest id. */
export function parseBound(span: Span, defaultSequence: bigint): StreamId | undefined {
  const text = span.end - span.start === 1 ? decodeLatin1(span) : ''
  if (text === '-') return 0n
  return text === '+' ? ID_MAX : parseId(span, defaultSequence)
}

export function millisecondsOf(id: StreamId): bigint {
  return id >> 64n
}

export function idText(id: StreamId): string {
  return `${millisecondsOf(id)}-${id & HALF_MAX}`
}

export const ID: KeyCodec<StreamId> = {
  sizeOf: () => ID_BYTES,
  write: (id, bytes, at) => {
    view.setBigUint64(0, millisecondsOf(id))
    view.setBigUint64(8, id & HALF_MAX)
    for (let index = 0; index < ID_BYTES; index++) bytes[at + index] = scratch[index] as number
  },
  read: (bytes) => {
    for (let index = 0; index < ID_BYTES; index++) scratch[index] = bytes[index] as number
    return (view.getBigUint64(0) << 64n) | view.getBigUint64(8)
  },
}

function isExclusive({ bytes, start, end }: Span): boolean {
  return end - start > 1 && bytes[start] === PARENTHESIS
}

const HALF_MAX = 2n ** 64n - 1n
export const ID_BYTES = 16
/** Shared scratch buffer. Creating a `DataView` per id would dominate the run time. */
const scratch = new Uint8Array(ID_BYTES)
const view = new DataView(scratch.buffer)
/** Maximum length of an id: two 64-bit numbers and a hyphen. */
const ID_TEXT_LENGTH_MAX = 41
const PARENTHESIS = 0x28
