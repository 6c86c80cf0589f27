import type { Span } from '../../engine.ts'
import type { Reply } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { ID_MAX, idText, type StreamId } from './id.ts'
import type { Section } from './section.ts'
import type { Stream } from './stream.ts'

/** An entry as clients get it; without fields it was deleted. */
export type StreamEntry = { readonly id: StreamId; readonly fields: Uint8Array | undefined }

/**
 * The fields and values in a request from an argument on: each with its size before it, seven bits
 * in a byte.
 */
export function fieldsIn(client: Client, first: number): Span {
  let size = 0
  for (let at = first; at < client.count; at++) {
    const { start, end } = client.arg(at)
    size += end - start + SIZE_BYTES_MAX
  }
  const bytes = new Uint8Array(size)
  let to = 0
  for (let at = first; at < client.count; at++) {
    const arg = client.arg(at)
    let left = arg.end - arg.start
    for (; left > SEVEN_BITS; left >>>= 7) bytes[to++] = (left & SEVEN_BITS) | MORE
    bytes[to++] = left
    bytes.set(arg.bytes.subarray(arg.start, arg.end), to)
    to += arg.end - arg.start
  }
  return { bytes, start: 0, end: to }
}

/** Where those after an id are, up to so many. */
export function placesAfter(
  ids: Section<StreamId>,
  last: StreamId,
  most: number,
): { readonly start: number; readonly count: number } {
  const { end } = ids
  const start = last === ID_MAX ? end : ids.placeOf(last + 1n)
  return { start, count: Math.min(most, end - start) }
}

/** The entries from a place on, or back from it. */
export function entriesAt(
  { entries }: Stream,
  place: number,
  count: number,
  step = 1,
): readonly StreamEntry[] {
  const found: StreamEntry[] = []
  for (let at = 0; at < count; at++) {
    const id = entries.keyAt(place + at * step)
    if (id !== undefined) found.push({ id, fields: entries.valueAt(place + at * step) })
  }
  return found
}

export function replyEntries(reply: Reply, entries: readonly StreamEntry[]): undefined {
  reply.array(entries.length)
  for (const entry of entries) replyEntry(reply, entry)
}

export function replyEntry(reply: Reply, { id, fields }: StreamEntry): undefined {
  reply.array(2)
  reply.text(idText(id))
  if (fields === undefined) return reply.nullArray()
  const parts = partsOf(fields)
  reply.array(parts.length)
  for (const part of parts) reply.span(part)
}

function partsOf(bytes: Uint8Array): readonly Span[] {
  const parts: Span[] = []
  for (let at = 0; at < bytes.length; ) {
    let size = 0
    let shift = 0
    for (; ((bytes[at] as number) & MORE) !== 0; shift += 7) {
      size |= ((bytes[at++] as number) & SEVEN_BITS) << shift
    }
    size |= (bytes[at++] as number) << shift
    parts.push({ bytes, start: at, end: at + size })
    at += size
  }
  return parts
}

const SEVEN_BITS = 0x7f
const MORE = 0x80
/** An argument has less than 2^31 bytes. */
const SIZE_BYTES_MAX = 5
