import type { Span } from '../../engine.ts'
import type { Reply } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { ID_MAX, idText, type StreamId } from './id.ts'
import type { Section } from './section.ts'
import type { Stream } from './stream.ts'

/** A stream entry in a reply. `fields` is undefined if the entry was deleted. */
export type StreamEntry = { readonly id: StreamId; readonly fields: Uint8Array | undefined }

/**
 * Encodes the request's fields and values from argument `first` on, each prefixed with its length
 * as a varint.
 */
export function encodeFields(client: Client, first: number): Span {
  let size = 0
  for (let at = first; at < client.count; at++) {
    const { start, end } = client.arg(at)
    size += end - start + VARINT_BYTES_MAX
  }
  const bytes = new Uint8Array(size)
  let written = 0
  for (let at = first; at < client.count; at++) {
    const arg = client.arg(at)
    let remaining = arg.end - arg.start
    for (; remaining > SEVEN_BITS; remaining >>>= 7) {
      bytes[written++] = (remaining & SEVEN_BITS) | CONTINUATION_BIT
    }
    bytes[written++] = remaining
    bytes.set(arg.bytes.subarray(arg.start, arg.end), written)
    written += arg.end - arg.start
  }
  return { bytes, start: 0, end: written }
}

/** Returns the start index and the number of the ids after `lastId`, up to `maxCount`. */
export function rangeAfter(
  ids: Section<StreamId>,
  lastId: StreamId,
  maxCount: number,
): { readonly start: number; readonly count: number } {
  const { end } = ids
  const start = lastId === ID_MAX ? end : ids.lowerBound(lastId + 1n)
  return { start, count: Math.min(maxCount, end - start) }
}

/** Returns `count` entries beginning at `index`, going backwards if `step` is -1. */
export function entriesAt(
  { entries }: Stream,
  index: number,
  count: number,
  step = 1,
): readonly StreamEntry[] {
  const found: StreamEntry[] = []
  for (let at = 0; at < count; at++) {
    const id = entries.keyAt(index + at * step)
    if (id !== undefined) found.push({ id, fields: entries.valueAt(index + at * step) })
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
  const parts = decodeFields(fields)
  reply.array(parts.length)
  for (const part of parts) reply.span(part)
}

/** Decodes the output of `encodeFields`. */
function decodeFields(bytes: Uint8Array): readonly Span[] {
  const parts: Span[] = []
  for (let at = 0; at < bytes.length;) {
    let size = 0
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[at] as number
      at++
      size |= (byte & SEVEN_BITS) << shift
      if ((byte & CONTINUATION_BIT) === 0) break
    }
    parts.push({ bytes, start: at, end: at + size })
    at += size
  }
  return parts
}

const SEVEN_BITS = 0x7f
const CONTINUATION_BIT = 0x80
/** Maximum size of a varint, since an argument is shorter than 2^31 bytes. */
const VARINT_BYTES_MAX = 5
