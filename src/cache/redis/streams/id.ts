import type { Span } from '../../engine.ts'
import { textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import type { KeyForm } from './section.ts'

/**
 * An entry's id has 128 bits: milliseconds in the upper half, a sequence number in the lower. The
 * next id is one more.
 */
export type StreamId = bigint

export const ID_MAX: StreamId = 2n ** 128n - 1n

export const INVALID_ID = 'ERR Invalid stream ID specified as stream command argument'

/** Reads an id of the form `ms` or `ms-number`; undefined when it is of another one. */
export function idIn(span: Span, missing = 0n): StreamId | undefined {
  if (span.end - span.start > TEXT_MAX) return undefined
  const [, ms, number] = /^(\d{1,20})(?:-(\d{1,20}))?$/.exec(textOf(span)) ?? []
  if (ms === undefined) return undefined
  return idOf(BigInt(ms), number === undefined ? missing : BigInt(number))
}

/**
 * The ids from an argument on. Undefined, and answered, when one is none: then nothing is done for
 * the others.
 */
export function idsIn(client: Client, first: number): readonly StreamId[] | undefined {
  const ids: StreamId[] = []
  for (let at = first; at < client.count; at++) {
    const id = idIn(client.arg(at))
    if (id === undefined) return client.reply.error(INVALID_ID)
    ids.push(id)
  }
  return ids
}

/** Undefined when a part has more than 64 bits. */
export function idOf(ms: bigint, number: bigint): StreamId | undefined {
  return ms > HALF_MAX || number > HALF_MAX ? undefined : (ms << 64n) | number
}

/**
 * The first id of a range: also `-`, or with a bracket the one before it. A text says what is
 * wrong.
 */
export function lowestIn(span: Span): StreamId | string {
  if (!isExclusive(span)) return edgeIn(span, 0n) ?? INVALID_ID
  const id = idIn(insideOf(span))
  if (id === undefined) return INVALID_ID
  return id === ID_MAX ? 'ERR invalid start ID for the interval' : id + 1n
}

/** The last id of a range. */
export function highestIn(span: Span): StreamId | string {
  if (!isExclusive(span)) return edgeIn(span, HALF_MAX) ?? INVALID_ID
  const id = idIn(insideOf(span), HALF_MAX)
  if (id === undefined) return INVALID_ID
  return id === 0n ? 'ERR invalid end ID for the interval' : id - 1n
}

/** The smallest and the greatest id have a sign each. */
export function edgeIn(span: Span, missing: bigint): StreamId | undefined {
  const text = span.end - span.start === 1 ? textOf(span) : ''
  if (text === '-') return 0n
  return text === '+' ? ID_MAX : idIn(span, missing)
}

export function idText(id: StreamId): string {
  return `${id >> 64n}-${id & HALF_MAX}`
}

export const ID: KeyForm<StreamId> = {
  sizeOf: () => ID_BYTES,
  write: (id, bytes, at) => {
    view.setBigUint64(0, id >> 64n)
    view.setBigUint64(8, id & HALF_MAX)
    for (let place = 0; place < ID_BYTES; place++) bytes[at + place] = scratch[place] as number
  },
  read: (bytes) => {
    for (let place = 0; place < ID_BYTES; place++) scratch[place] = bytes[place] as number
    return (view.getBigUint64(0) << 64n) | view.getBigUint64(8)
  },
}

function isExclusive({ bytes, start, end }: Span): boolean {
  return end - start > 1 && bytes[start] === BRACKET
}

function insideOf({ bytes, start, end }: Span): Span {
  return { bytes, start: start + 1, end }
}

const HALF_MAX = 2n ** 64n - 1n
export const ID_BYTES = 16
/** A view for each id would take longer than all the rest. */
const scratch = new Uint8Array(ID_BYTES)
const view = new DataView(scratch.buffer)
/** Two numbers of 64 bits with a sign between them. */
const TEXT_MAX = 41
const BRACKET = 0x28
